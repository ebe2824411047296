package postgis

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// passLimit is how long reading all geometries of a table for its extent may take.
const passLimit = 5 * time.Second

// pacificLimit is how long narrowing a known extent may take.
const pacificLimit = 2 * time.Second

// indexHoldsAll is true if the index that _postgis_index_extent reads contains every geometry that the layer shows. That
// function takes the first GiST index with an attribute that has the column's name (gserialized_estimate.c,
// table_get_spatial_index), even if the index is partial or for another expression, and ignores tables that inherit from
// this one. With row-level security the result is false, because the index would reveal hidden rows.
const indexHoldsAll = `
SELECT coalesce(bool_and(x.indisvalid AND x.indpred IS NULL AND x.indkey[a.attnum - 1] = g.attnum AND t.typname = 'box2df'), false)
FROM pg_catalog.pg_class c
JOIN pg_catalog.pg_attribute g ON g.attrelid = c.oid AND g.attname = $2::text
JOIN pg_catalog.pg_index x ON x.indrelid = c.oid
JOIN pg_catalog.pg_class i ON i.oid = x.indexrelid
JOIN pg_catalog.pg_am m ON m.oid = i.relam AND m.amname = 'gist'
JOIN pg_catalog.pg_attribute a ON a.attrelid = i.oid AND a.attname = g.attname
JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
WHERE c.oid = $1::text::pg_catalog.regclass AND c.relkind IN ('r', 'm') AND NOT c.relhassubclass AND NOT c.relrowsecurity`

// Extent reads the box of the spatial index's root. If a table or view has no such index, it reads all geometries, as
// long as that takes only a few seconds.
func (s *source) Extent(ctx context.Context, layer *model.Layer) (*geo.BBox, error) {
	var extent *geo.BBox
	err := s.withConnection(ctx, layer, func(conn *session, t *table) error {
		p, err := t.mappingFor(layer)
		if err != nil {
			return err
		}
		if err := s.tables.systemsOf(ctx, conn, p); err != nil {
			return s.classify(ctx, err)
		}
		box, err := p.indexExtent(ctx, conn)
		if err != nil {
			return s.classify(ctx, err)
		}
		if box != nil {
			extent = p.boxInDegrees(ctx, conn, *box)
		}
		if extent == nil {
			box, err = p.passExtent(ctx, conn)
			if err != nil {
				return s.classify(ctx, err)
			}
			if box == nil {
				return nil
			}
			extent = projection.Extent(*box, nil)
		}
		if extent != nil && isWide(extent) {
			extent = cmp.Or(p.pacificExtent(ctx, conn), extent)
		}
		return nil
	})
	return extent, err
}

// indexExtent returns nil if no suitable index exists.
func (p *mapping) indexExtent(ctx context.Context, q rowQuerier) (*geo.BBox, error) {
	var holdsAll bool
	if err := q.QueryRow(ctx, indexHoldsAll, p.table.quoted, p.geometry.name).Scan(&holdsAll); err != nil || !holdsAll {
		return nil, err
	}
	box, err := p.box(ctx, q, p.function("_postgis_index_extent")+"($1::text::pg_catalog.regclass, $2::text)", "", p.table.quoted, p.geometry.name)
	if isRefused(err) {
		return nil, nil // PostGIS before 2.5 has no such function
	}
	return box, err
}

// passExtent returns the box in degrees around all geometries. It returns nil if there are none, if some cannot be
// converted, or if it takes too long.
func (p *mapping) passExtent(ctx context.Context, q rowQuerier) (*geo.BBox, error) {
	bounded, cancel := context.WithTimeout(ctx, passLimit)
	defer cancel()
	box, err := p.box(bounded, q, p.function("ST_Extent")+"("+p.measured()+")", " FROM "+p.table.quoted+" AS t")
	if isRefused(err) || (ctx.Err() == nil && bounded.Err() != nil) {
		return nil, nil
	}
	if box != nil {
		box.SRID = geo.WGS84
	}
	return box, err
}

