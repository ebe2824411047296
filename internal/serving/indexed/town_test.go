package indexed

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// tilerOf returns a function that draws a file's tiles.
func tilerOf(t testing.TB, file string, q geo.Query) func(zoom, row, column int) []byte {
	t.Helper()
	data, err := decode(t, []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	return func(zoom, row, column int) []byte {
		tile := geo.Tile{Matrix: zoom, Row: row, Column: column, Name: "town", Limit: geo.TileFeatures, Query: q}
		encoded, err := data.Tile(t.Context(), &model.Layer{ID: "town"}, tile)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
}

func TestHiddenRowsContributeNothingToDenseTiles(t *testing.T) {
	where := &cql.Filter{Root: &cql.Comparison{Property: "use", Type: "string", Operator: cql.Equal, Value: "residential"}, EPSG: geo.WGS84}
	for _, town := range tiles.Towns(25_000)[2:4] {
		file := town.GeoJSON()
		_, features, _ := strings.Cut(strings.TrimSuffix(file, "]}"), "[")
		visible := slices.DeleteFunc(strings.Split(features, ",\n"), func(f string) bool { return !strings.Contains(f, "residential") })
		row, column := tiles.CentreTile(10)
		got := tilerOf(t, file, geo.Query{Where: where})(10, row, column)
		want := tilerOf(t, collection(visible...), geo.Query{})(10, row, column)
		if shown := len(tiles.Decode(t, got).Features); !bytes.Equal(got, want) || shown == len(visible) {
			t.Errorf("%s: %d of %d features in %d bytes, and %d without the hidden rows", town.Name, shown, len(visible), len(got), len(want))
		}
	}
}

func BenchmarkDenseTile(b *testing.B) {
	for _, town := range tiles.Towns(tiles.TownSize()) {
		b.Run(town.Name, func(b *testing.B) {
			draw := tilerOf(b, town.GeoJSON(), geo.Query{})
			zoom := town.Zoom()
			row, column := tiles.CentreTile(zoom)
			b.ReportAllocs()
			for b.Loop() {
				b.ReportMetric(float64(len(draw(zoom, row, column))), "B/tile")
			}
		})
	}
}
