package compare

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// maxKept and maxKeptBytes limit the comparisons of a Finder. One with InIndex features on each side fits.
	maxKept      = 64
	maxKeptBytes = 96 << 20
)

// Finder finds the differences between versions of layers. Indexes never change, so it keeps its latest comparisons of them,
// and a map that moves does not pair all features again. Its zero value is ready for use by one goroutine at a time.
//
// It holds no index open, and so keeps no file from being deleted. Each call gets the indexes from the layers again, which
// fails once their data are removed or erased, and uses a comparison only if it is of exactly those indexes.
type Finder struct {
	kept *lru.Cache[[2]version, *comparison]
}

// version is one side of a comparison. Its index is nil if the layer does not exist, or is read with queries.
type version struct {
	index *index.Index
	layer *model.Layer
}

// openVersion returns the present data of a layer, which may be nil. The caller closes them.
func openVersion(ctx context.Context, layer *registry.Layer) (version, error) {
	if layer == nil {
		return version{}, nil
	}
	x, err := indexed.IndexOf(ctx, layer)
	return version{index: x, layer: layer.Definition()}, err
}

func (v version) close() {
	if v.index != nil {
		v.index.Close()
	}
}

func (v version) isQueried() bool { return v.layer != nil && v.index == nil }

func (v version) isRevoked() bool { return v.index != nil && v.index.Revoked() }

// view returns what the layer shows, or nil. It can be read only while somebody has the version open.
func (v version) view(ctx context.Context) (*view, error) {
	if v.index == nil {
		return nil, nil
	}
	if !v.index.Retain() {
		return nil, dataset.ErrClosed
	}
	shown, err := newView(ctx, v.index, v.layer)
	shown.close()
	return shown, err
}

// Find compares what a layer shows before and after a change, with its own filter and columns on each side. Either side may
// be nil if the layer does not exist then. If it has more features in the box than the limit, the error is ErrMany.
func (f *Finder) Find(ctx context.Context, before, after *registry.Layer, o Options) (found Differences, err error) {
	if f.kept == nil {
		f.kept = lru.New[[2]version, *comparison](maxKept, maxKeptBytes)
	}
	f.kept.RemoveFunc(func(key [2]version) bool { return key[0].isRevoked() || key[1].isRevoked() })
	old, err := openVersion(ctx, before)
	if err != nil {
		return found, err
	}
	defer old.close()
	next, err := openVersion(ctx, after)
	if err != nil {
		return found, err
	}
	defer next.close()
	key := [2]version{old, next}
	c, isKept := f.kept.Get(key)
	if !isKept {
		c, err = newComparison(ctx, old, next)
		if err != nil {
			return found, err
		}
	}
	tooMany := max(c.old.count(), c.next.count()) > o.Limit
	if o.Sign != "" && (c.old == nil || c.next == nil || tooMany) {
		return found, nil
	}
	if old.isQueried() || next.isQueried() || tooMany {
		return findQueried(ctx, before, after, o)
	}
	err = guardBoth(c.old, c.next, func() (err error) {
		if !isKept { // all features are paired, whatever the box, so that the map shows what the plan counts
			if err := c.pair(ctx); err != nil {
				return err
			}
			f.kept.Add(key, c, c.size())
		}
		defer c.result.Trim()
		found, err = c.find(ctx, o)
		return err
	})
	return found, err
}

// comparison is all that is the same for each map of two versions.
type comparison struct {
	old, next *view

	// These are set by pair.
	result *pairing.Result
	// changed has the old and the new row of each feature that some Options select, in the order of the differences.
	changed [][2]int32
	signs   []pairing.Evidence
	flagged map[int][]string
	columns Differences
}

func newComparison(ctx context.Context, old, next version) (c *comparison, err error) {
	c = &comparison{}
	c.old, err = old.view(ctx)
	if err != nil {
		return nil, err
	}
	c.next, err = next.view(ctx)
	return c, err
}

func (c *comparison) pair(ctx context.Context) (err error) {
	c.result, err = pairing.Compare(ctx, c.old.shown(), c.next.shown())
	if err != nil {
		return err
	}
	if c.old != nil && c.next != nil {
		c.signs, err = findSigns(ctx, c.old, c.next, c.result)
		if err != nil {
			return err
		}
	}
	_, c.flagged, _ = signExamples(c.signs, c.result)
	for d := range until(ctx, c.result.Differences()) {
		if d.Edited || len(d.Columns) > 0 {
			c.changed = append(c.changed, [2]int32{int32(d.Before), int32(d.After)})
		}
	}
	c.columns = describeColumns(c.result, c.next.shown())
	return ctx.Err()
}

func (c *comparison) find(ctx context.Context, o Options) (Differences, error) {
	var boxes []geo.BBox
	if o.Box != nil {
		boxes = geo.Around(o.Box.Parts(), geo.MaxWraps)
	}
	isInBox := func(before, after int) bool {
		return o.Box == nil || c.old.touches(before, boxes) || c.next.touches(after, boxes)
	}
	s := selection{flagged: c.flagged, accepts: o.selects}
	s.candidates = func(yield func(pairing.Difference) bool) {
		for _, rows := range c.changed {
			before := int(rows[0])
			after := int(rows[1])
			if isInBox(before, after) && !yield(c.differenceAt(before, after)) {
				return
			}
		}
	}
	if o.Sign != "" {
		s.candidates = affectedBy(o.Sign, c.signs, c.result)
		s.accepts = func(d pairing.Difference) bool { return isInBox(d.Before, d.After) }
		s.origins = c.next.index
	}
	return s.collect(ctx, c.columns, c.result, c.old.shown(), c.next.shown())
}

func (c *comparison) differenceAt(before, after int) pairing.Difference {
	if after < 0 {
		return pairing.Difference{Before: before, After: after, Edited: true}
	}
	d, _ := c.result.DifferenceAt(after)
	return d
}

// size estimates the memory that a comparison keeps in use, in bytes. That includes indexes which are not on disk.
func (c *comparison) size() int {
	size := c.result.Size() + 8*cap(c.changed)
	for _, v := range []*view{c.old, c.next} {
		if v != nil && v.index.Path() == "" {
			size += int(v.index.Size())
		}
	}
	return size
}
