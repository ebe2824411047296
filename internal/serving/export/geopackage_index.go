package export

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/rtree"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

// This file writes the spatial index of a GeoPackage (annex F.3 of the standard). Inserting the boxes one by one would
// take longer than writing the features, so the tree is packed here, and stored in the shadow tables of SQLite's R-tree
// module: %_node has the nodes, %_rowid the leaf of each feature, and %_parent the parent of each node.

const (
	// A node has its depth and its number of cells in two bytes each, and then room for nodeCells cells.
	nodeCells = 51
	cellBytes = 24
	nodeBytes = 4 + nodeCells*cellBytes
	rootNode  = 1

	// runCells is how many features are sorted at a time, which bounds the memory. A search reads a few leaves of each run.
	runCells = 1 << 20
	// batchRows is how many rows one statement adds to a shadow table.
	batchRows = 4096

	// The index takes at most indexBytesPerFeature for each feature, plus indexSparePages.
	indexBytesPerFeature = 50
	indexSparePages      = 12
)

// cell is an entry of a node: the box of a feature or of a child node.
type cell struct {
	id                     int64
	minX, maxX, minY, maxY float32
}

// spatialIndex writes the R-tree of a file.
type spatialIndex struct {
	*GeoPackage

	name     string
	lastNode int64
}

// addIndex adds the spatial index, unless the file might then exceed Layer.MaxBytes. The free disk space plays no part in
// that decision, so that all nodes write the same bytes. It sorts runs of `run` features.
func (g *GeoPackage) addIndex(ctx context.Context, run int) error {
	var pages int64
	if err := g.tx.QueryRowContext(ctx, "PRAGMA page_count").Scan(&pages); err != nil {
		return err
	}
	needed := (pages+indexSparePages)*pageBytes + int64(g.count)*indexBytesPerFeature
	if g.layer.MaxBytes > 0 && needed > g.layer.MaxBytes {
		return nil
	}
	x := &spatialIndex{GeoPackage: g, name: "rtree_" + g.table + "_" + g.geometry, lastNode: rootNode}
	err := g.runAll(ctx,
		query("CREATE VIRTUAL TABLE "+stored.Quote(x.name)+" USING rtree(id, minx, maxx, miny, maxy)"),
		query(addExtension, g.table, g.geometry, "gpkg_rtree_index", standardURL+"#extension_rtree", "write-only"),
		query(x.triggers()))
	if err != nil {
		return err
	}
	level, depth, err := x.lowestLevel(ctx, run)
	for ; err == nil && len(level) > nodeCells; depth++ {
		level, err = x.pack(ctx, nil, level, depth)
	}
	if err != nil {
		return err
	}
	if err := x.writeNode(ctx, rootNode, depth, level); err != nil {
		return err
	}
	return x.writeParents(ctx, level, slices.Repeat([]int64{rootNode}, len(level)), depth)
}

// lowestLevel returns the cells of all features at depth 0, if they fit into one run. Otherwise it writes the leaves, and
// returns their cells at depth 1.
func (x *spatialIndex) lowestLevel(ctx context.Context, run int) (level []cell, depth int, err error) {
	headers := x.expand("SELECT {fid}, substr({geom}, 1, 40) FROM {table} WHERE {geom} NOT NULL ORDER BY 1")
	rows, err := x.tx.QueryContext(ctx, headers)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = rows.Close() }() // rows.Err reports its error
	features := make([]cell, 0, min(run, x.count))
	var id int64
	var header []byte
	for rows.Next() {
		if err := rows.Scan(&id, &header); err != nil {
			return nil, 0, err
		}
		if header[3]&flagEmpty == 0 {
			features = append(features, cellOf(id, header))
		}
		if len(features) == run {
			level, err = x.pack(ctx, level, features, 0)
			if err != nil {
				return nil, 0, err
			}
			features = features[:0]
		}
	}
	if err := rows.Err(); err != nil || level == nil {
		return features, 0, err
	}
	level, err = x.pack(ctx, level, features, 0)
	return level, 1, err
}

// cellOf reads the box from the beginning of a geometry that GeoPackage.blob has encoded.
func cellOf(id int64, blob []byte) cell {
	offsets := [4]int{8, 16, 24, 32}
	if blob[3]&flagEnvelope == 0 { // a point has its coordinates after the header of its WKB
		offsets = [4]int{13, 13, 21, 21}
	}
	side := func(i int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(blob[offsets[i]:])) }
	return cell{id, rtree.RoundDown(side(0)), rtree.RoundUp(side(1)), rtree.RoundDown(side(2)), rtree.RoundUp(side(3))}
}

