package postgis

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// tables remembers the properties of tables, so that not every request has to read them.
type tables struct {
	refresh time.Duration
	schemas []string // where to find tables that are named without a schema; empty: the server's search path
	mu      sync.Mutex
	byName  map[string]*table
	secured map[string]bool        // by table: it has had row-level security
	stats   map[string]columnStats // by table and geometry column
	wide    map[string]wide        // by table
	systems map[string]systems     // by table, geometry column and the layer's system
	rested  map[string]rest        // by table and geometry column
	heavy   map[string]time.Time   // by table and geometry column: until then, no tile reads all points
}

func newTables(refresh time.Duration) tables {
	return tables{
		refresh: refresh, byName: make(map[string]*table), stats: make(map[string]columnStats), wide: make(map[string]wide), systems: make(map[string]systems),
		rested: make(map[string]rest), heavy: make(map[string]time.Time), secured: make(map[string]bool),
	}
}

// get returns a table, and looks it up if it is unknown or old. It returns nil if there is no such table.
func (ts *tables) get(ctx context.Context, q rowQuerier, name string) (*table, error) {
	if known := ts.known(name); known != nil {
		return known, nil
	}
	return ts.load(ctx, q, name)
}

// known returns a table if it was looked up recently, otherwise nil.
func (ts *tables) known(name string) *table {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.byName[name]; t != nil && time.Since(t.loaded) < ts.refresh {
		return t
	}
	return nil
}

// rest is the time after a check has read many features of a layer. Until its end, checks read only this many rows.
type rest struct {
	until time.Time
	rows  int
}

// mayRead reports whether a check may read many features of a layer again, and otherwise how many rows. hasRead records
// that one did.
func (ts *tables) mayRead(layer *model.Layer, now time.Time) (rows int, many bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	r := ts.rested[layer.Table+"."+layer.GeometryColumn]
	return r.rows, now.After(r.until)
}

func (ts *tables) hasRead(layer *model.Layer, begun time.Time, rows int) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.rested[layer.Table+"."+layer.GeometryColumn] = rest{time.Now().Add(max(ts.refresh, factShare*time.Since(begun))), rows}
}

// isHeavy reports whether reading all points of a layer took too much time or memory not long ago. setHeavy records that.
func (ts *tables) isHeavy(p *mapping) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return time.Now().Before(ts.heavy[p.factKey])
}

func (ts *tables) setHeavy(p *mapping) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.heavy[p.factKey] = time.Now().Add(ts.refresh)
}

// load looks a table up now.
func (ts *tables) load(ctx context.Context, q rowQuerier, name string) (*table, error) {
	t, err := describe(ctx, q, name, ts.schemas)
	if err != nil {
		return nil, err
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t == nil {
		delete(ts.byName, name)
		return nil, nil
	}
	t.wasSecured = t.rowSecurity || ts.secured[name]
	ts.secured[name] = t.wasSecured
	ts.byName[name] = t
	return t, nil
}

func (ts *tables) forget(name string) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	delete(ts.byName, name)
}
