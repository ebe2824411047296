package projection

import (
	"errors"
	"fmt"
	"math"
)

// errUnknown says that the coordinates of a reference system cannot be converted. The text names the system and the
// reason.
var errUnknown = errors.New("unknown CRS")

// UnsupportedError is errUnknown with its cause.
type UnsupportedError struct {
	// Cause is a clause like "the projection Robinson is not known here".
	Cause string
}

func (e *UnsupportedError) Error() string { return errUnknown.Error() + ": " + e.Cause }

// Unwrap returns errUnknown.
func (e *UnsupportedError) Unwrap() error { return errUnknown }

func unsupported(format string, args ...any) error {
	return &UnsupportedError{Cause: fmt.Sprintf(format, args...)}
}

// System is a reference system whose coordinates can be converted to other systems.
type System struct {
	name      string
	ellipsoid ellipsoid
	datum     *datum // nil if it is not in the registry
	rules     Rules
	shifts    []shift // to WGS 84; empty if the datum is practically the same
	meridian  float64 // longitude of its prime meridian in radians
	unit      float64 // of longitudes and latitudes in radians, or of eastings and northings in metres
	axes      axes
	project   method // nil: the coordinates are longitudes and latitudes
}

// axes says how a system's numbers correspond to easting and northing. If they count to the east and to the north, the
// easting always comes first here, even if the official order differs.
type axes int

const (
	eastNorth axes = iota
	southWest
	westSouth
	// bySign is for Krovak without stated axes, which is in use in both directions. Its positions are all negative if
	// they count to the east and north, and all positive if they count to the south and west.
	bySign
)

// method is a map projection. Longitudes, latitudes and angles are in radians, and lengths in metres. The result is NaN
// if a position cannot be converted.
type method interface {
	forward(lon, lat float64) (east, north float64)
	inverse(east, north float64) (lon, lat float64)
}

// To returns the function that converts coordinates to another system. Its result is NaN if a position cannot be
// converted.
func (s *System) To(target *System) Function {
	if s == target {
		return func(x, y float64) (float64, float64) { return x, y }
	}
	if s.project != nil {
		return func(x, y float64) (float64, float64) { return target.fromWGS84(s.toWGS84(x, y)) }
	}
	// Longitudes may continue beyond the antimeridian. If the target's eastings can too, they do, so that areas stay whole.
	around := 2 * math.Pi / s.unit
	worldWidth := target.worldWidth()
	return func(x, y float64) (float64, float64) {
		east, north := target.fromWGS84(s.toWGS84(math.Remainder(x, around), y))
		if worldWidth > 0 {
			east += worldWidth * math.Round((x+s.meridian/s.unit)/around-east/worldWidth)
		}
		return east, north
	}
}

// worldWidth returns the width of the world in the units of the CRS, or 0 if the CRS does not span all longitudes.
func (s *System) worldWidth() float64 {
	switch s.project.(type) {
	case nil:
		return 2 * math.Pi / s.unit
	case webMercator:
		return 2 * math.Pi * radius
	}
	return 0
}

// unproject returns longitude and latitude on the system's own datum, in radians from Greenwich.
func (s *System) unproject(x, y float64) (lon, lat float64) {
	x *= s.unit
	y *= s.unit
	switch {
	case s.axes == southWest, s.axes == bySign && x > 0:
		x, y = -y, -x
	case s.axes == westSouth:
		x = -x
		y = -y
	}
	lon = x
	lat = y
	if s.project != nil {
		lon, lat = s.project.inverse(x, y)
	}
	return lon + s.meridian, lat
}

// toWGS84 returns longitude and latitude in radians.
func (s *System) toWGS84(x, y float64) (lon, lat float64) {
	lon, lat = s.unproject(x, y)
	if len(s.shifts) == 0 || math.IsNaN(lon+lat) {
		return lon, lat
	}
	if s.rules.strict {
		return s.shiftToWGS84(lon, lat)
	}
	found := s.shiftAt(lon, lat)
	if found == nil {
		return math.NaN(), math.NaN()
	}
	return wgs84().geodetic(found.apply(s.ellipsoid.geocentric(lon, lat)))
}

