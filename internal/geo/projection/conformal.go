package projection

import "slices"

import "math"

// transverseMercator uses Krüger's series to the sixth order (Karney, Transverse Mercator with an accuracy of a few
// nanometers, 2011, equations 35 and 36).
type transverseMercator struct {
	ellipsoid   ellipsoid
	lon0        float64
	radius      float64 // of the rectifying sphere, times the scale
	east, north float64
	alpha, beta [6]float64
}

func newTransverseMercator(l ellipsoid, d definition) *transverseMercator {
	n := l.third()
	series := func(first int, c ...float64) float64 { // c[0] n^first + c[1] n^(first+1) + …
		sum := 0.0
		for _, v := range slices.Backward(c) {
			sum = sum*n + v
		}
		return sum * math.Pow(n, float64(first))
	}
	m := &transverseMercator{
		ellipsoid: l, lon0: d.lon0, east: d.east,
		radius: d.scale * l.a / (1 + n) * (1 + n*n/4 + n*n*n*n/64 + n*n*n*n*n*n/256),
		alpha: [6]float64{
			series(1, 1./2, -2./3, 5./16, 41./180, -127./288, 7891./37800),
			series(2, 13./48, -3./5, 557./1440, 281./630, -1983433./1935360),
			series(3, 61./240, -103./140, 15061./26880, 167603./181440),
			series(4, 49561./161280, -179./168, 6601661./7257600),
			series(5, 34729./80640, -3418889./1995840),
			series(6, 212378941./319334400),
		},
		beta: [6]float64{
			series(1, 1./2, -2./3, 37./96, -1./360, -81./512, 96199./604800),
			series(2, 1./48, 1./15, -437./1440, 46./105, -1118711./3870720),
			series(3, 17./480, -37./840, -209./4480, 5569./90720),
			series(4, 4397./161280, -11./504, -830251./7257600),
			series(5, 4583./161280, -108847./3991680),
			series(6, 20648693./638668800),
		},
	}
	_, origin := m.forward(d.lon0, d.lat0)
	m.north = d.north - origin
	return m
}

// farthest is the largest distance from the central meridian, in units of the radius, at which the series are accurate.
// PROJ has the same limit.
const farthest = 2.623395162778

func (m *transverseMercator) forward(lon, lat float64) (east, north float64) {
	tau := math.Sinh(m.ellipsoid.isometric(lat)) // tangent of the conformal latitude
	sin, cos := math.Sincos(lon - m.lon0)
	xi := math.Atan2(tau, cos)
	eta := math.Asinh(sin / math.Hypot(tau, cos))
	x := eta
	y := xi
	for i, a := range m.alpha {
		k := float64(2 * (i + 1))
		x += a * math.Cos(k*xi) * math.Sinh(k*eta)
		y += a * math.Sin(k*xi) * math.Cosh(k*eta)
	}
	if math.Abs(x) > farthest {
		return math.NaN(), math.NaN()
	}
	return m.east + m.radius*x, m.north + m.radius*y
}

func (m *transverseMercator) inverse(east, north float64) (lon, lat float64) {
	eta := (east - m.east) / m.radius
	xi := (north - m.north) / m.radius
	if math.Abs(eta) > farthest {
		return math.NaN(), math.NaN()
	}
	x := eta
	y := xi
	for i, b := range m.beta {
		k := float64(2 * (i + 1))
		x -= b * math.Cos(k*xi) * math.Sinh(k*eta)
		y -= b * math.Sin(k*xi) * math.Cosh(k*eta)
	}
	sin, cos := math.Sincos(y)
	tau := sin / math.Hypot(math.Sinh(x), cos)
	return m.lon0 + math.Atan2(math.Sinh(x), cos), m.ellipsoid.latitude(math.Asinh(tau))
}

// conformalConic is Lambert's conformal conic projection (EPSG Guidance Note 7-2, 3.1.1).
type conformalConic struct {
	ellipsoid   ellipsoid
	lon0        float64
	cone        float64
	factor      float64
	origin      float64 // radius of the latitude of origin
	rotation    float64 // angle by which the Belgian variant turns the meridians
	east, north float64
}

func newConformalConic(l ellipsoid, d definition) *conformalConic {
	m := &conformalConic{ellipsoid: l, lon0: d.lon0, east: d.east, north: d.north}
	at := func(lat float64) (float64, float64) { return l.parallel(lat), l.isometric(lat) }
	m1, psi1 := at(d.lat1)
	m.cone = math.Sin(d.lat1)
	if d.lat1 != d.lat2 {
		m2, psi2 := at(d.lat2)
		m.cone = math.Log(m1/m2) / (psi2 - psi1)
	}
	m.factor = l.a * d.scale * m1 * math.Exp(m.cone*psi1) / m.cone
	if math.Abs(d.lat0) < math.Pi/2 {
		m.origin = m.factor * math.Exp(-m.cone*l.isometric(d.lat0))
	}
	return m
}

func (m *conformalConic) forward(lon, lat float64) (east, north float64) {
	r := m.factor * math.Exp(-m.cone*m.ellipsoid.isometric(lat))
	sin, cos := math.Sincos(m.cone*around(lon-m.lon0) - m.rotation)
	return m.east + r*sin, m.north + m.origin - r*cos
}

func (m *conformalConic) inverse(east, north float64) (lon, lat float64) {
	x := east - m.east
	y := m.origin - (north - m.north)
	r := math.Hypot(x, y)
	if m.cone < 0 {
		x = -x
		y = -y
		r = -r
	}
	return m.lon0 + (math.Atan2(x, y)+m.rotation)/m.cone, m.ellipsoid.latitude(-math.Log(r/m.factor) / m.cone)
}

