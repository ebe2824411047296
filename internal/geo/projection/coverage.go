package projection

import (
	"math"
	"slices"
)

const (
	// borderMargin is how far beyond its area a shift is used where there is no other, in degrees.
	borderMargin = 1.5
	// largestShift bounds how far a change of datum moves a position, in degrees.
	largestShift = 0.1
)

// shiftToWGS84 applies the most accurate shift whose area contains the result. EPSG states areas in WGS 84, and a position
// near an edge may be on its other side before the shift.
func (s *System) shiftToWGS84(lon, lat float64) (float64, float64) {
	if math.Abs(lat) > math.Pi/2+1e-9 {
		return math.NaN(), math.NaN()
	}
	x, y, z := s.ellipsoid.geocentric(lon, lat)
	for _, margin := range []float64{s.rules.tolerance(), borderMargin} {
		for i := range s.shifts {
			candidate := &s.shifts[i]
			if !candidate.covers(degrees(lon), degrees(lat), margin+largestShift) {
				continue
			}
			east, north := wgs84().geodetic(candidate.apply(x, y, z))
			if candidate.covers(degrees(east), degrees(north), margin) {
				return east, north
			}
		}
	}
	if nearest := s.nearestShift(degrees(lon), degrees(lat)); nearest != nil {
		return wgs84().geodetic(nearest.apply(x, y, z))
	}
	return math.NaN(), math.NaN()
}

// nearestShift returns the datum shift whose area of use is roughly the nearest to (lon, lat), which are in degrees. It
// returns nil unless s uses Rules.Extrapolating.
func (s *System) nearestShift(lon, lat float64) *shift {
	for margin := 2 * borderMargin; s.rules.extrapolates && margin < 2*360; margin *= 2 {
		for i := range s.shifts {
			if s.shifts[i].covers(lon, lat, margin) {
				return &s.shifts[i]
			}
		}
	}
	return nil
}

// Datum returns the name of the datum in the registry, or "".
func (s *System) Datum() string {
	if s.datum == nil {
		return ""
	}
	return s.datum.name
}

// Accuracy returns the accuracy in metres that EPSG states for the change of datum at a position in WGS 84; it is 0 if
// none is stated or needed. covered is false if the position is outside the areas of all transformations.
func (s *System) Accuracy(lon, lat float64) (metres float64, covered bool) {
	for i := range s.shifts {
		if s.shifts[i].covers(lon, lat, s.rules.tolerance()) {
			return s.shifts[i].accuracy, true
		}
	}
	return 0, len(s.shifts) == 0
}

// Place says where a position is in relation to the datum of its system.
type Place int

// The places of a position.
const (
	OffEarth     Place = iota // it has no longitude and latitude
	OutsideDatum              // it is on the earth, but far from where the datum is in use
	WithinDatum
)

// PlaceOf tells whether a position that cannot be converted is wrong, or only lacks a transformation.
func (s *System) PlaceOf(x, y float64) Place {
	lon, lat := s.unproject(x, y)
	lon = degrees(lon)
	lat = degrees(lat)
	onEarth := math.Abs(lat) <= 90 && math.Abs(lon) <= 360
	switch {
	case !onEarth || s.datum == nil:
		return OffEarth
	case slices.ContainsFunc(s.datum.areas, func(a area) bool { return a.covers(lon, lat, borderMargin) }):
		return WithinDatum
	}
	return OutsideDatum
}
