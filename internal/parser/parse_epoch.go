package parser

import (
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

const epochKey = "epoch"

// isEpoch reports whether `member`, a key of a property definition, is "epoch", which marks a column as holding Unix
// timestamps. It returns false if the configuration is parsed by the rules (dialect) of 0.8.0 or earlier, which do not
// have that key.
func (p *parser) isEpoch(member value) bool {
	return p.problems.dialect >= dialects.EpochDates && model.Spelled(member.name(), []string{epochKey}) != ""
}

// epoch parses and validates the epoch key of a property, and returns the unit of the column's Unix timestamps.
func (p *parser) epoch(v value, property model.Property, rules columnRules) string {
	if v.doc == nil || v.kind() == kindNull {
		return ""
	}
	v.needDialect(dialects.EpochDates, epochKey)
	unit := p.word(v, "unit", model.EpochUnits())
	switch {
	case !rules.inRepository:
		v.fail(model.CodeInvalid, "works only for files in the repository; in a database, convert the column in a view")
	case property.Type != "" && !datasetinfo.IsTimeType(property.Type):
		v.fail(model.CodeInvalid, "needs the type date or datetime, not %s", property.Type)
	}
	return unit
}

// readsRepository reports whether the data source with the id source reads files from the repository. It returns true for an
// unknown id, which is already reported as an error, to avoid a second error.
func (p *parser) readsRepository(source string) bool {
	i, found := p.sources[model.Fold(source)]
	return !found || p.model.DataSources[i].Path != ""
}
