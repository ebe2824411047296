package trace

import (
	"math"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// position has two coordinates, which a height and a measure may follow.
type position []float64

func parsePosition(text []byte) position {
	return each(text, func(number []byte) float64 {
		value, _ := strconv.ParseFloat(string(number), 64) // the text is valid
		return value
	})
}

// MarshalJSON rounds like the conversion of other geometries.
func (p position) MarshalJSON() ([]byte, error) {
	out := []byte{'['}
	for i, number := range p {
		if i > 0 {
			out = append(out, ',')
		}
		out = wkb.AppendNumber(out, number)
	}
	return append(out, ']'), nil
}

func (p position) point() orb.Point { return orb.Point{p[0], p[1]} }

// at returns a position with the same height in another place.
func (p position) at(x, y float64) position { return append(position{x, y}, p[2:]...) }

// towards returns the position at a share of the way to another one.
func (p position) towards(to position, share float64) position {
	between := make(position, min(len(p), len(to)))
	for i := range between {
		between[i] = p[i] + share*(to[i]-p[i])
	}
	return between
}

// path is a line or a ring.
type path []position

func (p path) last() position { return p[len(p)-1] }

func (p path) ring() orb.Ring {
	ring := make(orb.Ring, len(p))
	for i, one := range p {
		ring[i] = one.point()
	}
	return ring
}

// moveEastOf moves a path by whole turns, so that it begins less than one turn east of a longitude. It returns the new box.
func (p path) moveEastOf(lon float64) orb.Bound {
	west := p.ring().Bound().Left()
	shift := 360 * math.Floor((west-lon+tolerance)/360)
	for i, one := range p {
		p[i] = one.at(one[0]-shift, one[1])
	}
	return p.ring().Bound()
}

// turnOf returns the multiple of 360 by which a vertex is away from the map. A vertex on the antimeridian keeps the turn of
// the previous one, so that a path which only touches it is not cut.
func turnOf(p position, previous float64) float64 {
	if math.Abs(p[0]-previous) <= 180+1e-10 {
		return previous
	}
	return 360 * math.Round(p[0]/360)
}

// cut splits a path wherever it crosses the antimeridian, and shifts each piece to longitudes between -180 and 180.
// turn is the multiple of 360 to subtract from the longitudes of the first piece.
func cut(whole path, turn float64) (pieces []path) {
	var piece path
	for i, p := range whole {
		if next := turnOf(p, turn); next != turn && i > 0 {
			from := whole[i-1]
			side := math.Copysign(180, next-turn)
			crossing := from.towards(p, (turn+side-from[0])/(p[0]-from[0]))
			pieces = append(pieces, append(piece, crossing.at(side, crossing[1])))
			piece = path{crossing.at(-side, crossing[1])}
			turn = next
		}
		piece = append(piece, p.at(p[0]-turn, p[1]))
	}
	return append(pieces, piece)
}
