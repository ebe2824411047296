package registry

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Bounded is a Source that knows the area of a layer's features. Every source of this module is one.
type Bounded interface {
	// Extent returns a box in longitude and latitude that holds every geometry that the layer shows now. It is nil if
	// there is no geometry, and if the source cannot find the box in reasonable time. A box across the antimeridian
	// continues beyond 180.
	Extent(ctx context.Context, layer *model.Layer) (*geo.BBox, error)
}

const (
	// extentPatience is how long an answer waits for extents. If an extent takes longer, the answer has none.
	extentPatience = 500 * time.Millisecond
	// extentLimit is how long a source may take for the extent of one layer.
	extentLimit = 10 * time.Second
	// An extent is used for extentRest, or extentShare times as long as its source took, whichever is longer. So the
	// search takes at most a twentieth of the time of one connection.
	extentRest  = time.Second
	extentShare = 20
	// extentSources is how many sources are asked at the same time.
	extentSources = 8
)

// extents guards the extents of a catalog's layers.
type extents struct {
	mu      sync.Mutex    // guards the extent of each layer, except its box and its period
	version atomic.Uint64 // grows whenever a box or a period changes

	once     sync.Once
	replaced chan struct{} // closed when the catalog is no longer served, because nobody needs its extents then
}

// extent is the known area and time of a layer's features.
type extent struct {
	box     atomic.Pointer[geo.BBox]
	period  atomic.Pointer[period]
	until   time.Time     // when to search again
	begun   time.Time     // when the present search was requested
	looking chan struct{} // closed when the present search ends; nil if there is none
	slow    bool          // the last search took longer than an answer waits
}

// Extent returns a box in longitude and latitude that holds all geometries of the layer, or nil if Catalog.Locate has not
// found one. If the box crosses the antimeridian, its MinX is greater than its MaxX.
func (l *Layer) Extent() *geo.BBox { return l.extent.box.Load() }

// Locate updates the extents of layers of this catalog, except those that are recent or that the configuration defines.
// It waits half a second at most. A longer search continues in the background, and a later call has its result. The
// returned version changes whenever an extent changes. The caller holds the catalog.
func (c *Catalog) Locate(ctx context.Context, layers ...*Layer) (version uint64) {
	due, looks := c.extents.due(layers, time.Now())
	if len(due) > 0 {
		c.look(ctx, due)
	}
	if len(looks) > 0 {
		patience := time.NewTimer(extentPatience)
		defer patience.Stop()
		for _, ended := range looks {
			select {
			case <-ended:
				continue
			case <-patience.C:
			case <-ctx.Done():
			}
			break
		}
	}
	return c.extents.version.Load()
}

// due returns the layers whose extents are needed now, grouped by source, and the searches for which the caller should
// wait.
func (e *extents) due(layers []*Layer, now time.Time) (due [][]*Layer, looks []<-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	places := map[*binding]int{}
	for _, l := range layers {
		if len(l.definition.BBox) > 0 && !l.needsPeriod() {
			continue
		}
		x := &l.extent
		if x.looking == nil && !now.Before(x.until) {
			x.looking = make(chan struct{})
			x.begun = now
			place, known := places[l.binding]
			if !known {
				place = len(due)
				places[l.binding] = place
				due = append(due, nil)
			}
			due[place] = append(due[place], l)
		}
		if x.looking != nil && !x.slow {
			looks = append(looks, x.looking)
		}
	}
	return due, looks
}

// look searches in the background, until the catalog is replaced.
func (c *Catalog) look(ctx context.Context, due [][]*Layer) {
	tasks := make([]func(context.Context), len(due))
	for i, layers := range due {
		tasks[i] = func(ctx context.Context) { c.extents.lookAt(ctx, layers) }
	}
	c.background(ctx, extentSources, tasks)
}

// lookAt asks one source for the extents of its layers, one after the other. If the source hangs, it is not asked for the
// rest.
func (e *extents) lookAt(ctx context.Context, layers []*Layer) {
	begun := time.Now()
	hangs := false
	for _, l := range layers {
		var err error
		if !hangs {
			asked := time.Now()
			if err = e.lookFor(ctx, l); err != nil {
				hangs = ctx.Err() != nil || time.Since(asked) > extentPatience
			}
		}
		e.mu.Lock()
		now := time.Now()
		l.extent.until = now.Add(max(extentRest, extentShare*now.Sub(begun)))
		l.extent.slow = now.Sub(l.extent.begun) > extentPatience
		close(l.extent.looking)
		l.extent.looking = nil
		e.mu.Unlock()
	}
}

// lookFor updates the extent of one layer. If the source fails, the old extent stays, because the layer shows no features
// then either.
func (e *extents) lookFor(ctx context.Context, l *Layer) error {
	if len(l.definition.BBox) == 0 {
		if err := e.lookForBox(ctx, l); err != nil {
			return err
		}
	}
	if l.needsPeriod() {
		return e.lookForPeriod(ctx, l)
	}
	return nil
}

func (e *extents) lookForBox(ctx context.Context, l *Layer) error {
	ctx, cancel := context.WithTimeout(ctx, extentLimit)
	defer cancel()
	open, err := l.binding.source(ctx)
	if err != nil {
		return err
	}
	source, ok := open.entry.source.(Bounded)
	if !ok || l.definition.Filter != "" { // the box would show where hidden features are
		return nil
	}
	box, err := source.Extent(ctx, l.shaped())
	if err != nil {
		return err
	}
	box = geo.OnMap(box)
	if old := l.extent.box.Load(); old != box && (old == nil || box == nil || *old != *box) {
		l.extent.box.Store(box)
		e.version.Add(1)
	}
	return nil
}

// leave stops the searches for a catalog that is no longer served.
func (e *extents) leave() { e.once.Do(func() { close(e.replaced) }) }
