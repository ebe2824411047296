package capturefile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// ErrFormat means that a file is no capture that this build can read.
var ErrFormat = errors.New("not a valid capture")

// maxCellBytes is the limit of a value in PostgreSQL, and maxHeaderBytes is more than its 1,600 columns need.
const (
	maxCellBytes   = 1 << 30
	maxHeaderBytes = 1 << 20
)

// Read passes the rows of a capture to a sink, as the layer with a view reads them. It calls idColumn with the name of the
// column that has the ids.
func Read(from io.Reader, v *View, out reader.Sink, idColumn func(string)) error {
	in, err := open(from)
	if err != nil {
		return err
	}
	defer in.close()
	h := &in.header
	p, _ := h.project(v)
	if p.id < 0 || p.geometry < 0 {
		return fmt.Errorf("%w: it lacks the id or the geometry of the layer", ErrFormat)
	}
	idColumn(h.Columns[p.id].Name)
	schema := reader.Schema{System: reader.System{EPSG: h.Columns[p.geometry].SRID}, Traits: h.traits(p)}
	var keys [][]byte
	for _, at := range p.properties {
		c := h.Columns[at]
		schema.Columns = append(schema.Columns, model.Property{Name: c.Name, Type: c.Type})
		keys = append(keys, append(rawjson.Quote(c.Name), ':'))
	}
	if err := out.Begin(schema); err != nil {
		return err
	}
	return readFeatures(in, p, keys, out)
}

// Scan calls visit with the cells of each row of a capture, until visit returns an error. The cells are valid only during the
// call.
func Scan(from io.Reader, visit func(h *Header, cells [][]byte) error) error {
	in, err := open(from)
	if err != nil {
		return err
	}
	defer in.close()
	return in.eachRow(func(cells [][]byte) error { return visit(&in.header, cells) })
}

// Stream passes the content of a file to a function that reads it.
func Stream(file io.WriterTo, read func(io.Reader) error) error {
	from, to := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, err := file.WriteTo(to)
		to.CloseWithError(err)
	}()
	err := read(from)
	from.CloseWithError(err) // unblock the writer if read has stopped early
	<-written
	return err
}

// traits returns nil for Version1.
func (h *Header) traits(p projection) *reader.Traits {
	if h.Version == Version1 {
		return nil
	}
	traits := &reader.Traits{UUIDs: h.Columns[p.id].UUID}
	if p.storageGeometry >= 0 {
		traits.StorageSRID = h.Columns[p.storageGeometry].SRID
	}
	for _, at := range p.properties {
		if h.Columns[at].Padded {
			traits.Padded = append(traits.Padded, h.Columns[at].Name)
		}
	}
	return traits
}

// input is a capture whose header has been read.
type input struct {
	decoder *zstd.Decoder
	rows    *bufio.Reader
	header  Header
}

func open(from io.Reader) (*input, error) {
	decoder, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowBytes))
	if err != nil {
		return nil, err
	}
	in := &input{decoder: decoder, rows: bufio.NewReaderSize(decoder, maxHeaderBytes)}
	in.header, err = readHeader(in.rows)
	if err != nil {
		in.close()
		return nil, err
	}
	return in, nil
}

func (in *input) close() { in.decoder.Close() }

// eachRow calls visit with the cells of each row. They are valid only during the call.
func (in *input) eachRow(visit func(cells [][]byte) error) error {
	cells := make([][]byte, len(in.header.Columns))
	for {
		if _, err := in.rows.Peek(1); errors.Is(err, io.EOF) {
			return nil
		}
		for i := range cells {
			var err error
			cells[i], err = readCell(in.rows, cells[i])
			if err != nil {
				return fmt.Errorf("%w: %w", ErrFormat, err)
			}
		}
		if err := visit(cells); err != nil {
			return err
		}
	}
}

func readHeader(in *bufio.Reader) (h Header, err error) {
	line, err := in.ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(line, &h)
	}
	if err != nil {
		return h, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if h.Version != Version1 && h.Version != Version2 {
		return h, fmt.Errorf("%w: its version is %d", ErrFormat, h.Version)
	}
	if len(h.Columns) == 0 {
		return h, fmt.Errorf("%w: it has no columns", ErrFormat)
	}
	return h, nil
}

func readFeatures(in *input, p projection, keys [][]byte, out reader.Sink) error {
	var feature reader.Feature
	return in.eachRow(func(cells [][]byte) error {
		feature.ID = cells[p.id]
		feature.WKB = cells[p.geometry]
		if p.storageGeometry >= 0 {
			feature.StorageWKB = cells[p.storageGeometry]
		}
		object := append(feature.Properties[:0], '{')
		for i, at := range p.properties {
			if i > 0 {
				object = append(object, ',')
			}
			object = rawjson.AppendOrNull(append(object, keys[i]...), cells[at])
		}
		feature.Properties = append(object, '}')
		return out.Add(&feature)
	})
}

// readCell reuses a buffer. It grows that only as far as the file has bytes.
func readCell(in *bufio.Reader, buffer []byte) ([]byte, error) {
	size, err := binary.ReadUvarint(in)
	switch {
	case err != nil:
		return nil, err
	case size > maxCellBytes:
		return nil, fmt.Errorf("a value has %d bytes", size)
	case size <= batchBytes:
		buffer = slices.Grow(buffer[:0], int(size))[:size]
		_, err = io.ReadFull(in, buffer)
		return buffer, err
	}
	large := bytes.NewBuffer(buffer[:0])
	_, err = io.CopyN(large, in, int64(size))
	return large.Bytes(), err
}
