package capturefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Request says what a driver captures.
type Request struct {
	// Layers read one table.
	Layers []*model.Layer
	// Key is the id column for layers that name none. If it is empty, that is the table's primary key.
	Key string
	// Optional are further columns, which are left out if the table lacks them.
	Optional []string
	// IDProperties also stores each id column as a property, so that a later filter can hide a feature without a new read.
	IDProperties bool
	// SkipUnconvertible stores no geometry for the rows that cannot be converted to WGS 84. Finding them takes more reads.
	SkipUnconvertible bool
	// OmitStorageGeometry stores geometries only in WGS 84, as Version1 does.
	OmitStorageGeometry bool
	// MaxIndexBytes is as in NewWriter.
	MaxIndexBytes int64
	// Known is the Definition from an earlier read of the table. If Known.SystemCatalog still matches the database, the views
	// and policies are unchanged, so the driver reuses Known.SQL. That avoids the locks that are needed to read their SQL
	// text.
	Known Definition
	// SkipLockedSQL tells the driver to leave Definition.SQL empty if it would have to wait for a lock to get the SQL
	// text.
	SkipLockedSQL bool
}

// ErrTooLarge means that a capture, or its index, exceeds a size limit.
var ErrTooLarge = errors.New("its capture is too large")

// ErrUnconvertible means that a read failed because of such a row.
var ErrUnconvertible = errors.New("a geometry cannot be converted to WGS 84")

// Result describes a capture that a driver has written.
type Result struct {
	Header     Header
	Rows       uint64
	Definition Definition
	Source     Source
	// Misfits say, by the id of the layer, why the table does not fit it. If there are any, nothing was written.
	Misfits map[string][]geo.Finding
}

const (
	// windowBytes limits the memory of writers and readers.
	windowBytes = 4 << 20
	// batchBytes is how many bytes of rows are compressed together.
	batchBytes = 64 << 10
)

// Writer writes a capture.
type Writer struct {
	encoder *zstd.Encoder
	pending []byte

	columns []Column
	// next is the position of the next cell in its row.
	next                      int
	indexBytes, maxIndexBytes int64
}

// NewWriter begins a capture. The caller adds the cells of each row in the order of the header's columns, and calls Close.
//
// A small file can have a huge index, because only the file is compressed. So Cell fails with ErrTooLarge once the estimated
// size of the index exceeds maxIndexBytes, unless that is 0.
func NewWriter(to io.Writer, h Header, maxIndexBytes int64) (*Writer, error) {
	encoder, err := zstd.NewWriter(to,
		zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(windowBytes))
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(h)
	return &Writer{encoder: encoder, pending: append(line, '\n'), columns: h.Columns, maxIndexBytes: maxIndexBytes}, err
}

// Cell adds the next cell. An empty value is null.
func (w *Writer) Cell(value []byte) error {
	w.indexBytes += w.columns[w.next].indexBytes(len(value))
	w.next = (w.next + 1) % len(w.columns)
	if w.maxIndexBytes > 0 && w.indexBytes > w.maxIndexBytes {
		return fmt.Errorf("%w: uncompressed, its rows need more than %d bytes on each node", ErrTooLarge, w.maxIndexBytes)
	}
	w.pending = appendCell(w.pending, value)
	if len(w.pending) < batchBytes {
		return nil
	}
	return w.flush()
}

// indexBytes estimates what a cell of some size adds to an index.
func (c *Column) indexBytes(size int) int64 {
	const (
		featureBytes = 96 // its entry, and its places in the R-tree and in the table of ids
		storageBytes = 24 // its length, and its box
	)
	switch c.Type {
	case TypeID:
		return int64(size + featureBytes)
	case TypeGeometry:
		return 2 * int64(size) // as GeoJSON
	case TypeStorageGeometry:
		return int64(size + storageBytes)
	}
	return int64(len(c.Name) + len(`"":,`) + max(size, len("null")))
}

func (w *Writer) flush() error {
	_, err := w.encoder.Write(w.pending)
	w.pending = w.pending[:0]
	return err
}

// Close completes the capture.
func (w *Writer) Close() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.encoder.Close()
}
