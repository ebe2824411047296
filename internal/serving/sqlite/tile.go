package sqlite

import (
	"context"
	"encoding/json"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Tile makes a vector tile from the features in its area.
func (s *source) Tile(ctx context.Context, layer *model.Layer, t geo.Tile) ([]byte, error) {
	var encoded []byte
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		area := t.Box(mvt.Margin)
		q := t.Query
		q.BBox = nil
		c, err := p.conditions(ctx, q)
		if err != nil || c.none {
			return err
		}
		to, err := p.table.converterTo(geo.CRS{SRID: geo.WebMercator})
		if err != nil {
			return err
		}
		wraps := p.wraps(ctx)
		selected := &conditions{sql: slices.Clone(c.sql), args: slices.Clone(c.args)}
		c.within(p, area, wraps)
		inMetres := orb.Bound{Min: orb.Point{area.MinX, area.MinY}, Max: orb.Point{area.MaxX, area.MaxY}}
		r := reader{source: s, layer: layer, mapping: p, conditions: c}
		each := func(statement string, args []any, take func(row []any, shape orb.Geometry)) error {
			return r.each(ctx, f.db, statement, args, func(row []any) (bool, error) {
				if !r.matches(row) {
					return true, nil
				}
				shape := p.table.shapeOf(row[1])
				if shape == nil {
					return true, nil
				}
				shape = to.convert(row[1], shape)
				if wraps > 0 {
					shape = planar.Around(shape, geo.WorldWidth(geo.WebMercator), inMetres)
				}
				if shape == nil || !shape.Bound().Intersects(inMetres) {
					return true, nil
				}
				take(row, shape)
				return true, nil
			})
		}
		crowd := mvt.NewCrowd(t)
		crowded := false
		if strings.HasSuffix(layer.GeometryType, "Point") {
			crowded, err = f.hasMore(ctx, p.table, c, t.Limit)
			if err != nil {
				return s.failed(ctx, err)
			}
		}
		if crowded {
			columns := p.selectRows()
			if len(c.rows) == 0 {
				columns = p.selectGeometries()
			}
			var large []int64
			if err := each(columns+c.where(), c.args, func(row []any, shape orb.Geometry) {
				if key := keyOf(row[0]); !crowd.Add(key, shape.Bound()) && len(large) <= maxKeys {
					large = append(large, int64(key))
				}
			}); err != nil {
				return err
			}
			if chosen := crowd.Choose(); p.id.name == p.table.key && len(large) <= maxKeys {
				selected.withKeys(p.table.key, large, chosen)
				c = selected
			}
		}
		var current []any
		builder := mvt.NewBuilder(t, p.tileSource(&current))
		err = each(p.selectRows()+c.where(), c.args, func(row []any, shape orb.Geometry) {
			if key := keyOf(row[0]); crowd.Has(key, shape.Bound()) {
				current = row
				builder.Add(key, shape)
			}
		})
		if err != nil {
			return err
		}
		encoded, err = builder.Bytes(ctx)
		return err
	})
	return encoded, err
}

// tileSource describes rows to a tile builder. current points to the row that is being added.
func (p *mapping) tileSource(current *[]any) mvt.Source {
	const valueBytes = 32
	return mvt.Source{
		Retain: func() (record any, size int) {
			row := slices.Clone(*current)
			row[1] = nil // the geometry
			for _, value := range row {
				size += valueBytes
				switch value := value.(type) {
				case string:
					size += len(value)
				case []byte:
					size += len(value)
				}
			}
			return row, size
		},
		Describe: func(tile *mvt.Tile, _ uint64, record any) any {
			row, _ := record.([]any)
			p.tag(tile, row)
			return row[0]
		},
	}
}

// maxKeys is the largest number of features larger than a pixel that are read by their keys.
const maxKeys = 1 << 16

// withKeys adds the condition that a row is one of these features. Finding them by their keys takes far less time than reading
// all that are in the tile once more.
func (c *conditions) withKeys(key string, large []int64, small []mvt.Small) {
	for _, one := range small {
		large = append(large, int64(one.Key))
	}
	list, _ := json.Marshal(large) // numbers can always be encoded
	c.add(stored.Quote(key)+" IN (SELECT value FROM json_each(?))", string(list))
}

// selectGeometries is selectRows without the values of properties.
func (p *mapping) selectGeometries() string {
	return "SELECT +" + stored.Quote(p.id.name) + ", +" + stored.Quote(p.table.geometry) + strings.Repeat(", NULL", len(p.properties)) + " FROM " + stored.Quote(p.table.name)
}

// hasMore reports whether more rows than the limit meet the conditions.
func (f *file) hasMore(ctx context.Context, t *table, c *conditions, limit int) (bool, error) {
	var found int
	err := f.db.QueryRowContext(ctx, "SELECT count(*) FROM (SELECT 1 FROM "+stored.Quote(t.name)+c.where()+" LIMIT ?)", append(slices.Clone(c.args), limit+1)...).Scan(&found)
	return found > limit, err
}

// shapeOf returns a row's geometry, or nil if features show none, either.
func (t *table) shapeOf(value any) orb.Geometry {
	geometry, err := stored.GeometryIn(t.srid, value)
	if err != nil {
		return nil
	}
	decoded, err := wkb.Decode(geometry.WKB)
	if err != nil {
		return nil
	}
	return decoded
}

// within adds the condition that a row's box in the R-tree is close to a box. Without an
// R-tree, it only excludes rows without a geometry.
func (c *conditions) within(p *mapping, box geo.BBox, wraps int) {
	parts, direct := projection.Boxes(box, p.table.srid)
	if !direct {
		parts = p.table.images(box.Parts())
	}
	parts = geo.Around(parts, wraps)
	if p.table.tree.name != "" && len(parts) > 0 {
		c.in(p, parts)
		return
	}
	c.add(stored.Quote(p.table.geometry) + " IS NOT NULL")
}

// tag adds the properties of a row to a tile, as features show them.
func (p *mapping) tag(tile *mvt.Tile, row []any) {
	shown := feature{mapping: p, row: row}
	for _, property := range p.shown {
		switch value := shown.Value(property.name).(type) {
		case nil:
		case json.RawMessage:
			tile.Tag(property.name, string(value))
		default:
			tile.Tag(property.name, value)
		}
	}
}

// keyOf returns a number for the id of a row.
func keyOf(id any) uint64 {
	if number, isWhole := id.(int64); isWhole {
		return uint64(number)
	}
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(cursorValue(id))) // writing to a hash never fails
	return hash.Sum64()
}
