package mvt

import (
	"cmp"
	"context"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// Version changes whenever the same features give another tile. It is part of ETags.
	Version = 2
	// Budget is the uncompressed size in bytes above which a tile is generalised. Such a tile compresses to under 500 KB.
	Budget = 550_000
	// MaxFeatures is the number of features above which a tile is generalised, however few bytes they take.
	MaxFeatures = 16_000

	// maxRetainedBytes limits the memory of the unmerged parts, and that of each sampler.
	maxRetainedBytes = 32 << 20
	// firstThreshold is the smallest merge threshold. Smaller unmerged parts would not line up with the pixels around them.
	firstThreshold = 4 * pixel
)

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

	points     []orb.Point // scratch
	paths      []orb.Ring  // scratch
	simplifier simplifier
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
	b.unmerged.parts = slices.Grow(b.unmerged.parts, min(count, MaxFeatures+1))
}

// Bytes returns the tile, or nil if it has no features.
func (b *Builder) Bytes(ctx context.Context) ([]byte, error) {
	for ctx.Err() == nil {
		if tile, fits := newDraft(b).encode(); fits {
			return tile, nil
		}
		representatives := 0
		for kind := range b.samplers {
			representatives += len(b.samplers[kind].representatives)
		}
		if len(b.unmerged.parts) > representatives {
			b.doubleThreshold()
		} else {
			b.doubleCells()
		}
		b.enforceLimits()
	}
	return nil, ctx.Err()
}

// addPart merges or retains a part of the current feature.
func (b *Builder) addPart(p *part) {
	if p.size() < b.threshold {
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
	}
	return *f
}

// enforceLimits generalises the tile until the retained parts are within their limits.
func (b *Builder) enforceLimits() {
	for {
		belowCell := b.threshold > 0 && b.threshold < float64(int(1)<<b.cellBits)
		if !belowCell && b.unmerged.features <= MaxFeatures && b.unmerged.bytes <= maxRetainedBytes {
			return
		}
		b.doubleThreshold()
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
		from, to := line[len(line)/2-1], line[len(line)/2]
		anchor = orb.Point{(from[0] + to[0]) / 2, (from[1] + to[1]) / 2}
	}
	s := &b.samplers[p.kind]
	if s.cells == nil {
		s.regrid(b.cellBits)
	}
	if rank, chosen := s.sample(anchor, weight, f.key); chosen {
		s.put(representative{feature: b.retained(f), anchor: anchor, rank: rank})
		for len(s.representatives) > maxRepresentatives || s.bytes > maxRetainedBytes {
			b.doubleCells()
		}
	}
}
