package sqlite

import (
	"context"
	"fmt"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Table implements registry.Profiler.
func (s *source) Table(ctx context.Context, layer *model.Layer) (registry.Table, error) {
	described := registry.Table{Bytes: -1}
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		t := p.table
		described.Key = model.Property{Name: p.id.name, Type: p.id.shows}
		described.KeyGenerated = p.id.name == t.key // SQLite fills an integer primary key
		for _, c := range t.columns {
			if c.shows != "" && c.name != t.geometry {
				described.Columns = append(described.Columns, model.Property{Name: c.name, Type: c.shows})
			}
		}
		if !f.plain && t.key != "" && t.tree.name == "" {
			described.CreateIndex = fmt.Sprintf("SELECT CreateSpatialIndex(%s, %s) in GDAL or QGIS", literal(t.name), literal(t.geometry))
		}
		return nil
	})
	return described, err
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Profile implements registry.Profiler.
func (s *source) Profile(ctx context.Context, layer *model.Layer, where *cql.Filter) (registry.Profile, error) {
	profile := registry.Profile{NonNull: map[string]int{}}
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		nonNull := make([]int, len(p.shown))
		box := emptyBox(p.table.srid)
		err := s.eachSelected(ctx, f.db, p, where, func(row []any) bool {
			profile.Rows++
			for i := range nonNull {
				nonNull[i] += btoi(row[i+2] != nil)
			}
			if bound, ok := p.table.boundOf(row[1]); ok {
				profile.Geometries++
				add(&box, bound)
			}
			return true
		})
		for i, property := range p.shown {
			profile.NonNull[property.name] = nonNull[i]
		}
		profile.Extent = p.table.inDegrees(box)
		return err
	})
	return profile, err
}

// boundOf returns the box around a stored geometry, or false if the feature has none.
func (t *table) boundOf(value any) (orb.Bound, bool) {
	geometry, err := stored.GeometryIn(t.srid, value)
	if err != nil || geometry.Empty {
		return orb.Bound{}, false
	}
	if geometry.Bounded {
		return geometry.Envelope, true
	}
	decoded, err := wkb.Decode(geometry.WKB)
	if err != nil || decoded == nil {
		return orb.Bound{}, false
	}
	return decoded.Bound(), true
}

// inDegrees converts a box in the table's CRS. It returns nil if the box is empty or cannot be converted.
func (t *table) inDegrees(box geo.BBox) *geo.BBox {
	transform, err := t.transform(geo.WGS84)
	if err != nil || box.MinX > box.MaxX {
		return nil
	}
	return projection.Extent(box, func(points []orb.Point) bool {
		for i, p := range points {
			points[i][0], points[i][1] = transform(p[0], p[1])
		}
		return true
	})
}

// Estimate implements registry.Profiler. SQLite has no statistics, but counts rows without decoding them.
func (s *source) Estimate(ctx context.Context, layer *model.Layer) (registry.Profile, error) {
	profile := registry.Profile{Estimated: true}
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) (err error) {
		profile.Rows, err = f.count(ctx, p.table, &conditions{})
		if err == nil && p.table.tree.name != "" {
			profile.Extent, err = f.extent(ctx, p.table)
		}
		return s.failed(ctx, err)
	})
	return profile, err
}

// HasRows implements registry.Profiler.
func (s *source) HasRows(ctx context.Context, layer *model.Layer, where *cql.Filter) (bool, error) {
	found := false
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		return s.eachSelected(ctx, f.db, p, where, func([]any) bool {
			found = true
			return false
		})
	})
	return found, err
}

// CountViolations implements registry.Profiler.
func (s *source) CountViolations(ctx context.Context, layer *model.Layer, rule registry.RowRule) (registry.RowCounts, error) {
	var counts registry.RowCounts
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		snapshot, err := f.db.BeginTx(ctx, nil)
		if err != nil {
			return s.failed(ctx, err)
		}
		defer func() { _ = snapshot.Rollback() }() // it has only read
		err = snapshot.QueryRowContext(ctx, "SELECT count(*) FROM "+stored.Quote(p.table.name)).Scan(&counts.Rows)
		switch {
		case err != nil:
		case len(rule.Unique) > 0:
			err = snapshot.QueryRowContext(ctx, p.selectRepeated(rule.Unique)).Scan(&counts.Violations)
		case rule.Every != nil:
			counts.Violations = counts.Rows
			err = s.eachSelected(ctx, snapshot, p, rule.Every, func([]any) bool {
				counts.Violations--
				return true
			})
		}
		return s.failed(ctx, err)
	})
	return counts, err
}

// selectRepeated counts the rows that share the values of some properties with another row.
func (p *mapping) selectRepeated(names []string) string {
	var keys []string
	for _, name := range names {
		i, _ := p.property(name) // the registry has checked the names
		keys = append(keys, "("+p.properties[i].selected()+") COLLATE BINARY")
	}
	return "SELECT coalesce(sum(n), 0) FROM (SELECT count(*) AS n FROM " + stored.Quote(p.table.name) +
		" WHERE " + strings.Join(keys, " IS NOT NULL AND ") + " IS NOT NULL" +
		" GROUP BY " + strings.Join(keys, ", ") + " HAVING count(*) > 1)"
}

// eachSelected passes the rows that a filter selects to take, in any order, until take returns false.
func (s *source) eachSelected(ctx context.Context, db querier, p *mapping, where *cql.Filter, take func(row []any) bool) error {
	c, err := p.conditions(ctx, geo.Query{Where: where})
	if err != nil || c.none {
		return err
	}
	r := reader{source: s, mapping: p, conditions: c}
	return r.each(ctx, db, p.selectRows()+c.where(), c.args, func(row []any) (bool, error) {
		return !r.matches(row) || take(row), nil
	})
}
