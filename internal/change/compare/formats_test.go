package compare

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func (s store) csvModel(content string) *model.Model {
	m := s.model(model.Layer{}, content)
	m.DataSources[0].Type = model.TypeCSV
	m.DataSources[0].Data.Path = "data/trees.csv"
	return m
}

// Known edits are counted exactly after the file was shuffled, rounded, and converted to CSV, which has no ids.
func TestKnownEditsSurviveAnotherFormat(t *testing.T) {
	type counts struct{ Added, Removed, Moved, Lost, Changed int }
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 1))
		var features, rows []string
		var want counts
		for id := range 100 + r.IntN(100) {
			x := 7 + r.Float64()
			y := 47 + r.Float64()
			depth := r.IntN(20)
			features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"ref":"W, %[1]d","zip":"0%d","depth":%d},"geometry":{"type":"Point","coordinates":[%v,%v]}}`,
				id, 1060+id%5, depth, x, y))
			place := fmt.Sprintf("%.6f,%.6f", y, x)
			switch r.IntN(40) {
			case 0:
				want.Removed++
				continue
			case 1:
				want.Added++
				rows = append(rows, fmt.Sprintf("%.6f,%.6f,3,N%d,01060", 47+r.Float64(), 7+r.Float64(), id))
			case 2:
				want.Moved++
				place = fmt.Sprintf("%.6f,%.6f", y, x+0.001)
			case 3:
				want.Moved++
				want.Lost++
				place = ","
			case 4:
				want.Changed++
				depth += 100
			}
			rows = append(rows, fmt.Sprintf(`%s,%d,"W, %d",0%d`, place, depth, id, 1060+id%5))
		}
		r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		s := store{}
		before := s.model(model.Layer{}, collection(features...))
		after := s.csvModel("lat,lon,depth,ref,zip\r\n" + strings.Join(rows, "\r\n"))
		c := new(Comparer).Models(t.Context(), before, after, s.open)[0].Change
		if got := (counts{c.Added, c.Removed, c.Moved, c.LostGeometry, c.Changed}); got != want || c.Columns.Changed["depth"] != want.Changed ||
			len(c.Columns.Removed)+len(c.Columns.Retyped) > 0 {
			t.Errorf("seed %d: %v, not %+v", seed, c, want)
		}
	}
}

// shown returns what the only layer of a model shows.
func (s store) shown(t *testing.T, m *model.Model) *view {
	t.Helper()
	from := &files{indexes: onDisk(t), open: s.open}
	defer from.close()
	v, err := from.view(t.Context(), &m.DataSources[0], &m.Services[0].Layers[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.close)
	return v
}

func TestIslandThatIsWrittenAsAHole(t *testing.T) {
	s := store{}
	m := s.model(model.Layer{}, areas(`"Polygon","coordinates":[[[10,48],[11,48],[11,49],[10,49],[10,48]],[[14,48],[15,48],[15,49],[14,49],[14,48]]]`))
	if problems := new(Comparer).Models(t.Context(), nil, m, s.open)[0].Problems; model.HasErrors(problems) || !strings.Contains(fmt.Sprint(problems), "a hole outside") {
		t.Errorf("the problems are %v", problems)
	}
	if b := s.shown(t, m).index.Bound(0); !slices.Equal([]float64{b.Min[0], b.Min[1], b.Max[0], b.Max[1]}, []float64{10, 48, 15, 49}) {
		t.Errorf("the extent is %v", b)
	}
}

func TestCSVWithGapsAndLeadingZeros(t *testing.T) {
	s := store{}
	v := s.shown(t, s.csvModel("ref,zip,lat,lon\nW1,01061,48.105,11.51\nW2,01062,NA,NA\nW3,01063,48.115 ,11.53\n"))
	if v.count() != 3 || !v.index.Bound(1).IsEmpty() || !slices.Equal(v.extent(), []float64{11.51, 48.105, 11.53, 48.115}) ||
		!strings.Contains(string(v.index.Properties(0)), `"zip":"01061"`) {
		t.Errorf("%d features in %v, the first with %s", v.count(), v.extent(), v.index.Properties(0))
	}
}
