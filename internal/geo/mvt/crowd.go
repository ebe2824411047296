package mvt

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// Pixels is the width of a tile on a screen. Some programs draw tiles half as wide.
const Pixels = 1 << pixelBits

const pixelBits = 9

// Crowd chooses the features of a tile that has more than its limit. The features that are larger than a pixel all stay. The
// others would cover each other, so of those, the tile has one on each spot of the map. A spot is one pixel, or else as many
// times 2 pixels as are necessary for the limit. So every spot that has features shows one.
//
// Which one that is depends only on a hash of each feature. So the values of properties are as frequent in the tile as in the
// data, and the features of a tile are also on the levels below it.
type Crowd struct {
	pixel  float64 // in metres of Web Mercator
	around int64   // pixels around the earth
	limit  int
	found  int
	small  []Small
	chosen func() map[uint64]struct{} // nil: all
}

// Small is a feature that is smaller than a pixel.
type Small struct {
	Place uint64 // the MortonCode of its pixel
	Key   uint64 // identifies the feature
	Hash  uint32
}

// MortonCode returns the Z-order index of a pixel on a map of the whole world. A spot of 1×1, 2×1, 2×2, 4×2 pixels and so on has all
// codes that begin with the same bits, because the bits of x and y alternate.
func MortonCode(x, y int64) uint64 { return spread(uint32(x)) | spread(uint32(y))<<1 }

// pixelOf returns the pixel of a Morton code.
func pixelOf(code uint64) (x, y uint32) { return gather(code), gather(code >> 1) }

// NewCrowd begins to choose the features of a tile.
func NewCrowd(t geo.Tile) *Crowd {
	around := int64(Pixels) << t.Matrix
	return &Crowd{pixel: geo.WorldWidth(geo.WebMercator) / float64(around), around: around, limit: max(1, t.Limit)}
}

// Expect makes room for as many features.
func (c *Crowd) Expect(count int) { c.small = slices.Grow(c.small, count) }

// Add takes a feature into account, and reports whether it is smaller than a pixel. The box around it is in metres of Web
// Mercator.
func (c *Crowd) Add(key uint64, box orb.Bound) bool {
	c.found++
	if !c.isSmall(box) {
		return false
	}
	centre := box.Center()
	x := int64(math.Floor(centre[0]/c.pixel)) + c.around/2
	x %= c.around
	if x < 0 { // longitudes may continue beyond the antimeridian
		x += c.around
	}
	c.small = append(c.small, Small{Place: MortonCode(x, int64(math.Floor(centre[1]/c.pixel))), Hash: Hash(key), Key: key})
	return true
}

func (c *Crowd) isSmall(box orb.Bound) bool {
	return box.Max[0]-box.Min[0] < c.pixel && box.Max[1]-box.Min[1] < c.pixel
}

// Choose ends the additions. It returns those features smaller than a pixel that the tile shows.
func (c *Crowd) Choose() []Small {
	if c.found <= c.limit {
		return c.small
	}
	c.small = OnePerSpot(InMortonOrder(c.small), c.limit)
	c.chosen = sync.OnceValue(func() map[uint64]struct{} { // not every caller needs it
		keys := make(map[uint64]struct{}, len(c.small))
		for _, one := range c.small {
			keys[one.Key] = struct{}{}
		}
		return keys
	})
	return c.small
}

// Has reports whether the tile shows a feature.
func (c *Crowd) Has(key uint64, box orb.Bound) bool {
	if c.chosen == nil || !c.isSmall(box) {
		return true
	}
	_, has := c.chosen()[key]
	return has
}

// OnePerSpot returns the first feature of each spot, for the smallest spots with which there are no more than the limit. The
// features must come in the order of their Morton codes, each time again.
func OnePerSpot(all iter.Seq[Small], limit int) []Small {
	count := 0
	last := uint64(0)
	var differ [65]int // the number of neighbours whose Morton codes differ in that many bits at the end
	for one := range all {
		count++
		if count > 1 {
			differ[bits.Len64(last^one.Place)]++
		}
		last = one.Place
	}
	doubled := 0
	spots := count - differ[0]
	for ; spots > limit; doubled++ {
		spots -= differ[doubled+1]
	}
	kept := make([]Small, 0, spots)
	for one := range all { // the features of a spot are neighbours, whatever its size is
		switch {
		case len(kept) == 0 || one.Place>>doubled != kept[len(kept)-1].Place>>doubled:
			kept = append(kept, one)
		case one.before(kept[len(kept)-1]):
			kept[len(kept)-1] = one
		}
	}
	return kept
}

// InMortonOrder returns features sorted by Morton code. It uses an LSD radix sort, which takes a tenth of the time of a comparison
// sort for the thousands of features in a tile. Their codes share most of the high digits.
func InMortonOrder(all []Small) iter.Seq[Small] {
	const width = 11 // bits of a digit
	var sorted []Small
	for shift := 0; shift < 64 && len(all) > 1; shift += width {
		digit := func(one *Small) uint64 { return one.Place >> shift & (1<<width - 1) }
		var next [1 << width]int // where the next feature with a digit goes
		for i := range all {
			next[digit(&all[i])]++
		}
		if next[digit(&all[0])] == len(all) {
			continue
		}
		before := 0
		for i, count := range next {
			next[i] = before
			before += count
		}
		if sorted == nil {
			sorted = make([]Small, len(all))
		}
		for i := range all {
			to := &next[digit(&all[i])]
			sorted[*to] = all[i]
			*to++
		}
		all, sorted = sorted, all
	}
	return slices.Values(all)
}

// spread puts a zero before each bit.
func spread(number uint32) uint64 {
	n := uint64(number)
	n = (n | n<<16) & 0x0000ffff0000ffff
	n = (n | n<<8) & 0x00ff00ff00ff00ff
	n = (n | n<<4) & 0x0f0f0f0f0f0f0f0f
	n = (n | n<<2) & 0x3333333333333333
	return (n | n<<1) & 0x5555555555555555
}

// gather returns every second bit, which spread has separated.
func gather(n uint64) uint32 {
	n &= 0x5555555555555555
	n = (n | n>>1) & 0x3333333333333333
	n = (n | n>>2) & 0x0f0f0f0f0f0f0f0f
	n = (n | n>>4) & 0x00ff00ff00ff00ff
	n = (n | n>>8) & 0x0000ffff0000ffff
	return uint32(n | n>>16)
}

func (s Small) before(other Small) bool {
	return cmp.Or(cmp.Compare(s.Hash, other.Hash), cmp.Compare(s.Key, other.Key)) < 0
}