// measured returns SQL for a row's geometry in degrees, for finding an extent.
func (p *mapping) measured() string {
	switch {
	case p.goesOn():
		return p.inDegreesWhole()
	case p.srid != geo.WGS84:
		return p.function("ST_Transform") + "(" + p.searched() + ", " + strconv.Itoa(geo.WGS84) + ")"
	}
	return p.searched()
}

func isWide(box *geo.BBox) bool { return box.MaxX-box.MinX > 180 }

// pacificExtent returns the extent of a table that lies on both sides of the antimeridian, by the rule of package
// envelope. It returns nil for a worldwide table, and if the search fails or takes too long: the usual box is right too.
func (p *mapping) pacificExtent(ctx context.Context, q rowQuerier) *geo.BBox {
	ctx, cancel := context.WithTimeout(ctx, pacificLimit)
	defer cancel()
	part := "d.geom"
	turns := "pg_catalog.floor(" + p.function("ST_XMin") + "(" + part + ") / 360)"
	shifted := p.function("ST_Translate") + "(" + p.function("ST_Envelope") + "(" + part + "), -360 * " + turns + ", 0)"
	var box *geo.BBox
	for _, limit := range []string{"1000", "ALL"} { // the first rows of most worldwide tables spare the scan
		from := " FROM (SELECT " + p.measured() + " FROM " + p.table.quoted + " AS t LIMIT " + limit + ") r(g), " +
			p.function("ST_Dump") + "(r.g) d"
		var err error
		box, err = p.box(ctx, q, p.function("ST_Extent")+"("+shifted+")", from)
		if err != nil || (box != nil && isWide(box)) {
			return nil
		}
	}
	if box == nil {
		return nil
	}
	box.SRID = geo.WGS84
	return projection.Extent(*box, nil)
}

// box reads the corners of the box that an SQL expression returns. It returns nil for null and for a box that is not
// finite.
func (p *mapping) box(ctx context.Context, q rowQuerier, expression, from string, args ...any) (*geo.BBox, error) {
	corner := func(name string) string { return p.function(name) + "(e)" }
	var corners [4]*float64
	err := q.QueryRow(ctx, "SELECT "+corner("ST_XMin")+", "+corner("ST_YMin")+", "+corner("ST_XMax")+", "+corner("ST_YMax")+
		" FROM (SELECT "+expression+from+") s(e)", args...).Scan(&corners[0], &corners[1], &corners[2], &corners[3])
	if err != nil {
		return nil, err
	}
	for _, c := range corners {
		if c == nil || math.IsNaN(*c-*c) {
			return nil, nil
		}
	}
	return &geo.BBox{MinX: *corners[0], MinY: *corners[1], MaxX: *corners[2], MaxY: *corners[3], SRID: p.srid}, nil
}

// inDegrees lets the database convert points from the table's reference system, which only the database may know. It may
// change their order.
func (p *mapping) inDegrees(ctx context.Context, q rowQuerier, points []orb.Point) bool {
	xs := make([]float64, len(points))
	ys := make([]float64, len(points))
	for i, point := range points {
		xs[i] = point[0]
		ys[i] = point[1]
	}
	rows, err := q.Query(ctx, "SELECT "+p.function("ST_X")+"(g), "+p.function("ST_Y")+"(g) FROM (SELECT "+p.function("ST_Transform")+"("+
		p.function("ST_SetSRID")+"("+p.function("ST_MakePoint")+"(x, y), "+strconv.Itoa(p.srid)+"), "+strconv.Itoa(geo.WGS84)+
		") FROM unnest($1::float8[], $2::float8[]) u(x, y)) s(g)", xs, ys)
	if err != nil {
		return false
	}
	converted, _ := pgx.CollectRows(rows, func(row pgx.CollectableRow) (point orb.Point, err error) {
		return point, row.Scan(&point[0], &point[1])
	})
	return copy(points, converted) == len(points) // after an error there are none
}

// isRefused reports whether the server refused a statement but kept the connection.
func isRefused(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && !isAboutSession(refusal)
}
