package registry

import (
	"context"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// staffTable is a driver and its only source. It has ten rows, of which any filter selects three.
type staffTable struct {
	Source
	Profiler
}

func (staffTable) Open(ctx context.Context, spec Spec) (Source, error) {
	source, err := new(fakeDriver).Open(ctx, spec)
	return staffTable{Source: source}, err
}

func (staffTable) Table(context.Context, *model.Layer) (Table, error) { return Table{}, nil }

func (staffTable) Profile(_ context.Context, _ *model.Layer, where *cql.Filter) (Profile, error) {
	if where != nil {
		return Profile{Rows: 3}, nil
	}
	return Profile{Rows: 10}, nil
}

// A plan profiles the whole table if nobody has approved the layer's filter. Otherwise the author of a commit could
// learn hidden values from the number of rows that a filter selects.
func TestProfileOfTheWholeTableDoesNotRunTheFilter(t *testing.T) {
	for name, test := range map[string]struct {
		filter     string
		wholeTable bool
		want       int
	}{
		"the layer":                    {filter: "salary > 90000", want: 3},
		"the whole table":              {filter: "salary > 90000", wholeTable: true, want: 10},
		"a layer that shows every row": {want: 10},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := newTestRegistry(t, staffTable{}, nil)
			m := testModel(fakeSourceOf("staff", "db"))
			definition := &m.Services[0].Layers[0]
			definition.Filter = test.filter
			definition.Properties = []model.Property{{Name: "salary", Type: "integer"}}
			c := mustBuild(t, r, "d", Strict, m)
			defer c.Release()

			layer, _ := c.Layer("staff")
			rows, err := layer.Rows(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			profile, err := rows.Profile(t.Context(), test.wholeTable)
			if err != nil || profile.Rows != test.want {
				t.Errorf("got %d rows, %v; want %d", profile.Rows, err, test.want)
			}
		})
	}
}
