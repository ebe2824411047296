package projection

import "math"

// swissMercator is the oblique Mercator projection of Switzerland and Hungary. It first converts the ellipsoid to a
// conformal sphere, and its cylinder touches the parallel of the centre (swisstopo, Formulas and constants for the
// calculation of the Swiss conformal cylindrical projection).
type swissMercator struct {
	ellipsoid   ellipsoid
	lon0, lat0  float64 // lat0 on the sphere
	n, shift    float64
	radius      float64
	east, north float64
}

func newSwissMercator(l ellipsoid, d definition) *swissMercator {
	sphere := newStereographic(l, d)
	return &swissMercator{ellipsoid: l, lon0: d.lon0, lat0: sphere.lat0, n: sphere.n, shift: sphere.shift,
		radius: sphere.radius / 2, east: d.east, north: d.north}
}

func (m *swissMercator) forward(lon, lat float64) (east, north float64) {
	sin, cos := math.Sincos(math.Asin(math.Tanh(m.n*m.ellipsoid.isometric(lat) + m.shift)))
	sin0, cos0 := math.Sincos(m.lat0)
	sinLon, cosLon := math.Sincos(m.n * around(lon-m.lon0))
	return m.east + m.radius*math.Atan2(cos*sinLon, sin0*sin+cos0*cos*cosLon),
		m.north + m.radius*math.Atanh(cos0*sin-sin0*cos*cosLon)
}

func (m *swissMercator) inverse(east, north float64) (lon, lat float64) {
	sinLon, cosLon := math.Sincos((east - m.east) / m.radius)
	sin := math.Tanh((north - m.north) / m.radius)
	cos := math.Sqrt(1 - sin*sin)
	sin0, cos0 := math.Sincos(m.lat0)
	return m.lon0 + math.Atan2(cos*sinLon, cos0*cos*cosLon-sin0*sin)/m.n,
		m.ellipsoid.latitude((math.Atanh(cos0*sin+sin0*cos*cosLon) - m.shift) / m.n)
}

// hotine is the rectified skew orthomorphic projection (EPSG Guidance Note 7-2, 3.2.4).
type hotine struct {
	ellipsoid   ellipsoid
	lon0        float64
	a, b, h     float64
	gamma       float64 // azimuth of the initial line at the aposphere's equator
	rotation    float64 // angle from the rectified grid to the skew one
	centre      float64 // position of the centre along the initial line; 0 if the grid begins at its equator
	east, north float64
}

func newHotine(l ellipsoid, d definition, atCentre bool) *hotine {
	sin, cos := math.Sincos(d.lat0)
	b := math.Sqrt(1 + l.e2*math.Pow(cos, 4)/(1-l.e2))
	w := math.Sqrt(1 - l.e2*sin*sin)
	m := &hotine{ellipsoid: l, b: b, a: l.a * b * d.scale * math.Sqrt(1-l.e2) / (w * w), rotation: d.angle, east: d.east, north: d.north}
	D := max(1, b*math.Sqrt(1-l.e2)/(cos*w))
	root := math.Copysign(math.Sqrt(D*D-1), d.lat0)
	f := D + root
	m.h = f * math.Exp(-b*l.isometric(d.lat0))
	m.gamma = math.Asin(math.Sin(d.azimuth) / D)
	m.lon0 = d.lon0 - math.Asin((f-1/f)/2*math.Tan(m.gamma))/b
	if atCentre {
		m.centre = m.a / b * math.Atan2(root, math.Cos(d.azimuth))
	}
	return m
}

func (m *hotine) forward(lon, lat float64) (east, north float64) {
	q := m.h * math.Exp(m.b*m.ellipsoid.isometric(lat))
	s := (q - 1/q) / 2
	t := (q + 1/q) / 2
	v, cosLon := math.Sincos(m.b * around(lon-m.lon0))
	sin, cos := math.Sincos(m.gamma)
	across := -m.a * math.Atanh((s*sin-v*cos)/t) / m.b
	along := m.a*math.Atan2(s*cos+v*sin, cosLon)/m.b - m.centre
	sin, cos = math.Sincos(m.rotation)
	return m.east + across*cos + along*sin, m.north + along*cos - across*sin
}

func (m *hotine) inverse(east, north float64) (lon, lat float64) {
	x := east - m.east
	y := north - m.north
	sin, cos := math.Sincos(m.rotation)
	across := x*cos - y*sin
	along := y*cos + x*sin + m.centre
	q := math.Exp(-m.b * across / m.a)
	s := (q - 1/q) / 2
	t := (q + 1/q) / 2
	v, cosAlong := math.Sincos(m.b * along / m.a)
	sin, cos = math.Sincos(m.gamma)
	isometric := (math.Atanh((v*cos+s*sin)/t) - math.Log(m.h)) / m.b
	return m.lon0 - math.Atan2(s*cos-v*sin, cosAlong)/m.b, m.ellipsoid.latitude(isometric)
}

// krovak is the oblique conformal conic projection of Czechia and Slovakia (EPSG Guidance Note 7-2, 3.1.3). Its axes
// point to the east and to the north.
type krovak struct {
	ellipsoid   ellipsoid
	lon0        float64
	axis        float64 // co-latitude of the cone's axis
	b, shift    float64 // isometric latitude of the sphere: b times that of the ellipsoid, plus shift
	cone        float64
	factor      float64
	east, north float64
}

func newKrovak(l ellipsoid, d definition) *krovak {
	sin, cos := math.Sincos(d.lat0)
	m := &krovak{ellipsoid: l, lon0: d.lon0, axis: d.azimuth, east: d.east, north: d.north}
	m.b = math.Sqrt(1 + l.e2*math.Pow(cos, 4)/(1-l.e2))
	m.shift = math.Atanh(sin/m.b) - m.b*l.isometric(d.lat0)
	m.cone = math.Sin(d.lat1)
	radius := l.a * math.Sqrt(1-l.e2) / (1 - l.e2*sin*sin)
	m.factor = d.scale * radius / math.Tan(d.lat1) * math.Exp(m.cone*math.Atanh(m.cone))
	return m
}

func (m *krovak) forward(lon, lat float64) (east, north float64) {
	sin, cos := math.Sincos(math.Asin(math.Tanh(m.b*m.ellipsoid.isometric(lat) + m.shift)))
	sinV, cosV := math.Sincos(-m.b * around(lon-m.lon0))
	sinA, cosA := math.Sincos(m.axis)
	t := cosA*sin + sinA*cos*cosV
	theta := m.cone * math.Atan2(cos*sinV, cosA*cos*cosV-sinA*sin)
	r := m.factor * math.Exp(-m.cone*math.Atanh(t))
	return m.east - r*math.Sin(theta), m.north - r*math.Cos(theta)
}

func (m *krovak) inverse(east, north float64) (lon, lat float64) {
	// southing and westing
	x := m.north - north
	y := m.east - east
	sinD, cosD := math.Sincos(math.Atan2(y, x) / m.cone)
	t := math.Tanh(-math.Log(math.Hypot(x, y)/m.factor) / m.cone)
	cosT := math.Sqrt(1 - t*t)
	sinA, cosA := math.Sincos(m.axis)
	u := cosA*t - sinA*cosT*cosD
	v := math.Atan2(cosT*sinD, sinA*t+cosA*cosT*cosD)
	return m.lon0 - v/m.b, m.ellipsoid.latitude((math.Atanh(u) - m.shift) / m.b)
}
