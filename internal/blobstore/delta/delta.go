// Package delta encodes a file for a receiver that has a similar one, the base.
//
// The sender has both files. It describes the new one as a stream of segments, each of which is one of these:
//
//   - A copy of a range of the base, wherever the two files are equal.
//   - A zstd frame, whose dictionary is the part of the base that resembles it. This covers formats in which one inserted
//     row changes a few bytes of every later row, such as the record numbers of a Shapefile.
//   - The bytes themselves, if they do not compress, or if the link is at least half as fast as the compressor.
//
// No segment depends on an earlier one, so a transfer can resume at any byte. A segment has the checksum of its range of the
// base. A damaged base therefore never puts bytes into the result that the sender's file lacks.
package delta

import (
	"errors"
	"hash/crc32"
	"slices"
	"sync"
)

const (
	// blockBytes is the most content that a segment with data has.
	blockBytes = 64 << 10
	// maxRangeBytes limits a range of the base. The receiver holds it in memory, and sees progress after each.
	maxRangeBytes = 1 << 20
	// windowBytes holds a block and its dictionary. It also limits what a frame can make the receiver allocate.
	windowBytes = 256 << 10
	// dictionaryID is 0, which leaves the id out of each frame.
	dictionaryID = 0
)

var (
	// ErrBase means that the receiver's base cannot be read, or differs from the sender's.
	ErrBase = errors.New("the previous version of the file cannot be used")
	// ErrSegment means that a segment is malformed.
	ErrSegment = errors.New("a segment of the file is malformed")
)

// Segment is a part of a file, and never an empty one. Without Data, it is a copy of Base.
type Segment struct {
	Data []byte
	// Compressed means that Data is a zstd frame. Its dictionary is Base, unless that is empty.
	Compressed bool
	Base       Range
}

// Range is a part of the base, in bytes.
type Range struct {
	Offset, Length int64
	// Checksum is the CRC-32C of these bytes.
	Checksum uint32
}

// Codec creates encoders and decoders, and reuses their compressors, which are much larger than a small file. The zero value
// is ready, and safe for concurrent use. No transfer ever waits for another (I22).
type Codec struct {
	compressors   sync.Pool // of *zstd.Encoder
	decompressors sync.Pool // of *zstd.Decoder
}

// resize returns a buffer of a length, and reuses the old one if it can.
func resize(buffer []byte, length int64) []byte {
	return slices.Grow(buffer[:0], int(length))[:length]
}

func updateChecksum(checksum uint32, content []byte) uint32 {
	return crc32.Update(checksum, crc32.MakeTable(crc32.Castagnoli), content) // the table is built only once
}
