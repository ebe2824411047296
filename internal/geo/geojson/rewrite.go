package geojson

import (
	"bytes"
	"fmt"
	"math"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// Rewrite converts the first two numbers of a position to another reference system. Further numbers, such as
// heights, are not changed.
type Rewrite func(out, x, y []byte) []byte

// RewriteTo returns the function that converts coordinates of the file to a reference system, or nil if they are
// already in it.
func RewriteTo(crs geo.CRS, rules projection.Rules) (Rewrite, error) {
	transform, known := rules.Between(geo.WGS84, crs.EPSG())
	switch {
	case !known:
		return nil, fmt.Errorf("%w: EPSG:%d", geo.ErrCRS, crs.EPSG())
	case crs.EPSG() != geo.WGS84:
		return func(out, x, y []byte) []byte {
			east, north := transform(number(x), number(y))
			if crs.NorthFirst {
				east, north = north, east
			}
			out = strconv.AppendFloat(out, east, 'f', -1, 64)
			return strconv.AppendFloat(append(out, ','), north, 'f', -1, 64)
		}, nil
	case crs.NorthFirst:
		return func(out, x, y []byte) []byte {
			return append(append(append(out, y...), ','), x...)
		}, nil
	}
	return nil, nil
}

// number parses a number that was valid when the file was read.
func number(text []byte) float64 {
	value, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return 0 // not reached
	}
	return value
}

// Append appends a geometry with converted coordinates, or null if the other system does not reach there.
func (w Rewrite) Append(out, object []byte) []byte {
	begin := len(out)
	out = w.object(out, object)
	if bytes.ContainsAny(out[begin:], "NI") { // NaN and Inf, which are no JSON
		return append(out[:begin], "null"...)
	}
	return out
}

// object appends a geometry object with converted coordinates. Other members such as bbox are dropped, because they would
// still be in the old system.
func (w Rewrite) object(out, object []byte) []byte {
	out = append(out, '{')
	for key, value := range rawjson.Members(object) {
		if out[len(out)-1] != '{' && (string(key) == "type" || string(key) == "coordinates" || string(key) == "geometries") {
			out = append(out, ',')
		}
		switch string(key) {
		case "type":
			out = append(append(out, `"type":`...), value...)
		case "coordinates":
			out = w.coordinates(append(out, `"coordinates":`...), value)
		case "geometries":
			out = w.each(append(out, `"geometries":`...), value, w.object)
		}
	}
	return append(out, '}')
}

// coordinates appends a position or an array of arrays of positions.
func (w Rewrite) coordinates(out, array []byte) []byte {
	copied := 0
	for x := 1; x < len(array); x++ {
		if array[x-1] != '[' || !rawjson.IsNumber(array[x:]) {
			continue
		}
		xEnd := rawjson.Skip(array, x)
		yEnd := rawjson.Skip(array, xEnd+1)
		out = w(append(out, array[copied:x]...), array[x:xEnd], array[xEnd+1:yEnd])
		copied = yEnd
		x = yEnd
	}
	return append(out, array[copied:]...)
}

func (w Rewrite) each(out, array []byte, item func(out, value []byte) []byte) []byte {
	out = append(out, '[')
	for value := range rawjson.Elements(array) {
		if out[len(out)-1] != '[' {
			out = append(out, ',')
		}
		out = item(out, value)
	}
	return append(out, ']')
}

// ToWGS84 returns the conversion of a geometry by a function that gives degrees. A system such as New Zealand's goes on
// beyond the antimeridian, so that areas across it stay whole. If wrap is set, what lies wholly beyond it is moved back
// to the map.
func ToWGS84(geometry orb.Geometry, transform projection.Function, wrap bool) Rewrite {
	shift := 0.0
	worldWidth := geo.WorldWidth(geo.WGS84)
	corner := geometry.Bound().Min
	if west, _ := transform(corner[0], corner[1]); wrap && !(math.Abs(west) < 90) { // most are far from it
		box := projection.Geometry(orb.Clone(geometry), transform).Bound()
		switch {
		case box.Min[0] > worldWidth/2:
			shift = -worldWidth
		case box.Max[0] < -worldWidth/2:
			shift = worldWidth
		}
	}
	return func(out, x, y []byte) []byte {
		east, north := transform(number(x), number(y))
		return wkb.AppendNumber(append(wkb.AppendNumber(out, east+shift), ','), north)
	}
}
