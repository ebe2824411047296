package geojson

import (
	"bytes"
	"encoding/json"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/paulmach/orb"
)

func TestNumbersAreThoseOfStrconv(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		text := strconv.FormatFloat(random.NormFloat64()*math.Pow10(random.IntN(9)), "ffeE"[random.IntN(4)], random.IntN(24), 64)
		want, _ := strconv.ParseFloat(text, 64)
		if got, err := Parse([]byte(`{"type":"Point","coordinates":[0,` + text + `]}`)); err != nil || got != (orb.Point{0, want}) {
			t.Fatalf("%s: %v, %v", text, got, err)
		}
	}
}

// Whatever is repaired stays JSON, and separated islands are a geometry.
func FuzzRepair(f *testing.F) {
	f.Add(`{"type":"MultiPolygon","coordinates":[[[[0,0],[4,0],[4,4]],[[9,9],[8,8],[8,9]],[]]]}`)
	f.Add(`{"type":"GeometryCollection","geometries":[1,{"type":"MultiLineString","coordinates":[[[1,1,null]],2]}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(text)) != nil {
			return
		}
		object := AppendTidy(nil, compact.Bytes())
		if repaired, _ := Repair(object); repaired != nil {
			object = repaired
		}
		if !json.Valid(object) {
			t.Fatalf("%s", object)
		}
		shape, _ := Parse(object)
		if separated := SeparateIslands(object, shape); separated != nil {
			if _, err := Parse(separated); err != nil {
				t.Fatalf("%s: %v", separated, err)
			}
		}
	})
}
