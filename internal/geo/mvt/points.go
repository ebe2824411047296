package mvt

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// FinestMatrix is the last level whose tiles can be drawn from Points. A pixel there is as wide as a leaf.
const FinestMatrix = 18

// worldBits is the number of bits of a coordinate in Points. Its unit is 9 mm at the equator.
const worldBits = 32

// Points are many points on a map of the world, from which tiles are chosen quickly. The zero value has none.
type Points struct {
	all []Point
}

// Point is one of Points.
type Point struct {
	mortonCode uint64 // see MortonCode, in units of worldBits
	Hash       uint32 // decides which one of several points on a spot is shown
	Value      uint32 // is the caller's
}

// PointBytes is the memory that a point takes.
const PointBytes = 16

// Grow makes room for more points.
func (ps *Points) Grow(count int) { ps.all = slices.Grow(ps.all, count) }

// Add adds a point. Its position is given from the centre of the map to the east and to the north, as a share of the whole map.
// Points that are not on the map are ignored.
func (ps *Points) Add(east, north float64, hash, value uint32) {
	if isOnMap(east, north) {
		ps.all = append(ps.all, Point{mortonCode: mortonCodeAt(worldBits, east, north), Hash: hash, Value: value})
	}
}

// MortonCodeIn returns the Morton code of the pixel that has a point, on the map of a tile's level; see Points.Add.
func MortonCodeIn(t geo.Tile, east, north float64) uint64 {
	return mortonCodeAt(pixelBits+t.Matrix, east, north)
}

// mortonCodeAt returns the Morton code of a point on a map with 2^bits pixels in each direction. Longitudes may continue beyond the
// antimeridian. That itself is in the last column if its longitude is 180, and in the first one if it is -180.
func mortonCodeAt(bits int, east, north float64) uint64 {
	size := int64(1) << bits
	x := int64(math.Floor(east*float64(size))) + size/2
	y := int64(math.Floor(north*float64(size))) + size/2
	if east == 0.5 {
		x--
	}
	return MortonCode(x&(size-1), y&(size-1))
}

// Sort ends the additions.
func (ps *Points) Sort() { sortFrom(ps.all, 64) }

// sortFrom sorts points whose Morton codes differ only in the last bits. It puts them into the order of the next eight bits, and then
// does the same with those that have these bits in common. That needs no more memory, and takes a quarter of the time that
// comparisons take.
func sortFrom(all []Point, bits int) {
	const few = 32
	if len(all) <= few || bits == 0 {
		slices.SortFunc(all, func(a, b Point) int { return cmp.Compare(a.mortonCode, b.mortonCode) })
		return
	}
	bits -= 8
	var begins [257]int
	for i := range all {
		begins[int(byte(all[i].mortonCode>>bits))+1]++
	}
	for i := range 256 {
		begins[i+1] += begins[i]
	}
	next := begins
	for digit := range 256 {
		for next[digit] < begins[digit+1] {
			at := next[digit]
			to := &next[byte(all[at].mortonCode>>bits)]
			all[at], all[*to] = all[*to], all[at]
			*to++
		}
		sortFrom(all[begins[digit]:begins[digit+1]], bits)
	}
}

// Choose returns the points that a tile shows and their number, with their positions in metres of Web Mercator, in the order of
// their values. Of more points than the tile's limit, it chooses as Crowd does.
func (ps *Points) Choose(t geo.Tile) (points iter.Seq2[Point, orb.Point], count int) {
	area := squareOf(t)
	pixel := 2 * (worldBits - pixelBits - t.Matrix)
	found := func(yield func(Small) bool) {
		ps.search(area, func(at int) bool {
			return yield(Small{Place: ps.all[at].mortonCode >> pixel, Hash: ps.all[at].Hash, Key: uint64(at)})
		})
	}
	for range found {
		count++
	}
	var chosen []Small
	if count > t.Limit {
		chosen = OnePerSpot(found, max(1, t.Limit))
	} else {
		chosen = slices.AppendSeq(make([]Small, 0, count), found)
	}
	slices.SortFunc(chosen, func(a, b Small) int { return cmp.Compare(ps.all[a.Key].Value, ps.all[b.Key].Value) })
	points = func(yield func(Point, orb.Point) bool) {
		for _, one := range chosen {
			point := ps.all[one.Key]
			if !yield(point, positionOf(point.mortonCode)) {
				return
			}
		}
	}
	return points, len(chosen)
}

// Rounded returns the position that Choose returns for a point, or false if Points.Add ignores it.
func Rounded(east, north float64) (orb.Point, bool) {
	return positionOf(mortonCodeAt(worldBits, east, north)), isOnMap(east, north)
}

func isOnMap(east, north float64) bool {
	return math.Abs(north) < 0.5 && !math.IsInf(east, 0) && !math.IsNaN(east)
}

func positionOf(mortonCode uint64) orb.Point {
	const centre = 1<<(worldBits-1) - 0.5
	unit := geo.WorldWidth(geo.WebMercator) / (1 << worldBits)
	x, y := pixelOf(mortonCode)
	return orb.Point{(float64(x) - centre) * unit, (float64(y) - centre) * unit}
}

// square is a part of the map in units of worldBits, from its south-western corner. It does not include its eastern and its
// northern side.
type square struct{ west, south, east, north int64 }

// squareOf returns the area of a tile with its buffer.
func squareOf(t geo.Tile) square {
	size := int64(1) << (worldBits - t.Matrix)
	west := int64(t.Column) * size
	south := 1<<worldBits - int64(t.Row+1)*size
	margin := size * buffer / Extent
	return square{west - margin, south - margin, west + size + margin, south + size + margin}
}

func (s square) has(o square) bool {
	return o.west >= s.west && o.south >= s.south && o.east <= s.east && o.north <= s.north
}

func (s square) meets(o square) bool {
	return o.west < s.east && o.south < s.north && o.east > s.west && o.north > s.south
}

// search calls found with the index of each point in an area, in the order of their Morton codes, until it returns false.
func (ps *Points) search(area square, found func(at int) bool) {
	ps.searchIn(area, 0, len(ps.all), 0, worldBits, found)
}

// searchIn searches a square of 2^bits units in each direction, which has the points of a range. corner is the Morton code of its
// south-western corner.
func (ps *Points) searchIn(area square, from, to int, corner uint64, bits int, found func(at int) bool) bool {
	const few = 16
	x, y := pixelOf(corner)
	here := square{int64(x), int64(y), int64(x) + 1<<bits, int64(y) + 1<<bits}
	switch {
	case from == to || !area.meets(here):
		return true
	case area.has(here) || to-from <= few:
		whole := area.has(here)
		for at := from; at < to; at++ {
			if !whole {
				x, y := pixelOf(ps.all[at].mortonCode)
				if !area.has(square{int64(x), int64(y), int64(x) + 1, int64(y) + 1}) {
					continue
				}
			}
			if !found(at) {
				return false
			}
		}
		return true
	}
	bits--
	for quarter := range uint64(4) {
		end := to
		if quarter < 3 {
			next := corner + (quarter+1)<<(2*bits)
			length, _ := slices.BinarySearchFunc(ps.all[from:to], next, func(p Point, code uint64) int { return cmp.Compare(p.mortonCode, code) })
			end = from + length
		}
		if !ps.searchIn(area, from, end, corner+quarter<<(2*bits), bits, found) {
			return false
		}
		from = end
	}
	return true
}
