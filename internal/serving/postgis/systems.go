package postgis

import (
	"context"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// systems says what the rows of a geometry column have that its type does not show. It is valid until the given time.
type systems struct {
	// wraps is how many world widths geometries can be away from the map.
	wraps int
	// unset says that the first rows have none. Then rows without one are in the layer's system. Otherwise they are somewhere
	// unknown, and have no geometry.
	unset bool
	// mixed says that some rows are not in the layer's system. Each is then converted from its own, and an index on the column
	// cannot be used.
	mixed bool
	until time.Time
}

func (p *mapping) isUntyped() bool { return p.geometry.hasType("geometry") && p.geometry.srid == 0 }

func (p *mapping) isMixed() bool {
	found := p.systems.Load()
	return found != nil && found.mixed
}

func (p *mapping) isUnset() bool {
	found := p.systems.Load()
	return found != nil && found.unset
}

// withSystem returns SQL for a row's geometry in which the layer's system replaces a missing one.
func (p *mapping) withSystem() string {
	shape := p.quoted(p.geometry)
	set := p.function("ST_SetSRID") + "(" + shape + ", " + strconv.Itoa(p.srid) + ")"
	if !p.isMixed() {
		return set
	}
	return "(CASE " + p.function("ST_SRID") + "(" + shape + ") WHEN 0 THEN " + set + " ELSE " + shape + " END)"
}

// systemsOf finds out which systems the rows of a layer have, and how far they are from the map. It looks again if that is unknown
// or old.
func (ts *tables) systemsOf(ctx context.Context, q rowQuerier, p *mapping) error {
	key := p.factKey + " " + strconv.Itoa(p.srid)
	begun := time.Now()
	ts.mu.Lock()
	known, found := ts.systems[key]
	recent := found && begun.Before(known.until)
	if found && !recent { // only one request looks; the others use the old result meanwhile
		ts.systems[key] = systems{known.wraps, known.unset, known.mixed, begun.Add(ts.refresh)}
	}
	ts.mu.Unlock()
	if !recent {
		var err error
		known, err = p.lookForSystems(ctx, q)
		if err != nil {
			return err
		}
		known.until = time.Now().Add(max(ts.refresh, factShare*time.Since(begun)))
		ts.mu.Lock()
		ts.systems[key] = known
		ts.mu.Unlock()
	}
	p.systems.Store(&known)
	p.wraps.Store(int32(known.wraps))
	return nil
}

func (p *mapping) lookForSystems(ctx context.Context, q rowQuerier) (systems, error) {
	var s systems
	var err error
	s.wraps, err = p.detectWraps(ctx, q)
	if err != nil || !p.isUntyped() {
		return s, err
	}
	srid := p.function("ST_SRID") + "(" + p.quoted(p.geometry) + ")"
	from := " FROM " + p.table.quoted + " AS t WHERE "
	first := "SELECT coalesce(max(srid) = 0, false) FROM (SELECT " + srid + " AS srid" + from + p.quoted(p.geometry) + " IS NOT NULL LIMIT " + strconv.Itoa(sampleRows) + ") s"
	if err := ask(ctx, q, first, &s.unset); err != nil {
		return s, err
	}
	usual := strconv.Itoa(p.srid)
	if s.unset {
		usual += ", 0"
	}
	return s, ask(ctx, q, "SELECT EXISTS (SELECT"+from+srid+" NOT IN ("+usual+"))", &s.mixed)
}

// detectWraps finds out how many world widths the table's geometries can be away from the map.
func (p *mapping) detectWraps(ctx context.Context, q rowQuerier) (int, error) {
	worldWidth := geo.WorldWidth(p.srid)
	switch {
	case p.geometry.hasType("geography"):
		return 1, nil // see shape
	case worldWidth == 0 && p.geometry.geometry == "Point":
		return 0, nil
	}
	box, err := p.indexExtent(ctx, q)
	switch {
	case err != nil:
		return 0, err
	case worldWidth == 0:
		return btoi(p.goesBeyond(box)), nil
	case box == nil:
		return geo.MaxWraps, nil
	case p.srid != geo.WGS84 && geo.IsInDegrees(p.srid) && max(-box.MinX, box.MaxX) > 180-datumShift:
		return max(1, box.Wraps()), nil
	}
	return box.Wraps(), nil
}

// goesBeyond reports whether a box in a projected system can hold something across the antimeridian. The box is nil if it is not
// known.
func (p *mapping) goesBeyond(box *geo.BBox) bool {
	toDegrees, known := projection.Between(p.srid, geo.WGS84)
	if box == nil || !known || p.pole != 0 {
		return true
	}
	image, converted := projection.Image(*box, toDegrees)
	return !converted || image.IsBeyond()
}

// ask reads the answer to a question about a table. If the database refuses it, or needs too long, the answer is no.
func ask(ctx context.Context, q rowQuerier, statement string, answer *bool) error {
	bounded, cancel := context.WithTimeout(ctx, wideLimit)
	defer cancel()
	err := q.QueryRow(bounded, statement).Scan(answer)
	if isRefused(err) || (ctx.Err() == nil && bounded.Err() != nil) {
		return nil
	}
	return err
}
