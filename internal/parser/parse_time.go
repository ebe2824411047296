package parser

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// TemporalColumnKey is Honua.Server's name for time.column, in the object storage.
const TemporalColumnKey = "temporalColumn"

func timeKeys() []string { return []string{"column", "start", "end"} }

// time reads the time columns of a layer. If the layer lists no columns, only its data can tell whether they exist.
func (p *parser) time(layer value, l *model.Layer) *datasetinfo.Time {
	v := layer.get("time")
	legacy := layer.get("storage").get(TemporalColumnKey)
	if v.doc == nil {
		return p.temporalColumn(legacy, l)
	}
	if legacy.doc != nil {
		legacy.warn(model.CodeNoEffect, "has no effect, because the layer has the key time")
	}
	v.needDialect(dialects.DatasetInfo, "time")
	columns := map[string]string{}
	for name, member := range v.fields(timeKeys()) {
		if name == "" {
			member.refuseUnknown(timeKeys())
			continue
		}
		columns[name] = p.servedSpelling(l, p.freeName(member))
		if problem := timeColumnProblem(columns[name], l.Properties); problem != "" && columns[name] != "" {
			member.fail(model.CodeDangling, "%s", problem)
		}
	}
	_, isInstant := columns["column"]
	ambiguous := isInstant && len(columns) > 1
	if v.kind() == kindObject && (len(columns) == 0 || ambiguous) {
		v.fail(model.CodeInvalid, "must have either column, or start and end")
	}
	return &datasetinfo.Time{Start: cmp.Or(columns["column"], columns["start"]), End: cmp.Or(columns["column"], columns["end"])}
}

func (p *parser) temporalColumn(v value, l *model.Layer) *datasetinfo.Time {
	name := p.servedSpelling(l, optionalText(v))
	if name == "" {
		return nil
	}
	if problem := timeColumnProblem(name, l.Properties); problem != "" {
		v.warn(model.CodeNoEffect, "has no effect, so datetime does not select by this column: %s", problem)
		return nil
	}
	v.needDialect(dialects.DatasetInfo, TemporalColumnKey)
	return &datasetinfo.Time{Start: name, End: name, Optional: true}
}

// timeColumnProblem says why a column cannot be the time of a layer with these listed properties, or returns "".
func timeColumnProblem(name string, listed []model.Property) string {
	at := slices.IndexFunc(listed, func(p model.Property) bool { return p.Name == name })
	switch {
	case len(listed) == 0:
		return ""
	case at < 0: // requests with datetime would reveal its values (I19)
		return "the layer does not publish the column " + excerpt.Quote(name) + "; add it to properties" + spelling.Suggest(name, model.PropertyNames(listed))
	case !datasetinfo.IsTimeType(listed[at].Type):
		return "the column " + excerpt.Quote(name) + " has the type " + listed[at].Type + "; it must be date or datetime"
	}
	return ""
}
