package postgis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// isStored reports whether the server stores the rows itself, unlike those of a view or a foreign table.
func (t *table) isStored() bool { return t.kind != "v" && t.kind != "f" }

// backgroundMapping returns the mapping of a layer. It needs no connection if the table was looked up recently.
func (s *source) backgroundMapping(ctx context.Context, layer *model.Layer) (*mapping, error) {
	if t := s.tables.known(layer.Table); t != nil {
		return t.mappingFor(layer)
	}
	return s.currentMapping(ctx, layer)
}

// currentMapping returns the mapping of a layer for the table as it is now.
func (s *source) currentMapping(ctx context.Context, layer *model.Layer) (*mapping, error) {
	var t *table
	err := s.inBackground(ctx, func(conn *session) error {
		return s.readOnly(ctx, conn, func() (err error) {
			t, err = s.tables.load(ctx, conn, layer.Table)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, changed(layer, "it does not exist")
	}
	return t.mappingFor(layer)
}

// Table implements registry.Profiler. It does not use the cache, because plans and findings decide by its result which
// columns are public.
func (s *source) Table(ctx context.Context, layer *model.Layer) (registry.Table, error) {
	p, err := s.currentMapping(ctx, layer)
	if err != nil {
		return registry.Table{}, err
	}
	described := registry.Table{Key: model.Property{Name: p.id.name, Type: p.id.natural()}, Bytes: p.table.bytes, RowSecurity: p.table.rowSecurity}
	described.KeyGenerated = p.id.generated
	if p.id.hasType("uuid") { // as a property it is a string, but only a UUID can be a surrogate key
		described.Key.Type = "uuid"
	}
	for _, c := range p.table.columns {
		if c.natural() != "" && c.name != p.geometry.name {
			described.Columns = append(described.Columns, model.Property{Name: c.name, Type: c.natural()})
		}
	}
	if p.table.isStored() && !p.table.inherited && !p.geometry.spatialIndex {
		described.CreateIndex = "CREATE INDEX ON " + p.table.quoted + " USING gist (" + p.indexKey() + ")"
	}
	return described, nil
}

// indexKey returns the column or the expression that a spatial index needs, so that searches use it.
func (p *mapping) indexKey() string {
	name := quote(p.geometry.name)
	if !p.geometry.hasType("geography") {
		return name
	}
	return "(" + strings.ReplaceAll(p.shape(), p.geometry.quoted, name) + ")"
}

// Profile implements registry.Profiler, with one pass over the table.
func (s *source) Profile(ctx context.Context, layer *model.Layer, where *cql.Filter) (registry.Profile, error) {
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return registry.Profile{}, err
	}
	profile := registry.Profile{NonNull: map[string]int{}}
	err = s.inBackground(ctx, func(conn *session) error {
		if err := s.tables.systemsOf(ctx, conn, p); err != nil {
			return err
		}
		row, err := s.aggregate(ctx, conn, p, where, p.selectProfile)
		if err != nil {
			return err
		}
		corners := row[:4]
		counts := row[4:]
		profile.Rows = int(counts[0])
		profile.Geometries = int(counts[1])
		for i, property := range p.properties {
			profile.NonNull[property.column.name] = int(counts[2+i])
		}
		if sum := corners[0] + corners[1] + corners[2] + corners[3]; !math.IsNaN(sum) && !math.IsInf(sum, 0) {
			box := geo.BBox{MinX: corners[0], MinY: corners[1], MaxX: corners[2], MaxY: corners[3], SRID: p.srid}
			profile.Extent = p.boxInDegrees(ctx, conn, box)
		}
		return ctx.Err() // else a conversion that timed out would pass for invalid positions
	})
	return profile, err
}

// selectProfile reads the corners of the extent, and counts rows, geometries and the values of each property. The
// server computes equal aggregates only once.
func (p *mapping) selectProfile(s *statement, c *conditions) {
	s.add("SELECT ")
	for _, corner := range []string{"ST_XMin", "ST_YMin", "ST_XMax", "ST_YMax"} {
		s.add(p.function(corner), "(", p.function("ST_Extent"), "(", p.searched(), ")), ")
	}
	s.add("count(*), count(", p.quoted(p.geometry), ")")
	for _, property := range p.properties {
		s.add(", count(", p.quoted(property.column), ")")
	}
	p.addFrom(s)
	c.where(s)
}

func (p *mapping) boxInDegrees(ctx context.Context, conn *session, box geo.BBox) *geo.BBox {
	return projection.Extent(box, func(points []orb.Point) bool { return p.inDegrees(ctx, conn, points) })
}

// Estimate implements registry.Profiler. A view has no statistics, and the planner only guesses its size.
func (s *source) Estimate(ctx context.Context, layer *model.Layer) (registry.Profile, error) {
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return registry.Profile{}, err
	}
	if !p.table.settled {
		return registry.Profile{}, fmt.Errorf("estimate the rows of %s: %w", layer.Table, errors.ErrUnsupported)
	}
	profile := registry.Profile{Estimated: true}
	err = s.inBackground(ctx, func(conn *session) error {
		return s.readOnly(ctx, conn, func() error {
			var text []byte
			if err := conn.QueryRow(ctx, "EXPLAIN (FORMAT JSON) SELECT FROM "+p.table.quoted).Scan(&text); err != nil {
				return err
			}
			var explained [1]struct {
				Plan struct {
					Rows float64 `json:"Plan Rows"`
				} `json:"Plan"`
			}
			if err := json.Unmarshal(text, &explained); err != nil {
				return errors.Join(errors.ErrUnsupported, err)
			}
			profile.Rows = int(explained[0].Plan.Rows)
			box, err := p.indexExtent(ctx, conn)
			if box != nil {
				profile.Extent = p.boxInDegrees(ctx, conn, *box)
			}
			return err
		})
	})
	return profile, err
}

// HasRows implements registry.Profiler.
func (s *source) HasRows(ctx context.Context, layer *model.Layer, where *cql.Filter) (bool, error) {
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return false, err
	}
	var row []float64
	err = s.inBackground(ctx, func(conn *session) (err error) {
		row, err = s.aggregate(ctx, conn, p, where, func(st *statement, c *conditions) {
			st.add("SELECT count(*) FROM (SELECT")
			p.addFrom(st)
			c.where(st)
			st.add(" LIMIT 1) s")
		})
		return err
	})
	return err == nil && row[0] > 0, err
}

