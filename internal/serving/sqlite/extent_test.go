package sqlite

import (
	"path/filepath"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// The extent comes from the root of the R-tree, also of a large one, or else from the geometries. It changes with
// the file.
func TestExtent(t *testing.T) {
	directory := t.TempDir()
	g := newGPKG(t, filepath.Join(directory, "places.gpkg"))
	for _, name := range []string{"indexed", "bare"} {
		g.table(name, "fid INTEGER PRIMARY KEY, geom BLOB, small MEDIUMINT, wide INTEGER, huge INTEGER", "POINT", 4326)
	}
	g.table("metres", "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", 3857)
	g.table("empty", "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", 4326)
	g.rtree("empty", nil)
	boxes := map[int]orb.Bound{}
	g.run("BEGIN")
	for i := range 3000 {
		at := orb.Point{float64(i)/20 - 70.1, float64(i%60) + 0.3}
		boxes[i] = orb.Bound{Min: at, Max: at}
		for _, name := range []string{"indexed", "bare"} {
			g.run("INSERT INTO "+name+" (fid, geom, wide, huge) VALUES (?, ?, 5000000000, 9007199254740993)", i, pointBlob(at))
		}
	}
	g.run("INSERT INTO metres VALUES (1, ?), (2, NULL)", pointBlob(orb.Point{1113194.9079327357, 0}))
	g.run("COMMIT")
	g.rtree("indexed", boxes)
	s := mustOpen(t, directory, "places.gpkg")
	extent := func(table string) *geo.BBox {
		t.Helper()
		box, err := s.(registry.Bounded).Extent(t.Context(), &model.Layer{ID: table, Table: table})
		if err != nil {
			t.Fatal(err)
		}
		return box
	}
	want := (geo.BBox{MinX: -70.1, MinY: 0.3, MaxX: 79.85, MaxY: 59.3, SRID: 4326})
	if got := *extent("bare"); got != want {
		t.Errorf("without an index: %v, not %v", got, want)
	}
	if got := extent("indexed"); got.MinX > -70.1 || got.MinX < -70.1001 || got.MaxX < 79.85 || got.MaxX > 79.8501 || got.MinY > 0.3 || got.MaxY < 59.3 {
		t.Errorf("with an index: %v", got)
	}
	if got := extent("metres"); got.MinX > 10 || got.MaxX < 10 || got.MaxX-got.MinX > 1e-6 {
		t.Errorf("in metres: %v", got)
	}
	if got := extent("empty"); got != nil {
		t.Errorf("nothing is at %v", got)
	}
	g.run("INSERT INTO bare (fid, geom) VALUES (3000, ?)", pointBlob(orb.Point{170, 0}))
	if got := extent("bare"); got.MaxX != 170 {
		t.Errorf("after a change: %v", got)
	}
	description, err := s.(registry.Describer).Describe(t.Context(), &model.Layer{ID: "bare", Table: "bare"})
	if err != nil || description.Bits["small"] != 32 || description.Bits["wide"] != 0 || description.Bits["huge"] != 64 {
		t.Errorf("%v bits, %v", description, err)
	}
}

func TestTablesWithoutPlacesHaveNoExtent(t *testing.T) {
	s := parcels(t).(registry.Bounded)
	if extent, err := s.Extent(t.Context(), &model.Layer{ID: "nowhere", Table: "nowhere"}); extent != nil || err != nil {
		t.Errorf("%+v, %v", extent, err)
	}
	if extent, err := s.Extent(t.Context(), parcelLayer()); err != nil || *extent != (geo.BBox{MaxX: 10, MaxY: 10, SRID: geo.WGS84}) {
		t.Errorf("%+v, %v", extent, err)
	}
}
