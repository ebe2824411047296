package geojson

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"testing"

	"github.com/paulmach/orb"
)

func FuzzDecoderAgreesWithParse(f *testing.F) {
	for _, seed := range []string{
		`{"type":"LineString","coordinates":[[1,2],[-3.5,4.25]]}`,
		`{"coordinates":[[1e1,-2.5E-1,7],[0.12345678,-179.12345678901234567890,8,9]],"type":"LineString","bbox":[1,2,3,4]}`,
		`{"type":"MultiLineString","coordinates":[[],[[1,2],[3,4]],[[5,6],[7,123456789012345678901234.5]],[]]}`,
		`{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]],[[2,1],[3,1],[3,2],[2,1]]]}`,
		`{"type":"MultiPolygon","coordinates":[[[[0,0],[9,0],[9,9],[0,0]],[[2,1],[3,1],[3,2],[2,1]]],[],[[[0,0.1],[1,0],[1,1],[0,0.1]]]]}`,
		`{"type":"Polygon","coordinates":[]}`, `{"type":"MultiPoint","coordinates":[[1,2]]}`,
	} {
		f.Add([]byte(seed))
	}
	var d Decoder
	f.Fuzz(func(t *testing.T, text []byte) {
		var compact bytes.Buffer
		if json.Compact(&compact, text) != nil {
			return
		}
		parsed, err := Parse(compact.Bytes())
		if err != nil {
			return
		}
		lines, polygons := d.Decode(compact.Bytes())
		got := append(flattened(orb.MultiLineString(lines)), flattened(orb.MultiPolygon(polygons))...)
		near := func(a, b float64) bool { return math.Abs(a-b) <= 1e-13*max(1, math.Abs(b)) }
		if want := flattened(parsed); !slices.EqualFunc(got, want, near) {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	})
}

// flattened lists the coordinates of lines and polygons, each followed by its number of parts.
func flattened(geometry orb.Geometry) (numbers []float64) {
	parts := 0
	switch g := geometry.(type) {
	case orb.LineString:
		parts = len(g)
		for _, p := range g {
			numbers = append(numbers, p[0], p[1])
		}
	case orb.Polygon:
		parts = len(g)
		for _, ring := range g {
			numbers = append(numbers, flattened(orb.LineString(ring))...)
		}
	case orb.MultiLineString:
		for _, line := range g {
			numbers = append(numbers, flattened(line)...)
		}
	case orb.MultiPolygon:
		for _, polygon := range g {
			numbers = append(numbers, flattened(polygon)...)
		}
	}
	if parts > 0 {
		numbers = append(numbers, float64(parts))
	}
	return numbers
}
