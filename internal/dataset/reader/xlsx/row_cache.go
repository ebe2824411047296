package xlsx

import (
	"encoding/binary"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// maxCached limits the row caches of a workbook, in bytes.
const maxCached = 48 << 20

// rowCache has the decoded rows of a sheet, because an import goes through them three times and their XML takes most of its
// time. The cache is dropped if it outgrows the workbook's room, and the XML is then read again.
type rowCache struct {
	encoded []byte
	dropped bool
}

// add appends a row. room is the number of bytes that the caches of the workbook may still take.
func (c *rowCache) add(row *storedRow, room *int) {
	isEmpty := len(row.cells) == 0 && row.uncalculated == 0
	if c.dropped || isEmpty {
		return
	}
	before := len(c.encoded)
	needed := 0
	for _, cell := range row.cells {
		needed += len(cell.text)
	}
	if needed > *room {
		*room += before
		*c = rowCache{dropped: true}
		return
	}
	if cap(c.encoded)-before < 2*needed { // append would grow it by a quarter, and so copy it four times as often
		c.encoded = slices.Grow(c.encoded, min(before, *room))
	}
	hidden := 0
	if row.hidden {
		hidden = 1
	}
	c.appendNumbers(row.number, hidden, row.uncalculated, len(row.cells))
	for _, cell := range row.cells {
		c.appendNumbers(cell.column, int(cell.kind), len(cell.text))
		c.encoded = append(c.encoded, cell.text...)
	}
	*room -= len(c.encoded) - before
}

func (c *rowCache) appendNumbers(numbers ...int) {
	for _, n := range numbers {
		c.encoded = binary.AppendVarint(c.encoded, int64(n))
	}
}

// cachedRows implements storedRows for a rowCache.
type cachedRows struct {
	rest []byte
	row  storedRow
}

func (r *cachedRows) failure() error { return nil }

func (r *cachedRows) next() *storedRow {
	if len(r.rest) == 0 {
		return nil
	}
	r.row.number = r.number()
	r.row.hidden = r.number() == 1
	r.row.uncalculated = r.number()
	r.row.cells = r.row.cells[:0]
	for range r.number() {
		column := r.number()
		kind := csvfile.CellType(r.number())
		length := r.number()
		r.row.cells = append(r.row.cells, storedCell{column: column, kind: kind, text: r.rest[:length:length]})
		r.rest = r.rest[length:]
	}
	return &r.row
}

func (r *cachedRows) number() int {
	n, length := binary.Varint(r.rest)
	r.rest = r.rest[length:]
	return int(n)
}
