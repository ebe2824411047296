package index

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"unsafe"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// An index is written from front to back, so that it can go through a pipe:
//
//	blocks     for each 4,096 features: their ids, geometries and properties as JSON, and then their entries
//	arrays     the ids' hashes, the features without a geometry, and the R-tree
//	metadata   as JSON; it says where the blocks and arrays are
//	trailer    the size of the metadata, the Version, and a CRC-32C of all that is before it
//
// The index of a capture can also have each geometry as its table stores it, and a second R-tree for those; see storage.go.
// A geometry that was cut at the antimeridian is also stored whole; see uncut.go.
//
// Arrays are used where they lie, so they are aligned and in the byte order of the machine. On a machine with another
// order the trailer does not fit, and the index is built again.

// Version changes with the layout, and whenever the same input gives another index, apart from optional metadata.
// Indexes of another version are built again, for which the layers of a starting node have to wait.
const Version = 1

const (
	blockFeatures = 4096
	alignment     = 8
	trailerBytes  = 12
)

// errDamaged says that a file is not an index as this build wrote it.
var errDamaged = errors.New("the index is damaged")

// entry describes one feature. Its three parts follow each other from offset on.
type entry struct {
	box                      box
	offset                   uint64
	id, geometry, properties uint32 // lengths
	line                     uint32 // in a text file, or 0
}

// span is the place of an array.
type span struct{ Offset, Bytes uint64 }

// metadata is all that is known about the features as a whole.
type metadata struct {
	Dialect  model.Dialect
	Files    []origin // empty if messages need not name the file
	Count    int
	Extent   *geo.BBox
	Types    map[string]int // for each geometry type, the first feature that has it
	Summary  summary
	IDColumn string // for which IDs was made
	TextIDs  bool
	Systems  []int // the EPSG codes of the files; 0 stands for a system without a known one
	// SystemName names the first of the Systems that has no code.
	SystemName  string `json:",omitempty"`
	Detected    map[string]string
	Hidden      []string `json:",omitempty"` // see reader.Schema
	SkippedRows int      `json:",omitempty"` // see reader.Schema
	CodePage    string   `json:",omitempty"` // see reader.Schema
	// GeometryDialect is as in Options.
	GeometryDialect model.Dialect `json:",omitempty"`

	Incomplete              bool
	Positions               []geo.Finding // findings about coordinates that do not fit the CRS
	Flaws, Repairs, Remarks notes
	// RemarkTopics classifies each of Remarks.First. An index of an earlier build has none.
	RemarkTopics []remarkTopic `json:",omitempty"`

	// KeyColumn is the column of the table from which a capture has its ids.
	KeyColumn string `json:",omitempty"`
	// Traits are those of a capture's table. StorageLevels are the levels of the R-tree of its storage geometries.
	Traits        reader.Traits `json:",omitzero"`
	StorageLevels []span        `json:",omitempty"`

	// These are set from dialects.Defects on.
	Defects    *defectTable `json:",omitempty"`
	Schemaless bool         `json:",omitempty"`

	// Uncut is the array of uncutEntry, in the order of the features.
	Uncut span `json:",omitzero"`

	Blocks, Levels        []span
	IDs, Placeless, Items span
}

// remarkTopic has the fields of a geo.Finding with the same names.
type remarkTopic struct {
	Topic string
	Count int
}

// origin is one of several files, with the first feature that comes from it.
type origin struct {
	Path  string
	First int
}

// describeFeature names a feature for people.
func (m *metadata) describeFeature(feature, line int) string {
	origin := m.origin(feature, line)
	file := ""
	if origin.File != "" {
		file = " of " + origin.File
	}
	if line > 0 {
		return fmt.Sprintf("line %d%s", line, file)
	}
	return fmt.Sprintf("features[%d]%s", origin.Record-1, file)
}

// notes are the first of any number of messages.
type notes struct {
	First []string
	Count int
}

func (n notes) String() string {
	text := strings.Join(n.First, "; ")
	if more := n.Count - len(n.First); more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}

// element is what arrays consist of. None has a pointer or padding.
type element interface {
	entry | uncutEntry | box32 | uint32 | uint64
}

// arrayAt returns an array of an index without a copy. It sets damaged if the span is not that of an array.
func arrayAt[T element](content []byte, s span, damaged *bool) []T {
	size := uint64(len(content))
	if s.Offset%alignment != 0 || s.Offset > size || s.Bytes > size-s.Offset {
		*damaged = true
		return nil
	}
	var one T
	if s.Bytes == 0 {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&content[s.Offset])), s.Bytes/uint64(unsafe.Sizeof(one))) //nolint:gosec // bounds and alignment are checked
}

// output writes an index. It keeps the first error.
type output struct {
	to     io.Writer
	buffer []byte
	offset uint64
	sum    uint32
	err    error
}

func checksum(sum uint32, data []byte) uint32 {
	return crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), data)
}

func (o *output) write(data []byte) {
	const bufferBytes = 256 << 10
	o.offset += uint64(len(data))
	for len(data) > 0 {
		n := min(len(data), bufferBytes-len(o.buffer))
		o.buffer = append(o.buffer, data[:n]...)
		data = data[n:]
		if len(o.buffer) == bufferBytes {
			o.flush()
		}
	}
}

func (o *output) flush() {
	if o.err == nil {
		o.sum = checksum(o.sum, o.buffer)
		_, o.err = o.to.Write(o.buffer)
	}
	o.buffer = o.buffer[:0]
}

// writeArray begins an array.
func writeArray[T element](o *output, values []T) span {
	var padding [alignment]byte
	o.write(padding[:-o.offset%alignment])
	s := span{Offset: o.offset}
	extendArray(o, &s, values)
	return s
}

// extendArray adds to the array that was written last.
func extendArray[T element](o *output, s *span, values []T) {
	if len(values) > 0 {
		o.write(unsafe.Slice((*byte)(unsafe.Pointer(&values[0])), len(values)*int(unsafe.Sizeof(values[0])))) //nolint:gosec // the same memory, as bytes
	}
	s.Bytes = o.offset - s.Offset
}

// finish writes the metadata and the trailer.
func (o *output) finish(meta any) error {
	text, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	o.write(binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(text, uint32(len(text))), Version))
	o.flush()
	o.write(binary.NativeEndian.AppendUint32(nil, o.sum))
	o.flush()
	return o.err
}

// verify checks the checksum of a whole file, and decodes its metadata.
func verify(from io.ReaderAt, size int64, meta any) error {
	var trailer struct{ Bytes, Version, Sum uint32 }
	if size < trailerBytes {
		return errDamaged
	}
	if err := binary.Read(io.NewSectionReader(from, size-trailerBytes, trailerBytes), binary.NativeEndian, &trailer); err != nil {
		return err
	}
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	if _, err := io.CopyBuffer(sum, io.NewSectionReader(from, 0, size-crc32.Size), make([]byte, min(size, 256<<10))); err != nil {
		return err
	}
	if trailer.Version != Version || trailer.Sum != sum.Sum32() {
		return errDamaged
	}
	if err := json.NewDecoder(io.NewSectionReader(from, size-trailerBytes-int64(trailer.Bytes), int64(trailer.Bytes))).Decode(meta); err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	return nil
}

// readMetadata verifies a whole index, and returns its metadata.
func readMetadata(from io.ReaderAt, size int64) (m metadata, err error) {
	if err := verify(from, size, &m); err != nil {
		return m, err
	}
	m.Summary.byName = make(map[string]*column, len(m.Summary.Columns))
	for _, c := range m.Summary.Columns {
		m.Summary.byName[c.Name] = c
	}
	return m, nil
}