// CountViolations implements registry.Profiler.
func (s *source) CountViolations(ctx context.Context, layer *model.Layer, rule registry.RowRule) (registry.RowCounts, error) {
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return registry.RowCounts{}, err
	}
	var row []float64
	err = s.inBackground(ctx, func(conn *session) (err error) {
		row, err = s.aggregate(ctx, conn, p, rule.Every, func(st *statement, c *conditions) { p.selectViolations(st, c, rule) })
		return err
	})
	if err != nil {
		return registry.RowCounts{}, err
	}
	return registry.RowCounts{Rows: int(row[0]), Violations: int(row[1])}, nil
}

// selectViolations counts all rows, and those that break a rule. c has the rule's condition.
func (p *mapping) selectViolations(s *statement, c *conditions, rule registry.RowRule) {
	switch {
	case rule.Every != nil:
		s.add("SELECT count(*), count(*) - count(*) FILTER (")
		c.where(s)
		s.add(")")
		p.addFrom(s)
	case len(rule.Unique) > 0:
		var keys []string
		for _, name := range rule.Unique {
			keys = append(keys, p.column(name).sortable())
		}
		list := strings.Join(keys, ", ")
		s.add("SELECT coalesce(sum(n), 0), coalesce(sum(n) FILTER (WHERE n > 1 AND complete), 0)")
		s.add(" FROM (SELECT count(*) AS n, ROW(", list, ") IS NOT NULL AS complete")
		p.addFrom(s)
		s.add(" GROUP BY ", list, ") g")
	default:
		s.add("SELECT count(*), 0")
		p.addFrom(s)
	}
}

// aggregate runs a statement that returns one row of numbers. A null becomes NaN. write gets the conditions of the filter.
func (s *source) aggregate(ctx context.Context, conn *session, p *mapping, where *cql.Filter, write func(*statement, *conditions)) ([]float64, error) {
	c := &conditions{}
	if where != nil {
		if where.HasAreas() {
			if err := s.tables.systemsOf(ctx, conn, p); err != nil {
				return nil, err
			}
		}
		c.selected(p, where, columnStats{wraps: int(p.wraps.Load())}, false)
	}
	st := newStatement()
	write(st, c)
	var row []float64
	err := s.readOnly(ctx, conn, func() error {
		result := conn.pg().ExecParams(ctx, string(st.sql), st.values, nil, st.formats, nil).Read()
		if result.Err != nil {
			return result.Err
		}
		for _, text := range result.Rows[0] {
			number, err := strconv.ParseFloat(string(text), 64)
			if err != nil {
				number = math.NaN()
			}
			row = append(row, number)
		}
		return nil
	})
	return row, err
}
