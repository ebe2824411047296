package registry

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// drawing is a source whose tiles show their number.
type drawing struct {
	fakeSource

	state atomic.Value // string
	drawn atomic.Int64
	// meanwhile is called while a tile is drawn.
	meanwhile func()
}

func (d *drawing) Open(context.Context, Spec) (Source, error) { return d, nil }
func (d *drawing) Close() error                               { return nil }

func (d *drawing) State(context.Context, *model.Layer) (string, error) {
	return d.state.Load().(string), nil
}

func (d *drawing) Tile(context.Context, *model.Layer, geo.Tile) ([]byte, error) {
	number := d.drawn.Add(1)
	if d.meanwhile != nil {
		d.meanwhile()
	}
	return fmt.Append(nil, number), nil
}

func newDrawing(t *testing.T) (*drawing, *Registry) {
	t.Helper()
	d := &drawing{}
	d.state.Store("first")
	r, _ := newTestRegistry(t, d, nil)
	return d, r
}

func tileOf(t *testing.T, c *Catalog, layer string, tile geo.Tile) string {
	t.Helper()
	found, _ := c.Layer(layer)
	drawn, err := found.Tile(t.Context(), tile)
	if err != nil {
		t.Fatal(err)
	}
	return string(drawn)
}

// A tile is drawn once for everything on which it depends: the layer's definition, the state of the data, the place and
// the filter.
func TestTilesAreKept(t *testing.T) {
	d, r := newDrawing(t)
	model := testModel(fakeSourceOf("cities", "a"), fakeSourceOf("roads", "a"))
	c := mustBuild(t, r, "1", Structural, model)
	where := func(value string) geo.Query {
		return geo.Query{Where: &cql.Filter{Root: &cql.Comparison{Property: "name", Type: "string", Operator: cql.Equal, Value: value}, EPSG: geo.WGS84}}
	}
	number := 0
	check := func(what string, c *Catalog, layer string, tile geo.Tile) {
		t.Helper()
		number++
		for range 2 {
			if got := tileOf(t, c, layer, tile); got != fmt.Sprint(number) {
				t.Errorf("%s: tile %s, not %d", what, got, number)
			}
		}
	}
	check("the first tile", c, "cities", geo.Tile{Matrix: 1})
	check("another row", c, "cities", geo.Tile{Matrix: 1, Row: 1})
	check("another column", c, "cities", geo.Tile{Matrix: 1, Column: 1})
	check("another level", c, "cities", geo.Tile{Matrix: 2})
	check("another limit", c, "cities", geo.Tile{Matrix: 1, Limit: 1})
	check("another name", c, "cities", geo.Tile{Matrix: 1, Name: "x"})
	check("a filter", c, "cities", geo.Tile{Matrix: 1, Query: where("a")})
	check("another filter", c, "cities", geo.Tile{Matrix: 1, Query: where("b")})
	check("no columns", c, "cities", geo.Tile{Matrix: 1, Columns: map[string]bool{}})
	check("one column", c, "cities", geo.Tile{Matrix: 1, Columns: map[string]bool{"name": true}})
	check("another layer", c, "roads", geo.Tile{Matrix: 1})
	d.state.Store("second")
	check("other data", c, "cities", geo.Tile{Matrix: 1})
	check("the other layer", c, "roads", geo.Tile{Matrix: 1})
	changed := testModel(fakeSourceOf("cities", "a"), fakeSourceOf("roads", "a"))
	changed.Services[0].Layers[0].IDColumn = "code"
	next := mustBuild(t, r, "2", Structural, changed)
	c.Release()
	if kept := r.tiles.tiles.Len(); kept != 2 {
		t.Errorf("%d tiles are cached, and the unchanged layer has two", kept)
	}
	roads, _ := next.Layer("roads")
	if tile, _ := roads.CachedTile(t.Context(), geo.Tile{Matrix: 1}); string(tile.Plain) != fmt.Sprint(number) {
		t.Errorf("the unchanged layer has the tile %q, not %d", tile.Plain, number)
	}
	check("another definition", next, "cities", geo.Tile{Matrix: 1})
	next.Release()
	if r.tiles.tiles.Len() != 0 || r.tiles.tiles.Bytes() != 0 {
		t.Errorf("%d tiles with %d bytes are left", r.tiles.tiles.Len(), r.tiles.tiles.Bytes())
	}
}

