package sqlite

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// waysSource has 30 rows on a line from 0,50 to 29,50. Each way is in three rows, and every fifth row has no name.
func waysSource(t *testing.T) (registry.Source, *model.Layer) {
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "ways.gpkg"))
	g.table("ways", "fid INTEGER PRIMARY KEY, geom POINT, way INTEGER, name TEXT", "POINT", 4326)
	for i := range 30 {
		g.run("INSERT INTO ways VALUES (?1, ?2, ?1 % 10, iif(?1 % 5 = 0, NULL, 'n' || ?1))", i, pointBlob(orb.Point{float64(i), 50}))
	}
	return mustOpen(t, dir, "ways.gpkg"), &model.Layer{ID: "ways", Table: "ways", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
}

func TestProfileAndChecksCountRows(t *testing.T) {
	opened, layer := waysSource(t)
	s := opened.(registry.Profiler)
	table, err := s.Table(t.Context(), layer)
	if err != nil || table.Key.Name != "fid" || table.CreateIndex == "" {
		t.Fatalf("%+v, %v", table, err)
	}
	condition := func(text string) *cql.Filter {
		filter, err := cql.ParseCheck(text, table.Columns, "geom")
		if err != nil {
			t.Fatal(err)
		}
		return filter
	}
	p, err := s.Profile(t.Context(), layer, condition("fid < 10"))
	if err != nil || p.Rows != 10 || p.Geometries != 10 || p.NonNull["name"] != 8 || fmt.Sprintf("%.2f", p.Extent.MaxX) != "9.00" {
		t.Errorf("%+v, %v", p, err)
	}
	if p, err := s.Estimate(t.Context(), layer); err != nil || p.Rows != 30 {
		t.Errorf("%+v, %v", p, err)
	}
	for text, want := range map[string]bool{"name IS NULL": true, "way IS NULL": false} {
		if got, err := s.HasRows(t.Context(), layer, condition(text)); err != nil || got != want {
			t.Errorf("%s: %t, %v", text, got, err)
		}
	}
	for want, rule := range map[int]registry.RowRule{
		0:  {Unique: []string{"way", "name"}},
		30: {Unique: []string{"way"}},
		7:  {Every: condition("name <> 'n1'")},
		20: {Every: condition("S_INTERSECTS(geometry, BBOX(-1, 49, 9.5, 51))")},
	} {
		if got, err := s.CountViolations(t.Context(), layer, rule); err != nil || got != (registry.RowCounts{Rows: 30, Violations: want}) {
			t.Errorf("%+v, %v; want %d violations", got, err, want)
		}
	}
}

func TestPagingWithRepeatedIDsLosesNoRow(t *testing.T) {
	s, layer := waysSource(t)
	layer.IDColumn = "way"
	for _, order := range [][]geo.Sort{nil, {{Property: "way", Descending: true}}} {
		seen := map[string]bool{}
		for offset := 0; offset < 30; offset += 2 {
			features, _ := collect(t, s, layer, geo.Query{Limit: 2, Offset: offset, Sort: order})
			for _, feature := range features {
				seen[feature] = true
			}
		}
		if len(seen) != 30 {
			t.Errorf("sorted by %v: %d of 30 rows", order, len(seen))
		}
	}
}
