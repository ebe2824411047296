package parser

import (
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/dateformat"
)

const (
	formatKey   = "format"
	timeZoneKey = "timeZone"
)

// dateKey returns formatKey or timeZoneKey if a member of a property is one of them in this dialect, or else "".
func (p *parser) dateKey(member value) string {
	if p.problems.dialect < dialects.ExplicitTimes {
		return ""
	}
	return model.Spelled(member.name(), []string{formatKey, timeZoneKey})
}

// dateOption reads the format or the time zone of a property whose type is known.
func (p *parser) dateOption(v value, property *model.Property, rules columnRules) {
	key := p.dateKey(v)
	if key == formatKey && !datasetinfo.IsTimeType(property.Type) { // other tools describe strings with this key
		property.Extra = p.keep(v, property.Extra, p.known.property)
		return
	}
	if !v.expectKind(kindString) {
		return
	}
	v.needDialect(dialects.ExplicitTimes, key)
	p.problems.must = true // an earlier dialect would serve other times
	var err error
	if key == formatKey {
		property.Format = v.text()
		err = checkFormat(*property, rules)
	} else {
		property.TimeZone = v.text()
		err = checkTimeZone(*property, rules)
	}
	if err != nil {
		v.fail(model.CodeInvalid, "%v", err)
	}
}

func checkFormat(property model.Property, rules columnRules) error {
	switch {
	case !rules.inRepository:
		return errors.New("works only for files in the repository; in a database, convert the column in a view")
	case property.Epoch != "":
		return errors.New("is given together with epoch; keep what describes the values")
	}
	_, err := dateformat.Layout(property.Format)
	return err
}

func checkTimeZone(property model.Property, rules columnRules) error {
	_, err := instant.LoadZone(property.TimeZone)
	switch {
	case err != nil:
		return err
	case property.Type != "datetime":
		return errors.New("needs the type datetime")
	case property.Epoch != "":
		return errors.New("is given together with epoch, whose times are in UTC")
	case rules.inRepository || rules.sourceType == model.TypePostgreSQL:
		return nil
	case rules.sourceType == model.TypeGeoJSON:
		return errors.New("has no effect on a GeoJSON file on the nodes, which is served as it is; commit the file, and name it in path")
	case property.TimeZone != "UTC":
		return errors.New("can only be UTC for a file on the nodes; commit the file, and name it in path")
	}
	return nil
}

// mayAssumeTimes reports whether the dialects before dialects.ExplicitTimes may assume a time zone or a time column for a layer.
func mayAssumeTimes(l *model.Layer, source *model.DataSource) bool {
	isServedAsWritten := source.Path == "" && !source.IsDatabase()
	hasTimes := len(l.Properties) == 0 || slices.ContainsFunc(l.Properties, func(p model.Property) bool { return p.Type == "datetime" })
	return (hasTimes && !isServedAsWritten) || len(geo.TimeChoices(l, l.Properties)) > 0
}
