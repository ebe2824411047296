package capturefile

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Request says what a driver captures.
type Request struct {
	// Layers read one table.
	Layers []*catalog.Layer
	// Key is the id column for layers that name none. If it is empty, that is the table's primary key.
	Key string
	// Optional are further columns, which are left out if the table lacks them.
	Optional []string
	// IDProperties also stores each id column as a property, so that a later filter can withdraw a feature without a new read.
	IDProperties bool
	// SkipUnconvertible stores no geometry for the rows that cannot be converted to WGS 84. Finding them takes more reads.
	SkipUnconvertible bool
}

// ErrUnconvertible means that a read failed because of such a row.
var ErrUnconvertible = errors.New("a geometry cannot be converted to WGS 84")

// Result describes a capture that a driver has written.
type Result struct {
	Header Header
	Rows   uint64
	// Definition is a digest of the SQL that decides which rows a read gets. It is not in the file, because equal rows have to
	// give equal bytes.
	Definition string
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
}

// NewWriter begins a capture. The caller adds the cells of each row in the order of the header's columns, and calls Close.
func NewWriter(to io.Writer, h Header) (*Writer, error) {
	encoder, err := zstd.NewWriter(to,
		zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(windowBytes))
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(h)
	return &Writer{encoder: encoder, pending: append(line, '\n')}, err
}

// Cell adds the next cell. An empty value is null.
func (w *Writer) Cell(value []byte) error {
	w.pending = append(binary.AppendUvarint(w.pending, uint64(len(value))), value...)
	if len(w.pending) < batchBytes {
		return nil
	}
	return w.flush()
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
