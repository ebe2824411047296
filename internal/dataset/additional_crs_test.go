package dataset

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The expected coordinates were computed with PROJ.
func TestAdditionalCRSDeliversOffshoreGeometriesOrWarns(t *testing.T) {
	for name, test := range map[string]struct {
		code       int
		position   string
		want       []float64
		hasWarning bool
	}{
		"the Dutch North Sea":   {code: 28992, position: "[3.2,55.3]", want: []float64{16001, 815215}},
		"Rockall":               {code: 27700, position: "[-13.687,57.596]", want: []float64{-296417, 916490}},
		"beyond the projection": {code: 27700, position: "[88,0.5]", hasWarning: true},
	} {
		l := newLab(t)
		spec := l.commit(collectionOf(shape("Point", "[1,52]"), shape("Point", test.position)))
		spec.Dialect = model.NewestDialect
		x := l.open(l.start(Config{}), spec)
		layer := &model.Layer{CRS: []int{test.code}}
		text, err := x.Get(t.Context(), layer, "1", nil, geo.CRS{SRID: test.code})
		l.must(err)
		var feature struct {
			Geometry struct{ Coordinates []float64 }
		}
		l.must(json.Unmarshal(text, &feature))
		got := feature.Geometry.Coordinates
		// The tolerance is wide, because outside a datum's area of use, GIS programs apply different datum shifts, or none at all.
		const metres = 200
		if len(got) != len(test.want) || (len(got) > 0 && math.Hypot(got[0]-test.want[0], got[1]-test.want[1]) > metres) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
		if findings := fmt.Sprint(x.Check(layer)); strings.Contains(findings, "does not reach all features") != test.hasWarning {
			t.Errorf("%s: got the findings %s", name, findings)
		}
	}
}
