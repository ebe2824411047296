package index

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// A column index is a file beside an index, with three arrays, metadata, and the same trailer:
//
//	order    the features, sorted by their values; equal ones are in file order, and those without a value come last
//	ranks    for each feature, the number of distinct values below its own; the last rank is for those without a value
//	starts   for each rank, the position in order at which its features begin; and then the end of order
//
// It holds no values. A binary search reads them from the index, and turns a condition into ranges of ranks. These give the
// number of matches by subtraction, the matches as slices of order, and a test of any feature by its rank.

// columnVersion changes with the layout, and with the order of values.
const columnVersion = 1

// Column names a property, and the type as which its values are compared: a result of cql.KeyType.
type Column struct{ Name, Type string }

// columnMetadata describes a column index.
type columnMetadata struct {
	Version  int
	Column   Column
	Checksum uint32 // of the index to which it belongs
	Values   int    // the number of distinct values of the type
	Misfits  bool   // some features have a value of another type

	Order, Ranks, Starts span
}

// columnIndex is an open column index.
type columnIndex struct {
	*mapping

	meta                 columnMetadata
	order, ranks, starts []uint32
}

// ColumnCost returns the largest size of one column index without its metadata, and the memory that WriteColumn needs, in bytes.
func (x *Index) ColumnCost() (disk, memory int64) {
	const (
		arrays           = 3 * 4
		entriesAndArrays = 16 + 2*4
	)
	return arrays * int64(x.Len()), entriesAndArrays * int64(x.Len())
}

func (x *Index) checksum() uint32 {
	return binary.NativeEndian.Uint32(x.content[len(x.content)-crc32.Size:])
}

// key returns a feature's value in the form that is compared, or nil.
func (x *Index) key(c Column, feature int) any {
	return cql.Key(Scalar(rawjson.Member(x.Properties(feature), c.Name)), c.Type)
}

// WriteColumn sorts the features by a column, and writes its index. It stops soon after the context has ended.
func (x *Index) WriteColumn(ctx context.Context, c Column, to io.Writer) error {
	entries := make([]sortEntry, x.Len())
	for i := range entries {
		entries[i].feature = uint32(i)
	}
	meta := columnMetadata{Version: columnVersion, Column: c, Checksum: x.checksum()}
	ranks := make([]uint32, x.Len())
	starts := make([]uint32, 1, x.Len()+2)
	s := sorter{data: x, ended: endedFunc(ctx)}
	s.sort(entries, positions{0, len(entries)}, &sortKey{Column: c}, func(equal []sortEntry, _ positions) {
		for _, e := range equal {
			ranks[e.feature] = uint32(meta.Values)
		}
		if equal[0].abbreviation != nullAbbreviation {
			starts = append(starts, starts[meta.Values]+uint32(len(equal)))
			meta.Values++
			return
		}
		meta.Misfits = slices.ContainsFunc(equal, func(e sortEntry) bool {
			return s.ended() || !rawjson.IsNull(rawjson.Member(x.Properties(int(e.feature)), c.Name))
		})
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	out := &output{to: to}
	meta.Order = writeArray[uint32](out, nil)
	var features [blockFeatures]uint32
	for block := range slices.Chunk(entries, blockFeatures) {
		for i, e := range block {
			features[i] = e.feature
		}
		extendArray(out, &meta.Order, features[:len(block)])
	}
	meta.Ranks = writeArray(out, ranks)
	meta.Starts = writeArray(out, append(starts, uint32(x.Len())))
	return out.finish(&meta)
}

// openColumn verifies and maps a column index. It returns errDamaged also for that of another column or index.
func (x *Index) openColumn(c Column, path string) (*columnIndex, error) {
	var meta columnMetadata
	m, err := openMapping(path, func(from io.ReaderAt, size int64) error { return verify(from, size, &meta) })
	if err != nil {
		return nil, err
	}
	damaged := meta.Version != columnVersion || meta.Column != c || meta.Checksum != x.checksum()
	opened := &columnIndex{mapping: m, meta: meta}
	opened.order = arrayAt[uint32](m.content, meta.Order, &damaged)
	opened.ranks = arrayAt[uint32](m.content, meta.Ranks, &damaged)
	opened.starts = arrayAt[uint32](m.content, meta.Starts, &damaged)
	if damaged || len(opened.order) != x.Len() || len(opened.ranks) != x.Len() || len(opened.starts) != meta.Values+2 {
		m.release()
		return nil, errDamaged
	}
	m.keepOpen() // every query checks the file twice
	return opened, nil
}

func (c *columnIndex) keys(x *Index) cql.SortedKeys {
	at := func(rank int) any { return x.key(c.meta.Column, int(c.order[c.starts[rank]])) }
	return cql.SortedKeys{Values: c.meta.Values, Misfits: c.meta.Misfits, At: at}
}

// features returns those with some ranks.
func (c *columnIndex) features(ranks cql.Range) []uint32 {
	return c.order[c.starts[ranks.From]:c.starts[ranks.To]]
}
