package mvt

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// Version changes whenever the same features give another tile. It is part of ETags.
	Version = 3
	// budget is the uncompressed size in bytes above which a tile is generalised. So many compress to under 500 KB.
	budget = 550_000
	// maxFeatures is the number of features above which a tile is generalised, however few bytes they take.
	maxFeatures = 16_000
	// maxValueBytes limits the values of a tile. Beyond it, the largest columns are omitted.
	maxValueBytes = 8_000_000

	// maxRetainedBytes limits the memory of the records of the unmerged parts, and that of each sampler.
	maxRetainedBytes = 32 << 20
	// maxGeometryBytes limits the memory of the unmerged parts: about 300,000 quadrangles, or four million vertices.
	maxGeometryBytes = 64 << 20
	// firstThreshold is the smallest merge threshold. Smaller unmerged parts would not line up with the pixels around them.
	firstThreshold = 4 * pixel
	// lastThreshold is the size from which a polygon is never merged, and a line only beyond maxGeometryBytes.
	lastThreshold = 8 * pixel
)

// ErrTooDense means that the polygons of a tile that are too large to merge do not fit into its memory.
var ErrTooDense = errors.New("the tile has too many overlapping polygons")

// Source tells a Builder how to read the features of a driver.
type Source struct {
	// Degrees means that geometries are in WGS 84. Otherwise they are in Web Mercator.
	Degrees bool
	// Wraps is the number of world widths by which geometries can be beyond the antimeridian.
	Wraps int
	// Retain copies the record of the feature that is being added, and estimates its size in bytes. It is called only for
	// features that the tile may show. It is nil if Describe needs only the key.
	Retain func() (record any, size int)
	// Describe tags the properties of a feature, and returns its id.
	Describe func(tile *Tile, key uint64, record any) (id any)
}

// Builder encodes a tile from any number of features, in bounded memory. Features are drawn in the order of their keys.
type Builder struct {
	tile      geo.Tile
	source    Source
	projector projector
	current   feature // the one that is being added

	// threshold is the size in units below which parts are merged. It is 0 until the tile is generalised.
	threshold float64
	unmerged  partList
	coverage  coverage
	network   network
	samplers  [typePolygon + 1]sampler // by geometry type
	cellBits  int                      // a cell is 1<<cellBits units wide
	tooDense  bool

	omitted  map[string]bool // columns
	recorder *Tile           // nil until records are compacted

	points     []orb.Point // scratch
	paths      []orb.Ring  // scratch
	simplifier simplifier
	pen        pen
}

// feature identifies a feature of the source.
type feature struct {
	key    uint64
	record any
	size   int32  // of the record
	serial uint32 // distinguishes features with the same key
}

func (f *feature) compare(other *feature) int {
	if f.key != other.key {
		return cmp.Compare(f.key, other.key)
	}
	return cmp.Compare(f.serial, other.serial)
}

// NewBuilder begins a tile.
func NewBuilder(t geo.Tile, source Source) *Builder {
	return &Builder{tile: t, source: source, projector: newProjector(t, source), cellBits: firstCellBits}
}

// Expect makes room for as many features.
func (b *Builder) Expect(count int) {
	b.unmerged.parts = slices.Grow(b.unmerged.parts, min(count, maxFeatures+1))
}

// Bytes returns the tile, or nil if it has no features. The error is ErrTooDense, or that of the context.
func (b *Builder) Bytes(ctx context.Context) ([]byte, error) {
	if b.tooDense {
		return nil, ErrTooDense
	}
	for ctx.Err() == nil {
		tile, fits := newDraft(b).encode(ctx)
		if !fits {
			continue
		}
		if len(b.omitted) > 0 && b.tile.Omitted != nil {
			b.tile.Omitted(slices.Sorted(maps.Keys(b.omitted)))
		}
		return tile, nil
	}
	return nil, ctx.Err()
}

// generalise doubles the threshold or the cells, or returns false if both are at their limits.
func (b *Builder) generalise(crowded bool) bool {
	representatives := 0
	for kind := range b.samplers {
		representatives += len(b.samplers[kind].representatives)
	}
	cellsMayGrow := representatives > 0 && b.cellBits < lastCellBits
	switch {
	case b.thresholdMayGrow(crowded) && (len(b.unmerged.parts) > representatives || !cellsMayGrow):
		b.doubleThreshold()
	case cellsMayGrow:
		b.doubleCells()
	default:
		return false
	}
	return true
}

// thresholdMayGrow reserves the last threshold for a tile that is crowded with geometry. Values alone are no reason to
// merge what a reader can click on.
func (b *Builder) thresholdMayGrow(crowded bool) bool {
	return b.threshold < firstThreshold || (crowded && b.threshold < lastThreshold)
}

// addPart merges or retains a part of the current feature.
func (b *Builder) addPart(p *part) {
	if b.tooDense {
		return
	}
	if p.mergesAt(b.threshold) {
		b.merge(p, &b.current)
	} else {
		b.unmerged.add(p, b.retained(&b.current))
	}
	b.enforceLimits()
}

// retained returns a feature with its record.
func (b *Builder) retained(f *feature) feature {
	if f == &b.current && f.record == nil && b.source.Retain != nil {
		record, size := b.source.Retain()
		f.record = record
		f.size = int32(min(size, maxRetainedBytes/maxOversized))
		if b.recorder != nil {
			b.compact(f)
		}
	}
	return *f
}

// enforceLimits keeps the retained parts and records within their limits.
func (b *Builder) enforceLimits() {
	for list := &b.unmerged; !b.tooDense; {
		full := list.features > maxFeatures || list.recordBytes > maxRetainedBytes
		switch {
		case full && b.thresholdMayGrow(list.features > maxRepresentatives):
			b.doubleThreshold()
		case list.geometryBytes > maxGeometryBytes:
			b.tooDense = b.threshold > span
			b.doubleThreshold()
		case b.recordBytes() > maxRetainedBytes:
			b.shrinkRecords()
		default:
			return
		}
	}
}

func (b *Builder) doubleThreshold() {
	b.threshold = max(firstThreshold, 2*b.threshold)
	b.unmerged.removeBelow(b.threshold, b.merge)
}

func (b *Builder) doubleCells() {
	b.cellBits++
	for kind := range b.samplers {
		b.samplers[kind].regrid(b.cellBits)
	}
}

// merge adds a part to its raster, and offers its feature as the representative of the part's cell.
func (b *Builder) merge(p *part, f *feature) {
	anchor := p.bound.Center()
	weight := 1.0
	switch p.kind {
	case typePolygon:
		weight = b.coverage.add(p)
	case typeLine:
		line := p.paths[0]
		weight = b.network.add(line)
		from := line[len(line)/2-1]
		to := line[len(line)/2]
		anchor = orb.Point{(from[0] + to[0]) / 2, (from[1] + to[1]) / 2}
	}
	s := &b.samplers[p.kind]
	if s.cells == nil {
		s.regrid(b.cellBits)
	}
	if rank, chosen := s.sample(anchor, weight, f.key); chosen {
		s.put(representative{feature: b.retained(f), anchor: anchor, rank: rank})
		for b.cellBits < lastCellBits && (len(s.representatives) > maxRepresentatives || s.bytes > maxRetainedBytes) {
			b.doubleCells()
		}
	}
}
