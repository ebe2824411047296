package catalog

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

const changeLimitsKey = "changeLimits"

// maxLimitedColumns is how many columns of a layer can have their own limit.
const maxLimitedColumns = 100

func changeLimitKeys() []string { return []string{"removed", "added", "moved", "changed", "columns"} }

// changeLimits gives a layer its limits, once its data source and its columns are known. v is zero if it lacks the key.
func (p *parser) changeLimits(v value, l *model.Layer) {
	i, found := p.sources[fold(l.DataSource)]
	if !found || p.problems.dialect < format.DialectChangeLimits {
		return
	}
	source := &p.model.DataSources[i]
	limits := l.DefaultLimits()
	if v.doc == nil {
		if source.Capture != nil {
			l.ChangeLimits = &limits
		}
		return
	}
	v.needDialect(format.DialectChangeLimits, changeLimitsKey)
	for name, member := range v.fields(changeLimitKeys()) {
		switch name {
		case "removed":
			limits.Removed = changeLimit(member)
		case "added":
			limits.Added = changeLimit(member)
		case "moved":
			limits.Moved = changeLimit(member)
		case "changed":
			limits.Changed = changeLimit(member)
		case "columns":
			limits.Columns = columnLimits(member, l, source)
		default:
			member.refuseUnknown(changeLimitKeys())
		}
	}
	if source.Capture == nil && source.Path == "" { // no error, because environments often share the file of a layer
		v.warn(model.CodeNoEffect, "has no effect, because data source %s is served live; limits apply to captured tables and to files of the repository",
			excerpt.Quote(source.ID))
		return
	}
	p.problems.must = true // an earlier dialect would publish what the limits hold back
	l.ChangeLimits = &limits
}

func changeLimit(v value) changelimit.Limit {
	text := string(v.raw())
	if v.kind() == kindString {
		text = v.text()
	}
	limit, ok := changelimit.Parse(text)
	if !ok {
		v.fail(model.CodeInvalid, `must be a percentage such as "30%%", a number of features such as 12, or "any", not %s`, excerpt.Quote(text))
	}
	return limit
}

// columnLimits reads the limits of single columns. It checks their names if the configuration tells all of them. Otherwise
// the data do.
func columnLimits(v value, l *model.Layer, source *model.DataSource) map[string]changelimit.Limit {
	knowsID := l.IDColumn != "" || !source.IsDatabase()
	known := append(model.PropertyNames(l.Properties), cmp.Or(l.IDColumn, changelimit.DefaultIDName))
	limits := map[string]changelimit.Limit{}
	for written, member := range v.members() {
		name := string(written)
		switch {
		case len(limits) == maxLimitedColumns:
			v.fail(model.CodeOutOfRange, "is limited to %d columns; set changed for the others", maxLimitedColumns)
			return nil
		case len(l.Properties) > 0 && knowsID && !slices.Contains(known, name):
			member.failAt(v.doc.nodes[member.key()].start, model.CodeDangling, "%s", model.UnknownLimitColumn(name, known))
		}
		limits[name] = changeLimit(member)
	}
	return limits
}

func changeLimitsSchema() Schema {
	limit := Schema{"anyOf": []any{
		Schema{"type": "integer", "minimum": 0},
		Schema{"enum": []string{string(changelimit.Any)}},
		Schema{"type": "string", "pattern": `^[0-9]+((\.[0-9]+)? ?%)?$`},
	}}
	s := object(changeLimitKeys(), Schema{
		"removed": limit, "added": limit, "moved": limit, "changed": limit,
		"columns": Schema{"type": "object", "additionalProperties": limit},
	})
	s["additionalProperties"] = false
	return s
}
