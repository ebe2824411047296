package indexed

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// BenchmarkTile draws the tiles that a web map of the whole world asks for first.
func BenchmarkTile(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	var file strings.Builder
	file.WriteString(`{"type":"FeatureCollection","features":[`)
	for i := range 200_000 {
		if i > 0 {
			file.WriteByte(',')
		}
		fmt.Fprintf(&file, `{"type":"Feature","id":%d,"properties":{"name":"Settlement %[1]d","population":%d,"country":"Country %d"},"geometry":{"type":"Point","coordinates":[%.6f,%.6f]}}`,
			i+1, random.IntN(1e7), i%200, random.Float64()*360-180, random.Float64()*180-90)
	}
	file.WriteString("]}")
	d, err := decode(b, []byte(file.String()))
	if err != nil {
		b.Fatal(err)
	}
	layer := &model.Layer{ID: "cities"}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		t := geo.Tile{Matrix: 2, Row: i / 4 % 4, Column: i % 4, Name: "cities", Limit: 3500}
		if tile, err := d.Tile(b.Context(), layer, t); err != nil || len(tile) == 0 {
			b.Fatal(len(tile), err)
		}
	}
}
