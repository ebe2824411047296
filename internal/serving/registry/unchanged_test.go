package registry

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// A rollback is not stopped by a broken layer that the environment serves in the same way already.
func TestOnlyChangedLayersAreChecked(t *testing.T) {
	for name, test := range map[string]struct {
		change              func(*model.Layer, *model.DataSource)
		all, first, refused bool
	}{
		"the same": {},
		"what only people read": {change: func(l *model.Layer, s *model.DataSource) {
			l.Title = "T"
			l.Description = "D"
			l.Field = "F"
			l.Pos.Line = 99
			s.Description = "D"
			s.Field = "F"
			s.Pos.Line = 99
			s.Overrides.Line = 99
		}},
		"another table":           {change: func(l *model.Layer, _ *model.DataSource) { l.Table = "other" }, refused: true},
		"another database":        {change: func(_ *model.Layer, s *model.DataSource) { s.ConnectionString = "other" }, refused: true},
		"in a deployment":         {all: true, refused: true},
		"with nothing served yet": {first: true, refused: true},
	} {
		driver := &fakeDriver{findings: map[string][]geo.Finding{"roads": {{Message: "the table is gone"}}}}
		r, _ := newTestRegistry(t, driver, nil)
		model := func() *model.Model { return testModel(fakeSourceOf("wells", "a"), fakeSourceOf("roads", "b")) }
		if !test.first {
			r.Swap("production", mustBuild(t, r, "served", Structural, model()))
		}
		next := model()
		if test.change != nil {
			test.change(&next.Services[0].Layers[1], &next.DataSources[1])
		}
		c, problems := r.Build(t.Context(), BuildInput{Environment: "production", Digest: "next", Model: next, Checks: Strict, OnlyChanged: !test.all})
		if (c == nil) != test.refused {
			t.Errorf("%s: %v", name, problems)
		}
		if c != nil {
			c.Release()
		}
		mustClose(t, r)
	}
}
