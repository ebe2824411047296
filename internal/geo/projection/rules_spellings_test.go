package projection

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestWGS84NamesItsDatumFromItsDialectOn(t *testing.T) {
	const definition = `GEOGCS["GCS_WGS84",DATUM["D_WGS84",SPHEROID["WGS84",6378137,298.257223563]],PRIMEM["Greenwich",0],UNIT["Degree",0.017453292519943295]]`
	if _, err := RulesOf(dialects.DatumSpellings).Parse(definition); err != nil {
		t.Error(err)
	}
	if _, err := RulesOf(dialects.DatumSpellings - 1).Parse(definition); err == nil {
		t.Error("an earlier dialect reads it too")
	}
}
