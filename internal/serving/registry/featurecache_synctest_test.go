package registry

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Warm makes the driver one whose sources are prepared.
func (s *loading) Warm(context.Context, Source, []*model.Layer) {}

// When a catalog is served, the features of its layers are read before anybody asks for a tile, as far as half of the memory
// goes. Data that can change without notice are not read.
func TestFeaturesAreReadBeforeTheFirstTile(t *testing.T) {
	for state, want := range map[string]int64{"first": loadsAtOnce / 2, "": 0} {
		synctest.Test(t, func(t *testing.T) {
			s := &loading{load: func(_ context.Context, limit int) int { return limit }}
			s.state.Store(state)
			r, _ := newTestRegistry(t, s, nil)
			model := testModel(fakeSourceOf("layer0", "a"))
			layers := &model.Services[0].Layers
			for i := range loadsAtOnce {
				layer := (*layers)[0]
				layer.ID = fmt.Sprint("layer", i+1)
				*layers = append(*layers, layer)
			}
			c := mustBuild(t, r, "1", Structural, model)
			r.Swap("production", c)
			synctest.Wait()
			if s.loads.Load() != want || r.tiles.loaded.all.Bytes() != int(want)*r.tiles.loaded.limit/loadsAtOnce {
				t.Errorf("in the state %q, %d layers were read, which take %d bytes", state, s.loads.Load(), r.tiles.loaded.all.Bytes())
			}
			if state != "" {
				s.load = func(context.Context, int) int { return 1 }
				r.tiles.loaded.limit *= 2 // there would be room
				r.tiles.loaded.prepare(t.Context(), s, c.Layers()[:1])
				if s.loads.Load() != want {
					t.Error("a layer was read again")
				}
				s.state.Store("second")
				if got := tileOf(t, c, "layer0", geo.Tile{}); s.drawn.Load() != 0 || got != fmt.Sprint("load ", want+1) {
					t.Errorf("after a change, the first tile is %q", got)
				}
			}
			mustClose(t, r)
		})
	}
}
