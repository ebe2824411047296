package registry

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// loading is a source whose tiles show from which load they were drawn, or else their number.
type loading struct {
	drawing

	loads atomic.Int64
	// load is called for each load, and says how much memory the features take; 0 if tiles are to be read alone.
	load func(ctx context.Context, limit int) int
}

func (s *loading) Open(context.Context, Spec) (Source, error) { return s, nil }

func (s *loading) Load(ctx context.Context, _ *model.Layer, t geo.Tile, limit int) Loaded {
	size := s.load(ctx, limit)
	if size == 0 {
		return nil
	}
	return &features{fmt.Sprintf("load %d%s", s.loads.Add(1), t.Query.Where.Key()), size}
}

type features struct {
	name string
	size int
}

func (f *features) Tile(t geo.Tile) ([]byte, bool) { return []byte(f.name), t.Matrix < 10 }
func (f *features) Size() int                      { return f.size }

func newLoading(t *testing.T) (*loading, *Registry, *Catalog) {
	t.Helper()
	s := &loading{load: func(context.Context, int) int { return 1000 }}
	s.state.Store("first")
	r, _ := newTestRegistry(t, s, nil)
	return s, r, mustBuild(t, r, "1", Structural, testModel(fakeSourceOf("cities", "a"), fakeSourceOf("roads", "a")))
}

// The features of a layer are read once for all tiles of a state and of a filter.
func TestFeaturesAreReadOnce(t *testing.T) {
	s, r, c := newLoading(t)
	rare := geo.Query{Where: &cql.Filter{Root: &cql.Comparison{Property: "kind", Type: "string", Operator: cql.Equal, Value: "rare"}, EPSG: geo.WGS84}}
	for round, want := range []string{"load 1", "load 4"} {
		for column := range 4 {
			if got := tileOf(t, c, "cities", geo.Tile{Matrix: 2, Column: column}); got != want {
				t.Errorf("round %d: the tile %d is from %q", round, column, got)
			}
		}
		if round == 0 {
			if got := tileOf(t, c, "cities", geo.Tile{Matrix: 1, Query: rare}); got != "1" {
				t.Errorf("the first tile with a filter is not read alone: %q", got)
			}
			if got := tileOf(t, c, "cities", geo.Tile{Matrix: 2, Query: rare}); !strings.HasPrefix(got, "load 2") || !strings.Contains(got, "rare") {
				t.Errorf("with a filter: %q", got)
			}
			if got := tileOf(t, c, "roads", geo.Tile{Matrix: 2}); got != "load 3" {
				t.Errorf("another layer: %q", got)
			}
		}
		s.state.Store("second")
	}
	if s.drawn.Load() != 1 {
		t.Errorf("the source made %d tiles", s.drawn.Load())
	}
	s.state.Store("first")
	if got := tileOf(t, c, "roads", geo.Tile{Matrix: 10}); got != "2" {
		t.Errorf("a tile that cannot be drawn from the features: %q", got)
	}
	if r.tiles.loaded.all.Bytes() != 3000 {
		t.Errorf("three loads of 1000 bytes take %d", r.tiles.loaded.all.Bytes())
	}
	c.Release()
	if left := r.tiles.loaded; left.all.Len() != 0 || left.all.Bytes() != 0 {
		t.Errorf("after the activation, %d loads with %d bytes are left", left.all.Len(), left.all.Bytes())
	}
}

// If the data change between any two tiles, reading all features would be in vain each time.
func TestFeaturesOfBusyDataAreNotRead(t *testing.T) {
	s, _, c := newLoading(t)
	defer c.Release()
	for change := range 10 {
		s.state.Store(fmt.Sprint("state ", change))
		tileOf(t, c, "cities", geo.Tile{Column: change})
	}
	if s.loads.Load() != 1 || s.drawn.Load() != 9 {
		t.Errorf("%d loads, and %d tiles that were read alone", s.loads.Load(), s.drawn.Load())
	}
	if got := tileOf(t, c, "cities", geo.Tile{Matrix: 1}); got != "load 2" {
		t.Errorf("the second tile in a state is from %q", got)
	}
}

// Features that nobody may read are asked for again with the next tile, because that may need more of them.
func TestTileIsReadAlone(t *testing.T) {
	s, _, c := newLoading(t)
	defer c.Release()
	asked := 0
	s.load = func(context.Context, int) int {
		asked++
		return asked / 3
	}
	for column, want := range []string{"1", "2", "load 1"} {
		if got := tileOf(t, c, "cities", geo.Tile{Matrix: 2, Column: column}); got != want {
			t.Errorf("the tile %d is %q, not %q", column, got, want)
		}
	}
}

// Clients that ask at the same time wait for the same features, and no more layers are read at once than memory is reserved
// for. The features that nobody has asked for the longest time make room.
func TestFeaturesHaveALimit(t *testing.T) {
	s, r, c := newLoading(t)
	defer c.Release()
	begun := make(chan struct{}, 1)
	goOn := make(chan struct{})
	limit := r.tiles.loaded.limit
	s.load = func(_ context.Context, each int) int {
		if each != limit/loadsAtOnce {
			t.Errorf("a load may take %d of %d bytes", each, limit)
		}
		begun <- struct{}{}
		<-goOn
		return each
	}
	byName := func(name string) geo.Tile {
		return geo.Tile{Query: geo.Query{Where: &cql.Filter{Root: &cql.Comparison{Property: "name", Type: "string", Operator: cql.Equal, Value: name}, EPSG: geo.WGS84}}}
	}
	var clients sync.WaitGroup
	for i := range loadsAtOnce {
		tileOf(t, c, "cities", byName(fmt.Sprint(i))) // the first tile of a filter is read alone
		for column := range 2 {
			clients.Go(func() {
				tile := byName(fmt.Sprint(i))
				tile.Matrix = 1
				tile.Column = column
				if got := tileOf(t, c, "cities", tile); !strings.HasPrefix(got, "load") {
					t.Errorf("the tile %d of load %d is %q", column, i, got)
				}
			})
		}
		wait.Receive(t, begun)
	}
	if got := tileOf(t, c, "roads", geo.Tile{}); got != fmt.Sprint(loadsAtOnce+1) {
		t.Errorf("one more layer was read at the same time: %q", got)
	}
	close(goOn)
	wait.Done(t, clients.Wait)
	if s.loads.Load() != loadsAtOnce || r.tiles.loaded.all.Bytes() != limit {
		t.Errorf("%d loads take %d bytes", s.loads.Load(), r.tiles.loaded.all.Bytes())
	}
	again := byName("0")
	again.Matrix = 2
	tileOf(t, c, "cities", again) // now the load 1 is the one that was used last
	tileOf(t, c, "roads", geo.Tile{Matrix: 1})
	again.Column = 1
	if tileOf(t, c, "cities", again) == "" || s.loads.Load() != loadsAtOnce+1 || r.tiles.loaded.all.Bytes() != limit {
		t.Errorf("%d loads take %d bytes", s.loads.Load(), r.tiles.loaded.all.Bytes())
	}
}
