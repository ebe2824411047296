package catalog

import (
	"github.com/honua-io/honua-gitops/internal/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

const epochKey = "epoch"

// isEpoch reports whether a member of a property is its epoch, and the dialect reads that.
func (p *parser) isEpoch(member value) bool {
	return p.problems.dialect >= format.DialectEpochDates && model.Spelled(member.name(), []string{epochKey}) != ""
}

// epoch reads the unit in which the data count a column's time since 1970.
func (p *parser) epoch(v value, property model.Property, rules columnRules) string {
	if v.doc == nil || v.kind() == kindNull {
		return ""
	}
	v.needDialect(format.DialectEpochDates, epochKey)
	unit := p.word(v, "unit", model.EpochUnits())
	switch {
	case !rules.inRepository:
		v.fail(model.CodeInvalid, "works only for files in the repository; in a database, convert the column in a view")
	case property.Type != "" && !datasetinfo.IsTimeType(property.Type):
		v.fail(model.CodeInvalid, "needs the type date or datetime, not %s", property.Type)
	}
	return unit
}

// readsRepository reports whether a data source has a path. An unknown one passes, because it has an error of its own.
func (p *parser) readsRepository(source string) bool {
	i, found := p.sources[fold(source)]
	return !found || p.model.DataSources[i].Path != ""
}
