package postgis

import (
	"context"
	"math"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// A load in the wrong CRS can break millions of rows, which are too many to find one by one. Most lie outside the domain
// of the CRS: the box around all positions that the database can convert.

const (
	// farAway is beyond every position on the earth, in metres or feet.
	farAway = 1 << 34
	// zoneStep is less than the width of a transverse Mercator projection's domain, whose eastings can begin with a zone
	// number of up to 64.
	zoneStep = 16_000_000
	// refinements is how often the distance to an edge is halved. The few rows in the remaining gap are found by their ids.
	refinements = 10
)

// findDomain returns the domain of a layer's CRS. Sides that it does not find are farAway.
func (s *source) findDomain(ctx context.Context, conn *session, p *mapping) (geo.BBox, error) {
	box := geo.BBox{MinX: -farAway, MinY: -farAway, MaxX: farAway, MaxY: farAway}
	if geo.IsInDegrees(p.srid) {
		const maxLongitude = 180 + 360*geo.MaxWraps
		return geo.BBox{MinX: -maxLongitude, MinY: -90, MaxX: maxLongitude, MaxY: 90}, nil
	}
	d := domainSearch{source: s, conn: conn, mapping: p}
	x := 0.0
	y := 0.0
	for !d.converts(ctx, x, y) {
		x += zoneStep
		if x > 4*zoneStep {
			return box, d.err
		}
	}
	// The second and third lines pass through the centre, where a round domain is widest.
	x += (d.reach(ctx, x, y, 1, 0) - d.reach(ctx, x, y, -1, 0)) / 2
	box.MinY = y - d.reach(ctx, x, y, 0, -1)
	box.MaxY = y + d.reach(ctx, x, y, 0, 1)
	y = (box.MinY + box.MaxY) / 2
	box.MinX = x - d.reach(ctx, x, y, -1, 0)
	box.MaxX = x + d.reach(ctx, x, y, 1, 0)
	return box, d.err
}

// domainSearch asks the database about single positions. After an error it asks no more.
type domainSearch struct {
	source  *source
	conn    *session
	mapping *mapping
	err     error
}

func (d *domainSearch) converts(ctx context.Context, x, y float64) bool {
	if d.err != nil {
		return false
	}
	st := newStatement()
	st.add("SELECT count(", d.mapping.function("ST_Transform"), "(")
	st.bindBox(d.mapping, geo.BBox{MinX: x, MinY: y, MaxX: x, MaxY: y}, d.mapping.srid)
	st.add(", ", strconv.Itoa(geo.WGS84), "))")
	st.results = d.mapping.formats[:1]
	_, err := d.source.count(ctx, d.conn, st)
	if !isUnconvertible(err) {
		d.err = err
	}
	return err == nil
}

// reach returns the distance from a position, in one direction, beyond which nothing can be converted. It searches from
// the outside, because a domain can have holes.
func (d *domainSearch) reach(ctx context.Context, x, y, east, north float64) float64 {
	converts := func(distance float64) bool { return d.converts(ctx, x+east*distance, y+north*distance) }
	inside := float64(farAway)
	for !converts(inside) {
		inside /= 2
		if inside < 1 {
			return farAway
		}
	}
	outside := math.Min(2*inside, farAway)
	for i := 0; i < refinements && inside < outside; i++ {
		middle := (inside + outside) / 2
		if converts(middle) {
			inside = middle
		} else {
			outside = middle
		}
	}
	return outside
}

// outside returns the SQL condition that a row's geometry leaves a domain, or has a coordinate that is not a number.
func (p *mapping) outside(domain geo.BBox) string {
	shape := p.shape()
	between := func(low, high string, from, to float64) string {
		number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
		return p.function(low) + "(" + shape + ") >= " + number(from) + " AND " + p.function(high) + "(" + shape + ") <= " + number(to)
	}
	condition := "(" + between("ST_XMin", "ST_XMax", domain.MinX, domain.MaxX) + " AND " +
		between("ST_YMin", "ST_YMax", domain.MinY, domain.MaxY) + ") IS FALSE"
	if p.isMixed() {
		condition += " AND " + p.function("ST_SRID") + "(" + shape + ") IS NOT DISTINCT FROM " + strconv.Itoa(p.srid)
	}
	return "(" + condition + ")"
}
