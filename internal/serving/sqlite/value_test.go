package sqlite

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestTypesOfComputedColumns(t *testing.T) {
	for classes, want := range map[string]string{"": "string", "integer": "integer", "integer real": "number", "text integer": "string", "blob": "", "text blob": ""} {
		if got := typeOfValues(strings.Fields(classes)); got != want {
			t.Errorf("%s: %q", classes, got)
		}
	}
}

func TestTimeWithoutAZoneGetsOnlyAStatedOne(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	source := mustOpen(t, dir, "towns.gpkg")
	for zone, want := range map[string]string{"": `"1882-05-01T00:00:00"`, "UTC": `"1882-05-01T00:00:00Z"`} {
		layer := townLayer()
		layer.ExplicitTimes = true
		layer.Properties = []model.Property{{Name: "seen", Type: "datetime", TimeZone: zone}}
		features, _ := collect(t, source, layer, geo.Query{})
		if !strings.Contains(features[0], `"2026-01-02T03:04:05.000Z"`) || !strings.Contains(features[1], want) {
			t.Errorf("in the zone %q: %q", zone, features)
		}
	}
}