func TestTilesOfChangingDataAreNotKept(t *testing.T) {
	d, r := newDrawing(t)
	c := mustBuild(t, r, "1", Structural, testModel(fakeSourceOf("cities", "a")))
	defer c.Release()
	d.meanwhile = func() { d.state.Store("second") }
	if got := tileOf(t, c, "cities", geo.Tile{}); got != "1" {
		t.Error(got)
	}
	d.meanwhile = nil
	for _, state := range []string{"first", "second", "", ""} {
		d.state.Store(state)
		got := tileOf(t, c, "cities", geo.Tile{})
		if want := fmt.Sprint(d.drawn.Load()); got != want {
			t.Errorf("in the state %q, tile %s is shown again", state, got)
		}
	}
	if d.drawn.Load() != 5 {
		t.Errorf("%d tiles were drawn", d.drawn.Load())
	}
}

// The tiles that nobody has asked for the longest time make room for others.
func TestKeptTilesHaveALimit(t *testing.T) {
	const limit = 10 * (tileOverhead + 1000)
	k := newTileCache(limit)
	for i := range 100 {
		k.add(tileKey{row: i}, EncodedTile{Plain: make([]byte, 700), Gzip: make([]byte, 300)})
		k.tiles.Get(tileKey{row: 0})
	}
	if _, first := k.tiles.Get(tileKey{row: 0}); !first || k.tiles.Bytes() > limit || k.tiles.Len() != 10 {
		t.Errorf("%d tiles with %d bytes; the one in use is kept: %v", k.tiles.Len(), k.tiles.Bytes(), first)
	}
	k.add(tileKey{row: 101}, EncodedTile{Plain: make([]byte, limit)})
	if k.tiles.Bytes() > limit {
		t.Errorf("one large tile takes %d bytes", k.tiles.Bytes())
	}
}

// When many clients ask for a tile at once, it is drawn once. Clients that go away do not disturb the others.
func TestOneTileForManyClients(t *testing.T) {
	d, r := newDrawing(t)
	c := mustBuild(t, r, "1", Structural, testModel(fakeSourceOf("cities", "a")))
	defer c.Release()
	layer, _ := c.Layer("cities")
	begun := make(chan struct{})
	goOn := make(chan struct{})
	d.meanwhile = func() {
		close(begun)
		<-goOn
	}
	var clients sync.WaitGroup
	ask := func() {
		if tile, err := layer.Tile(t.Context(), geo.Tile{}); err != nil || string(tile) != "1" {
			t.Errorf("%s, %v", tile, err)
		}
	}
	clients.Go(ask)
	wait.Receive(t, begun)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := layer.Tile(gone, geo.Tile{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a client that has gone away: %v", err)
	}
	for range 8 {
		clients.Go(ask)
	}
	close(goOn)
	wait.Done(t, clients.Wait)
}

// replicas is a source whose state comes from one server, and whose features may come from another.
type replicas struct {
	drawing
	reader string // the state of the server from which features are read
	loads  bool
}

type loadedFrom string

func (l loadedFrom) Tile(geo.Tile) ([]byte, bool) { return []byte(l), true }
func (loadedFrom) Size() int                      { return 1 }

func (r *replicas) Open(context.Context, Spec) (Source, error) { return r, nil }

func (r *replicas) Tile(_ context.Context, _ *model.Layer, t geo.Tile) ([]byte, error) {
	t.ReadAt(r.reader)
	return []byte(r.reader), nil
}

func (r *replicas) Load(_ context.Context, _ *model.Layer, t geo.Tile, _ int) Loaded {
	if !r.loads {
		return nil
	}
	t.ReadAt(r.reader)
	return loadedFrom(r.reader)
}

func TestTilesOfALaggingReplicaAreNotCached(t *testing.T) {
	for _, loads := range []bool{false, true} {
		source := &replicas{loads: loads}
		source.state.Store("new")
		r, _ := newTestRegistry(t, source, nil)
		c := mustBuild(t, r, "1", Structural, testModel(fakeSourceOf("cities", "a")))
		for _, step := range [][2]string{{"old", "old"}, {"new", "new"}, {"old", "new"}} {
			source.reader = step[0]
			for row := range 2 {
				if got := tileOf(t, c, "cities", geo.Tile{Matrix: 1, Row: row}); got != step[1] {
					t.Errorf("loads %v: with the %s server, tile %d is %s", loads, step[0], row, got)
				}
			}
		}
		c.Release()
	}
}
