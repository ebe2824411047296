//go:build system

package captures

import (
	"net/url"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Files, captures and live tables serve the same times. Tokyo is nine hours ahead of UTC.
func TestTimesHaveOnlyAZoneThatSomebodyStated(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CREATE TABLE concerts (id integer PRIMARY KEY, starts timestamp, geom geometry(Point, 4326));
INSERT INTO concerts VALUES (1, '2030-06-01 19:00', ST_Point(139.7, 35.7, 4326)), (2, '2030-06-01 10:00', ST_Point(139.8, 35.7, 4326))`)
	m.sources(`"gis"`, `{}`, `"direct"`, `null`)
	m.Repo.Write("concerts.csv", "id,starts,lon,lat\n1,2030-06-01 19:00,139.7,35.7\n2,2030-06-01 10:00,139.8,35.7\n")
	m.Repo.Write("environments/common/layers/export.yaml", "datasources: [{id: export, type: CSV, path: /concerts.csv}]")
	sources := map[string]string{"file": "export:concerts", "captured": "gis:concerts", "live": "direct:concerts"}
	zones := []struct {
		name, option, served string
		atTenInUTC           int
	}{
		{"none", "", "2030-06-01T19:00:00", 2},
		{"utc", ", timeZone: UTC", "2030-06-01T19:00:00Z", 2},
		{"tokyo", ", timeZone: Asia/Tokyo", "2030-06-01T19:00:00+09:00", 1},
	}
	for id, from := range sources {
		for _, zone := range zones {
			m.Define(id+"-"+zone.name, from, "idColumn: id, properties: [{name: starts, type: datetime"+zone.option+"}]")
		}
	}
	m.Start()

	for id := range sources {
		for _, zone := range zones {
			layer := id + "-" + zone.name
			m.serves(layer, 2, `"starts":"`+zone.served+`"`)
			for query, want := range map[string]int{"starts=" + url.QueryEscape(zone.served): 1, "datetime=2030-06-01T10:00:00Z": zone.atTenInUTC} {
				if got := m.featureIDs(layer, query); !slices.Equal(got, []int{want}) {
					t.Errorf("%s?%s: got %v, want %d", layer, query, got, want)
				}
			}
		}
	}
}