// pack writes nodes with the cells of a level, and appends a cell for each of those nodes to `above`.
func (x *spatialIndex) pack(ctx context.Context, above, level []cell, depth int) ([]cell, error) {
	order := rtree.SortTiles(nil, len(level), nodeCells, func(i uint32) (float32, float32, bool) {
		return level[i].minX + level[i].maxX, level[i].minY + level[i].maxY, true
	})
	parents := make([]int64, len(level))
	var cells []cell
	for keys := range slices.Chunk(order, nodeCells) {
		x.lastNode++
		cells = cells[:0]
		node := level[uint32(keys[0])]
		for _, key := range keys {
			c := level[uint32(key)]
			cells = append(cells, c)
			parents[uint32(key)] = x.lastNode
			node = cell{x.lastNode, min(node.minX, c.minX), max(node.maxX, c.maxX), min(node.minY, c.minY), max(node.maxY, c.maxY)}
		}
		if err := x.writeNode(ctx, node.id, 0, cells); err != nil { // only the root records its depth
			return nil, err
		}
		above = append(above, node)
	}
	return above, x.writeParents(ctx, level, parents, depth)
}

func (x *spatialIndex) writeNode(ctx context.Context, number int64, depth int, cells []cell) error {
	data := make([]byte, 0, nodeBytes)
	data = binary.BigEndian.AppendUint16(data, uint16(depth))
	data = binary.BigEndian.AppendUint16(data, uint16(len(cells)))
	for _, c := range cells {
		data = binary.BigEndian.AppendUint64(data, uint64(c.id))
		for _, side := range [...]float32{c.minX, c.maxX, c.minY, c.maxY} {
			data = binary.BigEndian.AppendUint32(data, math.Float32bits(side))
		}
	}
	return x.run(ctx, "REPLACE INTO "+stored.Quote(x.name+"_node")+" VALUES (?, ?)", number, data[:nodeBytes])
}

// writeParents records that level[i] is a cell of the node parents[i]. The rows are passed as JSON, which is several times
// as fast as a statement for each.
func (x *spatialIndex) writeParents(ctx context.Context, level []cell, parents []int64, depth int) error {
	table := x.name + "_parent"
	if depth == 0 {
		table = x.name + "_rowid"
	}
	insert := "INSERT INTO " + stored.Quote(table) + " SELECT key, value FROM json_each(?)"
	var members []byte
	for batch := range slices.Chunk(level, batchRows) {
		members = members[:0]
		for i, c := range batch {
			members = strconv.AppendInt(append(members, `,"`...), c.id, 10)
			members = strconv.AppendInt(append(members, `":`...), parents[i], 10)
		}
		parents = parents[len(batch):]
		if err := x.run(ctx, insert, "{"+string(members[1:])+"}"); err != nil {
			return err
		}
	}
	return nil
}

// triggers returns the statements for the triggers with which editors keep the index current. The standard prescribes
// their names and effects.
func (x *spatialIndex) triggers() string {
	const (
		located   = "(NEW.{geom} NOT NULL AND NOT ST_IsEmpty(NEW.{geom}))"
		sameID    = "UPDATE OF {geom} ON {table} WHEN OLD.{fid} = NEW.{fid} AND "
		changedID = "UPDATE ON {table} WHEN OLD.{fid} != NEW.{fid} AND "
		remove    = "DELETE FROM {index} WHERE id = OLD.{fid};"
		add       = "INSERT OR REPLACE INTO {index} VALUES " +
			"(NEW.{fid}, ST_MinX(NEW.{geom}), ST_MaxX(NEW.{geom}), ST_MinY(NEW.{geom}), ST_MaxY(NEW.{geom}));"
	)
	var all strings.Builder
	for _, trigger := range []struct{ suffix, event, action string }{
		{"_insert", "INSERT ON {table} WHEN " + located, add},
		{"_update1", sameID + located, add},
		{"_update2", sameID + "NOT " + located, remove},
		{"_update3", changedID + located, remove + add},
		{"_update4", changedID + "NOT " + located, "DELETE FROM {index} WHERE id IN (OLD.{fid}, NEW.{fid});"},
		{"_delete", "DELETE ON {table} WHEN OLD.{geom} NOT NULL", remove},
	} {
		all.WriteString("CREATE TRIGGER " + stored.Quote(x.name+trigger.suffix))
		all.WriteString(x.expand(" AFTER " + trigger.event + " BEGIN " + trigger.action + " END;"))
	}
	return all.String()
}

// expand replaces the placeholders of a statement with quoted names.
func (x *spatialIndex) expand(statement string) string {
	return strings.NewReplacer(
		"{table}", stored.Quote(x.table), "{index}", stored.Quote(x.name),
		"{fid}", stored.Quote(x.fid), "{geom}", stored.Quote(x.geometry),
	).Replace(statement)
}
