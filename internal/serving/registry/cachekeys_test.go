package registry

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// Each query differs from another in one part. None may get the tile or the features of another.
func TestEveryConditionIsPartOfTheCacheKeys(t *testing.T) {
	monday := time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)
	tuesday := time.Date(2026, 1, 6, 0, 0, 0, 0, time.UTC)
	where := func(node cql.Node) *cql.Filter { return &cql.Filter{Root: node, EPSG: geo.WGS84} }
	named := where(&cql.Comparison{Property: "name", Type: "string", Operator: cql.Equal, Value: "a"})
	queries := map[string]geo.Query{
		"everything":               {},
		"a condition":              {Where: named},
		"a period":                 {Where: where(&cql.During{Property: "opened", From: monday})},
		"another period":           {Where: where(&cql.During{Property: "opened", From: tuesday})},
		"an end":                   {Where: where(&cql.During{Property: "opened", To: monday})},
		"another time column":      {Where: where(&cql.During{Property: "built", From: monday})},
		"a period and a condition": {Where: where(cql.All{&cql.During{Property: "opened", From: monday}, named.Root})},
		"a property":               {Where: where(&cql.Comparison{Property: "lanes", Type: "string", Operator: cql.Equal, Value: "1"})},
		"another type":             {Where: where(&cql.Comparison{Property: "lanes", Type: "number", Operator: cql.Equal, Value: int64(1)})},
		"another property":         {Where: where(&cql.Comparison{Property: "floors", Type: "string", Operator: cql.Equal, Value: "1"})},
	}
	s, _, c := newLoading(t)
	defer c.Release()
	owners := map[string]string{}
	for _, column := range []int{0, 0, 1} { // the tile is drawn, then cached; its neighbour comes from the cached features
		for name, q := range queries {
			tile := tileOf(t, c, "cities", geo.Tile{Matrix: 1, Column: column, Query: q})
			if owner, seen := owners[tile]; seen && owner != name {
				t.Errorf("the query with %s gets the tile of that with %s", name, owner)
			}
			owners[tile] = name
		}
	}
	if loads := s.loads.Load(); loads != int64(len(queries)) {
		t.Errorf("%d loads for %d queries", loads, len(queries))
	}
}
