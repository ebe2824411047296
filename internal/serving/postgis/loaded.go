package postgis

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// loadTime is how long reading all points of a layer may take, together with the wait for a connection. Requests for its
	// tiles wait for that.
	loadTime = time.Second
	// loadShare is the smallest share of the points, as 1/loadShare, that a tile must need.
	loadShare = 64
)

// errHeavy says that all points of a layer need too much time or memory.
var errHeavy = errors.New("the layer has too many points")

// Load reads all points of a layer for a tile that has too many of them. For sixteen such tiles, that takes the database a
// quarter of the time of reading each alone, and one connection.
func (s *source) Load(ctx context.Context, layer *model.Layer, t geo.Tile, limit int) registry.Loaded {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), loadTime)
	defer cancel()
	var all *points
	err := s.withConnection(ctx, layer, func(conn *session, table *table) error {
		p, err := table.mappingFor(layer)
		if err != nil || p.geometry.geometry != "Point" || !p.geometry.hasType("geometry") || table.bytes > int64(limit) || s.tables.isHeavy(p) {
			return err
		}
		known, err := s.tables.statsOf(ctx, conn, p)
		if err != nil {
			return err
		}
		parts, direct := projection.Boxes(t.Box(mvt.Margin), p.srid)
		parts = geo.Around(parts, known.wraps)
		if needed := known.estimateRows(parts); !direct || p.isMixed() || needed <= float64(t.Limit) || needed*loadShare < known.rows {
			return nil
		}
		q := t.Query
		q.BBox = nil
		c, err := s.conditions(ctx, conn, layer, p, q, true)
		if err != nil || c.none {
			return err
		}
		st := p.selectTileRows(geo.Tile{}, c, known) // with all properties, for the tiles of other requests
		st.add(" LIMIT ")
		st.bind(int64(limit/mvt.PointBytes+1), "::int8")
		err = s.readTile(ctx, conn, t, func() (err error) {
			all, err = s.allPoints(ctx, conn, p, st, int(known.rows), limit)
			return err
		})
		if errors.Is(err, errHeavy) {
			s.tables.setHeavy(p)
		}
		return err
	})
	if err != nil || all == nil {
		return nil // the tile that is then read alone meets the same error, or none
	}
	return all
}

// points are all points of a layer in memory. To keep them small, their values are in blocks, one after the other.
type points struct {
	mapping *mapping
	onMap   mvt.Points // their values say where a row begins: the number of the block, and the offset in the block in blockBits bits
	blocks  [][]byte
	size    int
}

const blockBits = 18

// allPoints reads the rows of selectTileRows. It returns errHeavy if they need too much memory, or more time than ctx has.
func (s *source) allPoints(ctx context.Context, conn *session, p *mapping, st *statement, expected, limit int) (*points, error) {
	answer, err := conn.run(ctx, st)
	if err != nil {
		return nil, s.classify(ctx, err)
	}
	all := &points{mapping: p}
	all.onMap.Grow(min(expected+expected/16, limit/mvt.PointBytes))
	for answer.NextRow() && all.size <= limit {
		admission.PaceLong(ctx)
		all.add(answer.Values())
	}
	err = answer.Close()
	switch {
	case all.size > limit, all.size > 0 && ctx.Err() != nil:
		return nil, errHeavy
	case err != nil:
		st.forget(ctx, conn)
		return nil, s.classify(ctx, err)
	}
	admission.PaceLong(ctx)
	all.onMap.Sort()
	return all, nil
}

func (ps *points) add(row [][]byte) {
	p := ps.mapping
	x, y, ok := wkb.Point(row[1])
	if !ok {
		return // features show no geometry either
	}
	need := 0
	for _, value := range row {
		need += len(value) + binary.MaxVarintLen32
	}
	last := len(ps.blocks) - 1
	if last < 0 || len(ps.blocks[last])+need > 1<<blockBits {
		last++
		ps.blocks = append(ps.blocks, make([]byte, 0, max(need, 1<<blockBits)))
		ps.size += cap(ps.blocks[last])
	}
	block := &ps.blocks[last]
	east, north := p.shares(x, y)
	ps.onMap.Add(east, north, p.rowHash(row), uint32(last)<<blockBits|uint32(len(*block)))
	ps.size += mvt.PointBytes
	*block = p.appendPacked(*block, row)
}

// rowHash returns the hash of a row of selectTileRows.
func (p *mapping) rowHash(row [][]byte) uint32 {
	if p.hasWholeIDs() {
		return hashOf(integerOf(row[0]))
	}
	return uint32(integerOf(row[p.width()]))
}

// Size returns the memory that the points take.
func (ps *points) Size() int { return ps.size }

// Tile draws the points that are in a tile, or a choice of them if there are more than its limit.
func (ps *points) Tile(t geo.Tile) (tile []byte, ok bool) {
	if t.Matrix > mvt.FinestMatrix {
		return nil, false
	}
	var packed []byte
	builder := mvt.NewBuilder(t, mvt.Source{Retain: func() (any, int) { return packed, 0 }, Describe: ps.mapping.tileDescriber()})
	chosen, count := ps.onMap.Choose(t)
	builder.Expect(count)
	for point, at := range chosen {
		packed = ps.blocks[point.Value>>blockBits][point.Value&(1<<blockBits-1):]
		id, _ := unpack(packed)
		builder.AddPoints(ps.mapping.tileKey(id), at)
	}
	tile, err := builder.Bytes(context.Background()) //nolint:forbidigo // the released interface has no context, and Limit bounds the work
	return tile, err == nil
}