// around returns an angle between -π and π that means the same difference of longitudes.
func around(lon float64) float64 { return math.Remainder(lon, 2*math.Pi) }

// mercator is the normal Mercator projection on an ellipsoid.
type mercator struct {
	ellipsoid   ellipsoid
	lon0        float64
	radius      float64
	east, north float64
}

func newMercator(l ellipsoid, d definition) *mercator {
	return &mercator{ellipsoid: l, lon0: d.lon0, radius: l.a * d.scale * l.parallel(d.lat1), east: d.east, north: d.north}
}

func (m *mercator) forward(lon, lat float64) (east, north float64) {
	return m.east + m.radius*around(lon-m.lon0), m.north + m.radius*m.ellipsoid.isometric(lat)
}

func (m *mercator) inverse(east, north float64) (lon, lat float64) {
	return m.lon0 + (east-m.east)/m.radius, m.ellipsoid.latitude((north - m.north) / m.radius)
}

// webMercator is the Mercator projection of web maps. It uses the coordinates of the ellipsoid as if they were on a
// sphere.
type webMercator struct{}

func (webMercator) forward(lon, lat float64) (east, north float64) {
	return toMercator(degrees(lon), degrees(lat))
}

func (webMercator) inverse(east, north float64) (lon, lat float64) {
	lon, lat = fromMercator(east, north)
	return radians(lon), radians(lat)
}

// stereographic is the oblique stereographic projection. It first converts the ellipsoid to a conformal sphere (EPSG
// Guidance Note 7-2, 3.3.1).
type stereographic struct {
	ellipsoid   ellipsoid
	lon0, lat0  float64 // lat0 on the sphere
	n, shift    float64 // isometric latitude of the sphere: n times that of the ellipsoid, plus shift
	radius      float64
	east, north float64
}

func newStereographic(l ellipsoid, d definition) *stereographic {
	s := math.Sin(d.lat0)
	cos4 := math.Pow(math.Cos(d.lat0), 4)
	m := &stereographic{ellipsoid: l, lon0: d.lon0, east: d.east, north: d.north, n: math.Sqrt(1 + l.e2*cos4/(1-l.e2))}
	m.radius = 2 * d.scale * l.a * math.Sqrt(1-l.e2) / (1 - l.e2*s*s)
	m.lat0 = math.Asin(s / m.n)
	m.shift = math.Atanh(s/m.n) - m.n*l.isometric(d.lat0)
	return m
}

func (m *stereographic) forward(lon, lat float64) (east, north float64) {
	chi := math.Asin(math.Tanh(m.n*m.ellipsoid.isometric(lat) + m.shift))
	sinLon, cosLon := math.Sincos(m.n * around(lon-m.lon0))
	sin, cos := math.Sincos(chi)
	sin0, cos0 := math.Sincos(m.lat0)
	b := 1 + sin*sin0 + cos*cos0*cosLon
	return m.east + m.radius*cos*sinLon/b, m.north + m.radius*(sin*cos0-cos*sin0*cosLon)/b
}

func (m *stereographic) inverse(east, north float64) (lon, lat float64) {
	x := (east - m.east) / m.radius
	y := (north - m.north) / m.radius
	rho := math.Hypot(x, y)
	if rho == 0 {
		return m.lon0, m.ellipsoid.latitude((math.Atanh(math.Sin(m.lat0)) - m.shift) / m.n)
	}
	sin, cos := math.Sincos(2 * math.Atan(rho))
	sin0, cos0 := math.Sincos(m.lat0)
	s := cos*sin0 + y*sin*cos0/rho
	return m.lon0 + math.Atan2(x*sin, rho*cos0*cos-y*sin0*sin)/m.n, m.ellipsoid.latitude((math.Atanh(s) - m.shift) / m.n)
}

// polarStereographic is the stereographic projection around a pole.
type polarStereographic struct {
	ellipsoid   ellipsoid
	lon0        float64
	pole        float64 // 1 for the northern one, -1 for the southern one
	radius      float64
	east, north float64
}

func newPolarStereographic(l ellipsoid, d definition) *polarStereographic {
	m := &polarStereographic{ellipsoid: l, lon0: d.lon0, pole: math.Copysign(1, d.lat0), east: d.east, north: d.north}
	e := l.e()
	if lat := math.Abs(d.lat0); lat < math.Pi/2-1e-9 { // lat0 is the latitude at which the scale is true
		m.radius = l.a * d.scale * l.parallel(lat) * math.Exp(l.isometric(lat))
	} else {
		m.radius = 2 * l.a * d.scale / math.Sqrt(math.Pow(1+e, 1+e)*math.Pow(1-e, 1-e))
	}
	return m
}

func (m *polarStereographic) forward(lon, lat float64) (east, north float64) {
	r := m.radius * math.Exp(-m.ellipsoid.isometric(m.pole*lat))
	sin, cos := math.Sincos(lon - m.lon0)
	return m.east + r*sin, m.north - m.pole*r*cos
}

func (m *polarStereographic) inverse(east, north float64) (lon, lat float64) {
	x := east - m.east
	y := north - m.north
	return m.lon0 + math.Atan2(x, -m.pole*y), m.pole * m.ellipsoid.latitude(-math.Log(math.Hypot(x, y)/m.radius))
}
