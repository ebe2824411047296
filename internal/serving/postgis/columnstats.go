package postgis

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// columnStats are properties of a geometry column that help to plan a search in a box. They are valid until the given time.
type columnStats struct {
	nulls bool
	// compact says that a table of lines or polygons is small even with its long values, such as detailed geometries.
	compact bool
	// beyond says that there can be geometries beyond the antimeridian, and wraps how many world widths.
	beyond bool
	wraps  int
	// rows and extent are the database's estimates; rows is 0 if there is none.
	rows   float64
	extent geo.BBox
	until  time.Time
}

// factShare limits the cost of reading facts: they are used for this many times as long as reading them took.
const factShare = 200

// statsOf returns the facts of a layer's geometry column, and reads them if they are unknown or old.
func (ts *tables) statsOf(ctx context.Context, q rowQuerier, p *mapping) (columnStats, error) {
	if err := ts.systemsOf(ctx, q, p); err != nil {
		return columnStats{}, err
	}
	known, err := ts.cachedStats(ctx, q, p)
	known.wraps = int(p.wraps.Load())
	known.beyond = known.wraps > 0
	return known, err
}

func (ts *tables) cachedStats(ctx context.Context, q rowQuerier, p *mapping) (columnStats, error) {
	ts.mu.Lock()
	known, found := ts.stats[p.factKey]
	now := time.Now()
	if found && now.Before(known.until) {
		ts.mu.Unlock()
		return known, nil
	}
	if found { // only one request reads them; the others use the old facts meanwhile
		known.until = now.Add(ts.refresh)
		ts.stats[p.factKey] = known
	}
	ts.mu.Unlock()
	known, err := p.look(ctx, q)
	if err != nil {
		return known, err
	}
	known.until = time.Now().Add(max(ts.refresh, factShare*time.Since(now)))
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.stats[p.factKey] = known
	return known, nil
}

func (p *mapping) look(ctx context.Context, q rowQuerier) (columnStats, error) {
	var f columnStats
	if !p.geometry.notNull {
		statement := "SELECT EXISTS (SELECT FROM " + p.table.quoted + " AS t WHERE " + p.quoted(p.geometry) + " IS NULL)"
		if err := q.QueryRow(ctx, statement).Scan(&f.nulls); err != nil {
			return f, err
		}
	}
	if p.table.small && p.geometry.geometry != "Point" {
		const statement = "SELECT coalesce(pg_catalog.pg_table_size(pg_catalog.to_regclass($1)) <= $2, false)"
		if err := q.QueryRow(ctx, statement, p.table.quoted, smallBytes).Scan(&f.compact); err != nil {
			return f, err
		}
	}
	if p.table.rows <= 0 {
		return f, nil
	}
	corner := func(name string) string { return "coalesce(" + p.function(name) + "(e), 0)" }
	statement := "SELECT e IS NOT NULL, " + corner("ST_XMin") + ", " + corner("ST_YMin") + ", " + corner("ST_XMax") + ", " + corner("ST_YMax") +
		" FROM (SELECT " + p.function("ST_EstimatedExtent") + "($1, $2, $3)) s(e)"
	var known bool
	b := &f.extent
	err := q.QueryRow(ctx, statement, p.table.schema, p.table.name, p.geometry.name).Scan(&known, &b.MinX, &b.MinY, &b.MaxX, &b.MaxY)
	switch {
	case isRefused(err):
		return f, nil // there is no estimate
	case err != nil:
		return f, err
	case known:
		f.rows = p.table.rows
	}
	return f, nil
}

// Estimated costs in microseconds: of a row that is found with the spatial index and then sorted, and of a row that is
// read in the order of ids. planCost is the number of rows of the first kind that take as long as planning a statement.
const (
	foundCost  = 1.0
	walkedCost = 0.4
	planCost   = 300
)

// indexed reports whether the spatial index is clearly the best way to search for a box. Then one prepared plan can
// serve all such boxes. Otherwise the planner must decide for each box; it knows more, but takes as long as some
// hundred rows.
func (f columnStats) indexed(parts []geo.BBox, wanted int) bool {
	if f.rows <= 0 {
		return false
	}
	found := f.estimateRows(parts)
	if found <= planCost {
		return true
	}
	return found*foundCost <= float64(wanted)*f.rows/found*walkedCost
}

// estimateRows returns the estimated number of rows in boxes, as if the rows were spread evenly.
func (f columnStats) estimateRows(parts []geo.BBox) (found float64) {
	for _, part := range parts {
		found += f.rows * overlap(part.MinX, part.MaxX, f.extent.MinX, f.extent.MaxX) * overlap(part.MinY, part.MaxY, f.extent.MinY, f.extent.MaxY)
	}
	return found
}

// overlap returns the share of the range from–to that lies between low and high.
func overlap(low, high, from, to float64) float64 {
	if to <= from {
		return 1
	}
	return max(0, min(high, to)-max(low, from)) / (to - from)
}
