package changelimit

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Box is west, south, east and north in degrees. It crosses the antimeridian if west is greater than east.
type Box [4]float64

const (
	west = iota
	south
	east
	north
)

const (
	fullCircle = 360
	// slack absorbs the rounding errors of sums of degrees. It is about a tenth of a millimetre.
	slack = 1e-9
)

func (b Box) width() float64 {
	if b[west] > b[east] {
		return b[east] - b[west] + fullCircle
	}
	return b[east] - b[west]
}

func (b Box) contains(other Box) bool {
	offset := math.Mod(other[west]-b[west]+fullCircle+slack, fullCircle) - slack
	longitudes := b.width() >= fullCircle || offset+other.width() <= b.width()+slack
	return longitudes && b[south] <= other[south]+slack && other[north] <= b[north]+slack
}

// padded returns b with a margin, in degrees, added on each side. The result never exceeds the extent of the world.
func (b Box) padded(longitudes, latitudes float64) Box {
	padded := Box{-180, max(-90, b[south]-latitudes), 180, min(90, b[north]+latitudes)}
	if b.width()+2*longitudes < fullCircle {
		padded[west] = math.Remainder(b[west]-longitudes, fullCircle)
		padded[east] = math.Remainder(b[east]+longitudes, fullCircle)
	}
	return padded
}

// rounded rounds each edge of b outwards to a multiple of 1/`steps` degrees.
func (b Box) rounded(steps float64) Box {
	// Adding 0 turns a negative zero, which would print as "-0", into a positive zero.
	down := func(degrees float64) float64 { return math.Floor((degrees+slack)*steps)/steps + 0 }
	up := func(degrees float64) float64 { return math.Ceil((degrees-slack)*steps)/steps + 0 }
	if b.width()+2/steps >= fullCircle { // rounding could make the west and east edges overlap
		return Box{-180, down(b[south]), 180, up(b[north])}
	}
	return Box{down(b[west]), down(b[south]), up(b[east]), up(b[north])}
}

// String formats the box as it is written in the configuration.
func (b Box) String() string {
	texts := make([]string, len(b))
	for i, degrees := range b {
		texts[i] = strconv.FormatFloat(degrees, 'f', -1, 64)
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

// narrowest returns the box with the smallest width that contains all of the given boxes. It may cross the
// antimeridian. The slice must not be empty, and is sorted in place.
func narrowest(boxes []Box) Box {
	slices.SortFunc(boxes, func(a, b Box) int { return cmp.Compare(a[west], b[west]) })
	around := Box{-180, boxes[0][south], 180, boxes[0][north]}
	reach := math.Inf(-1) // the easternmost edge so far; it starts with the largest east edge minus 360°
	for _, b := range boxes {
		around[south] = min(around[south], b[south])
		around[north] = max(around[north], b[north])
		reach = max(reach, b[west]+b.width()-fullCircle)
	}
	// Longitudes form a circle, so the narrowest box is the whole circle minus the widest gap between the boxes.
	widestGap := 0.0
	for _, b := range boxes {
		if gap := b[west] - reach; gap > widestGap {
			widestGap = gap
			around[west] = b[west]
			around[east] = math.Remainder(reach, fullCircle)
		}
		reach = max(reach, b[west]+b.width())
	}
	if widestGap > fullCircle-slack { // all boxes lie on one meridian, and rounding may have swapped west and east
		around[east] = around[west]
	}
	return around
}
