package pairing

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// dialectTable is a table that was read in some dialect.
type dialectTable struct {
	Table
	dialect model.Dialect
}

func (t dialectTable) Dialect() model.Dialect { return t.dialect }

func TestNamedFeaturesStayPairedWhenAllMove(t *testing.T) {
	for _, perCluster := range []int{10, 500} {
		scatter := func(seed uint64) Side {
			random := rand.New(rand.NewPCG(seed, 0))
			var features []feature
			for i := range 1000 {
				x, y := 4+float64(i/perCluster)/100+random.Float64()/2500, 51+random.Float64()/2500
				values := map[string]any{"name": fmt.Sprint("Site ", i), "year": 2000 + i%20, "x": fmt.Sprint(x), "y": fmt.Sprint(y)}
				features = append(features, feature{positions: [][2]float64{{x, y}}, values: values})
			}
			return export{noIDs: true}.side(features)
		}
		for dialect, staysPaired := range map[model.Dialect]bool{format.DialectKeyedMoves: true, format.DialectKeyedMoves - 1: false} {
			after := scatter(2)
			after.Table = dialectTable{after.Table, dialect}
			result, err := Compare(t.Context(), scatter(1), after)
			if err != nil {
				t.Fatal(err)
			}
			if c := result.Change; (c.Removed+c.Columns.Changed["name"] == 0) != staysPaired {
				t.Errorf("dialect %d, clusters of %d: %s", dialect, perCluster, c)
			}
		}
	}
}
