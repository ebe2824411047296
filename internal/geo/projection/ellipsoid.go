package projection

import "math"

// ellipsoid is the shape of the earth that a datum uses.
type ellipsoid struct {
	a  float64 // semi-major axis in metres
	e2 float64 // square of the eccentricity
}

// newEllipsoid returns an ellipsoid. An inverse flattening of 0 means a sphere.
func newEllipsoid(a, inverse float64) ellipsoid {
	if inverse == 0 {
		return ellipsoid{a: a}
	}
	f := 1 / inverse
	return ellipsoid{a: a, e2: f * (2 - f)}
}

func (l ellipsoid) e() float64 { return math.Sqrt(l.e2) }

// third returns the third flattening, (a-b)/(a+b).
func (l ellipsoid) third() float64 {
	b := math.Sqrt(1 - l.e2)
	return (1 - b) / (1 + b)
}

// isometric returns the isometric latitude for a geodetic one. Conformal projections use it.
func (l ellipsoid) isometric(lat float64) float64 {
	e := l.e()
	s := math.Sin(lat)
	return math.Atanh(s) - e*math.Atanh(e*s)
}

// latitude returns the geodetic latitude for an isometric one.
func (l ellipsoid) latitude(isometric float64) float64 {
	e := l.e()
	s := math.Tanh(isometric)
	for range 12 {
		next := math.Tanh(isometric + e*math.Atanh(e*s))
		if math.Abs(next-s) < 1e-16 {
			s = next
			break
		}
		s = next
	}
	return math.Asin(s)
}

// parallel returns the radius of a circle of latitude in units of the semi-major axis.
func (l ellipsoid) parallel(lat float64) float64 {
	s := math.Sin(lat)
	return math.Cos(lat) / math.Sqrt(1-l.e2*s*s)
}

// authalic returns the value q, on which equal-area projections are based, for a latitude (Snyder,
// equation 3-12).
func (l ellipsoid) authalic(lat float64) float64 {
	s := math.Sin(lat)
	e := l.e()
	if e == 0 {
		return 2 * s
	}
	return (1 - l.e2) * (s/(1-l.e2*s*s) + math.Atanh(e*s)/e)
}

// fromAuthalic is the inverse of authalic.
func (l ellipsoid) fromAuthalic(q float64) float64 {
	pole := l.authalic(math.Pi / 2)
	if math.Abs(q) >= pole {
		return math.Copysign(math.Pi/2, q)
	}
	lat := math.Asin(q / pole)
	for range 20 { // Newton's method
		s := math.Sin(lat)
		w := 1 - l.e2*s*s
		step := (q - l.authalic(lat)) * w * w / (2 * (1 - l.e2) * math.Cos(lat))
		lat += step
		if math.Abs(step) < 1e-15 {
			break
		}
	}
	return lat
}

// geocentric converts longitude and latitude in radians to metres from the earth's centre.
func (l ellipsoid) geocentric(lon, lat float64) (x, y, z float64) {
	s := math.Sin(lat)
	n := l.a / math.Sqrt(1-l.e2*s*s)
	return n * math.Cos(lat) * math.Cos(lon), n * math.Cos(lat) * math.Sin(lon), n * (1 - l.e2) * s
}

// geodetic is the inverse of geocentric. It drops the height that results from a change of datum.
func (l ellipsoid) geodetic(x, y, z float64) (lon, lat float64) {
	p := math.Hypot(x, y)
	lat = math.Atan2(z, p*(1-l.e2))
	for range 10 {
		s := math.Sin(lat)
		n := l.a / math.Sqrt(1-l.e2*s*s)
		next := math.Atan2(z+l.e2*n*s, p)
		if math.Abs(next-lat) < 1e-15 {
			break
		}
		lat = next
	}
	return math.Atan2(y, x), lat
}
