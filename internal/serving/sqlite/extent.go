package sqlite

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"time"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// bounded is the extent of a table in one state of the file.
type bounded struct {
	extent *geo.BBox // nil if there is no geometry, or if the search takes too long
	state  string
}

// passLimit is how long reading all geometries of a table for its extent may take.
const passLimit = 5 * time.Second

// Extent reads the box of the R-tree's root. If a table has no R-tree, or may lie on both sides of the antimeridian, it
// reads the geometries, once for each state of the file.
func (s *source) Extent(ctx context.Context, layer *model.Layer) (*geo.BBox, error) {
	var extent *geo.BBox
	err := s.withMapping(ctx, layer, func(f *file, p *mapping) error {
		state := f.state()
		f.mu.Lock()
		known, found := f.bounds[p.table]
		f.mu.Unlock()
		if found && state != "" && known.state == state {
			extent = known.extent
			return nil
		}
		var err error
		extent, err = f.extent(ctx, p.table)
		if err != nil {
			return s.failed(ctx, err)
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.bounds[p.table] = bounded{extent, state}
		return nil
	})
	return extent, err
}

func (f *file) extent(ctx context.Context, t *table) (*geo.BBox, error) {
	to, err := t.converterTo(geo.CRS{})
	if err != nil {
		return nil, nil //nolint:nilerr // its geometries cannot be shown in degrees either
	}
	var indexed *geo.BBox
	if t.tree.name != "" {
		root, err := f.root(ctx, t)
		if err != nil || root == nil {
			return nil, err
		}
		indexed = t.inDegrees(*root)
		if indexed != nil && indexed.MaxX-indexed.MinX <= 180 {
			return indexed, nil
		}
	}
	if t.srid == geo.WGS84 {
		to = nil
	}
	// The R-tree cannot tell a worldwide table from one on both sides of the antimeridian.
	extent, err := f.pass(ctx, t, to, indexed != nil)
	return cmp.Or(extent, indexed), err
}

// root reads the box of a table's R-tree from its first node. The node has two bytes for the depth, two for the number of
// cells, and then the cells: an id and four bounds as 32-bit floats, which SQLite rounds outwards
// (https://sqlite.org/src/file/ext/rtree/rtree.c).
func (f *file) root(ctx context.Context, t *table) (*geo.BBox, error) {
	const (
		head = 4
		cell = 8 + 4*4
	)
	var node []byte
	if err := f.db.QueryRowContext(ctx, "SELECT data FROM "+stored.Quote(t.tree.name+"_node")+" WHERE nodeno = 1").Scan(&node); err != nil {
		return nil, err
	}
	whole := emptyBox(t.srid)
	if len(node) >= head {
		for rest := node[head:min(len(node), head+cell*int(binary.BigEndian.Uint16(node[2:])))]; len(rest) >= cell; rest = rest[cell:] {
			at := func(i int) float64 { return float64(math.Float32frombits(binary.BigEndian.Uint32(rest[8+4*i:]))) }
			add(&whole, orb.Bound{Min: orb.Point{at(0), at(2)}, Max: orb.Point{at(1), at(3)}})
		}
	}
	if whole.MinX > whole.MaxX {
		return nil, nil
	}
	return &whole, nil
}

// pass reads every geometry. It returns nil if there is none, or if that takes too long. If `to` is nil, the
// geometries are in WGS 84. With narrowOnly, it gives up once the extent is wider than a hemisphere.
func (f *file) pass(ctx context.Context, t *table, to *converter, narrowOnly bool) (*geo.BBox, error) {
	bounded, cancel := context.WithTimeout(ctx, passLimit)
	defer cancel()
	var extent envelope.Builder
	err := eachValue(bounded, f, "SELECT "+stored.Quote(t.geometry)+" FROM "+stored.Quote(t.name)+" WHERE "+stored.Quote(t.geometry)+" IS NOT NULL", func(value any) {
		geometry, err := stored.GeometryIn(t.srid, value)
		if err != nil || geometry.Empty {
			return // shown without it
		}
		if narrowOnly && extent.IsWide() {
			cancel()
			return
		}
		if geometry.Bounded && to == nil && isFinite(geometry.Envelope) && !envelope.IsWide(geometry.Envelope) {
			extent.AddBox(geometry.Envelope)
			return
		}
		decoded, err := wkb.Decode(geometry.WKB)
		if err != nil || decoded == nil {
			return
		}
		if to != nil {
			decoded = to.convert(value, decoded)
		}
		if isFinite(decoded.Bound()) {
			extent.AddGeometry(decoded)
		}
	})
	box, found := extent.Bound()
	switch {
	case ctx.Err() == nil && bounded.Err() != nil, narrowOnly && extent.IsWide():
		return nil, nil
	case err != nil, !found:
		return nil, err
	}
	whole := geo.BBox{MinX: box.Left(), MinY: box.Bottom(), MaxX: box.Right(), MaxY: box.Top(), SRID: geo.WGS84}
	return projection.Extent(whole, nil), nil
}

func eachValue(ctx context.Context, f *file, statement string, take func(any)) error {
	rows, err := f.db.QueryContext(ctx, statement)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }() // rows.Err returns the error
	for rows.Next() {
		var value any
		if err := rows.Scan(&value); err != nil {
			return err
		}
		take(value)
	}
	return rows.Err()
}

// emptyBox returns a box that contains nothing yet.
func emptyBox(srid int) geo.BBox {
	return geo.BBox{MinX: math.Inf(1), MinY: math.Inf(1), MaxX: math.Inf(-1), MaxY: math.Inf(-1), SRID: srid}
}

// add enlarges a box to contain another one. Boxes that are empty or not finite are ignored.
func add(whole *geo.BBox, b orb.Bound) {
	if !isFinite(b) {
		return
	}
	whole.MinX = min(whole.MinX, b.Min[0])
	whole.MaxX = max(whole.MaxX, b.Max[0])
	whole.MinY = min(whole.MinY, b.Min[1])
	whole.MaxY = max(whole.MaxY, b.Max[1])
}

// isFinite reports whether a box is not empty, and has finite sides.
func isFinite(b orb.Bound) bool {
	return b.Min[0] <= b.Max[0] && b.Min[1] <= b.Max[1] && !math.IsInf(b.Max[0]-b.Min[0]+b.Max[1]-b.Min[1], 0)
}
