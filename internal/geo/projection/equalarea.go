package projection

import "math"

// equalAreaConic is Albers' equal-area conic projection (Snyder, Map
// projections, 1987, pages 101 and 102).
type equalAreaConic struct {
	ellipsoid       ellipsoid
	lon0            float64
	cone, c, origin float64
	east, north     float64
}

func newEqualAreaConic(l ellipsoid, d definition) *equalAreaConic {
	m := &equalAreaConic{ellipsoid: l, lon0: d.lon0, east: d.east, north: d.north}
	m1 := l.parallel(d.lat1)
	q1 := l.authalic(d.lat1)
	m.cone = math.Sin(d.lat1)
	if d.lat1 != d.lat2 {
		m2 := l.parallel(d.lat2)
		q2 := l.authalic(d.lat2)
		m.cone = (m1*m1 - m2*m2) / (q2 - q1)
	}
	m.c = m1*m1 + m.cone*q1
	m.origin = m.radius(d.lat0)
	return m
}

func (m *equalAreaConic) radius(lat float64) float64 {
	return m.ellipsoid.a * math.Sqrt(max(0, m.c-m.cone*m.ellipsoid.authalic(lat))) / m.cone
}

func (m *equalAreaConic) forward(lon, lat float64) (east, north float64) {
	r := m.radius(lat)
	sin, cos := math.Sincos(m.cone * around(lon-m.lon0))
	return m.east + r*sin, m.north + m.origin - r*cos
}

func (m *equalAreaConic) inverse(east, north float64) (lon, lat float64) {
	x := east - m.east
	y := m.origin - (north - m.north)
	if m.cone < 0 {
		x = -x
		y = -y
	}
	r := math.Hypot(x, y) * m.cone / m.ellipsoid.a
	return m.lon0 + math.Atan2(x, y)/m.cone, m.ellipsoid.fromAuthalic((m.c - r*r) / m.cone)
}

// equalAreaAzimuthal is Lambert's azimuthal equal-area projection (EPSG
// Guidance Note 7-2, 3.4.2).
type equalAreaAzimuthal struct {
	ellipsoid   ellipsoid
	lon0        float64
	beta0, pole float64 // authalic latitude of the centre, and its value at the pole
	radius, d   float64
	east, north float64
}

func newEqualAreaAzimuthal(l ellipsoid, d definition) *equalAreaAzimuthal {
	m := &equalAreaAzimuthal{ellipsoid: l, lon0: d.lon0, east: d.east, north: d.north, pole: l.authalic(math.Pi / 2), d: 1}
	m.radius = l.a * math.Sqrt(m.pole/2)
	m.beta0 = math.Asin(l.authalic(d.lat0) / m.pole)
	if math.Abs(d.lat0) < math.Pi/2-1e-9 {
		m.d = l.a * l.parallel(d.lat0) / (m.radius * math.Cos(m.beta0))
	}
	return m
}

func (m *equalAreaAzimuthal) forward(lon, lat float64) (east, north float64) {
	sin, cos := math.Sincos(math.Asin(m.ellipsoid.authalic(lat) / m.pole))
	sin0, cos0 := math.Sincos(m.beta0)
	sinLon, cosLon := math.Sincos(lon - m.lon0)
	b := m.radius * math.Sqrt(2/(1+sin0*sin+cos0*cos*cosLon))
	return m.east + b*m.d*cos*sinLon, m.north + b/m.d*(cos0*sin-sin0*cos*cosLon)
}

func (m *equalAreaAzimuthal) inverse(east, north float64) (lon, lat float64) {
	x := (east - m.east) / m.d
	y := (north - m.north) * m.d
	rho := math.Hypot(x, y)
	sin0, cos0 := math.Sincos(m.beta0)
	if rho == 0 {
		return m.lon0, m.ellipsoid.fromAuthalic(m.pole * sin0)
	}
	sin, cos := math.Sincos(2 * math.Asin(rho/(2*m.radius))) // NaN outside the projected earth
	return m.lon0 + math.Atan2(x*sin, rho*cos0*cos-y*sin0*sin), m.ellipsoid.fromAuthalic(m.pole * (cos*sin0 + y*sin*cos0/rho))
}