func (s *System) fromWGS84(lon, lat float64) (x, y float64) {
	if len(s.shifts) > 0 {
		found := s.shiftAt(lon, lat)
		if found == nil {
			return math.NaN(), math.NaN()
		}
		lon, lat = s.ellipsoid.geodetic(found.undo(wgs84().geocentric(lon, lat)))
	}
	lon -= s.meridian
	x = lon
	y = lat
	if s.project != nil {
		x, y = s.project.forward(lon, lat)
	}
	switch s.axes {
	case southWest:
		x, y = -y, -x
	case westSouth:
		x = -x
		y = -y
	}
	return x / s.unit, y / s.unit
}

func wgs84() ellipsoid { return newEllipsoid(radius, 298.257223563) }

// shiftAt returns the most accurate datum shift whose area of use contains the point. If there is none, it tries again
// with slightly enlarged areas, because data often extend beyond a border. Finally it falls back to nearestShift, which
// may return nil.
func (s *System) shiftAt(lon, lat float64) *shift {
	lon = degrees(lon)
	lat = degrees(lat)
	for _, margin := range []float64{s.rules.tolerance(), borderMargin} {
		for i := range s.shifts {
			if s.shifts[i].covers(lon, lat, margin) {
				return &s.shifts[i]
			}
		}
	}
	return s.nearestShift(lon, lat)
}

func (t *area) covers(lon, lat, margin float64) bool {
	if lat < t.south-margin || lat > t.north+margin {
		return false
	}
	width := t.east - t.west
	if width < 0 {
		width += 360
	}
	return math.Mod(lon-t.west+margin+720, 360) <= width+2*margin
}

// rotation returns the angles in radians, and the scale.
func (t *shift) rotation() (rx, ry, rz, scale float64) {
	const second = math.Pi / 180 / 3600
	return t.rx * second, t.ry * second, t.rz * second, 1 + t.s*1e-6
}

func (t *shift) apply(x, y, z float64) (float64, float64, float64) {
	rx, ry, rz, scale := t.rotation()
	return t.tx + scale*(x-rz*y+ry*z), t.ty + scale*(rz*x+y-rx*z), t.tz + scale*(-ry*x+rx*y+z)
}

// undo is the inverse of apply. Like PROJ, it uses the transposed matrix.
func (t *shift) undo(x, y, z float64) (float64, float64, float64) {
	rx, ry, rz, scale := t.rotation()
	x = (x - t.tx) / scale
	y = (y - t.ty) / scale
	z = (z - t.tz) / scale
	return x + rz*y - ry*z, -rz*x + y + rx*z, ry*x - rx*y + z
}

func (t *shift) isNull() bool {
	return t.tx == 0 && t.ty == 0 && t.tz == 0 && t.rx == 0 && t.ry == 0 && t.rz == 0 && t.s == 0
}

// everywhere returns a shift that is valid for the whole earth.
func everywhere(parameters [7]float64) shift {
	p := parameters
	return shift{area{-90, 90, -180, 180}, p[0], p[1], p[2], p[3], p[4], p[5], p[6], 0}
}

// IsGeographic reports whether the coordinates are longitudes and latitudes.
func (s *System) IsGeographic() bool { return s.project == nil }

// Pole returns the latitude of the pole on which a projection is centred, in degrees, or 0 if it is no polar projection.
func (s *System) Pole() float64 {
	switch m := s.project.(type) {
	case *polarStereographic:
		return 90 * m.pole
	case *equalAreaAzimuthal:
		if _, lat := m.inverse(m.east, m.north); math.Abs(degrees(lat)) > 89.999 {
			return math.Copysign(90, lat)
		}
	}
	return 0
}
