package delta

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
)

const (
	// minCopyBytes is the shortest copy that is worth its own segment. The dictionary finds shorter ones.
	minCopyBytes = 2 << 10
	// minCompressBytes is the shortest block that is worth compressing.
	minCompressBytes = 256
	// patience is the number of blocks in a row that are searched for in vain, before only every eighth one is, and none gets
	// a dictionary. A file that changed completely then costs little more than a new one.
	patience = 16
)

// Options say what the receiver has and understands.
type Options struct {
	// Offset is the position in the file of the first byte that is written.
	Offset int64
	// Compress allows compressed segments.
	Compress bool
	// Base is the sender's copy of the receiver's base, or nil. If a read fails, the encoder continues without it.
	Base *io.SectionReader
}

// Encoder turns the bytes of a file into segments.
type Encoder struct {
	codec    *Codec
	send     func(Segment) error
	compress bool
	speeds   speeds

	// pending has the bytes that were written and not encoded yet. They begin at offset.
	pending []byte
	offset  int64

	base *io.SectionReader
	// shift is the distance from a byte of the file to the place in the base where it is expected.
	shift int64
	// index is nil until a block is not where it was expected.
	index *index
	// misses counts the blocks since the last one that the base had.
	misses int
	// run is the copy that is not sent yet, because the next block may continue it.
	run Range

	// compressor is nil until it is needed. The other two are buffers.
	compressor *zstd.Encoder
	frame      bytes.Buffer
	baseBytes  []byte
}

// NewEncoder returns an encoder that passes each segment to send, which must not retain its Data. The time that send takes
// tells the encoder the speed of the link. The caller writes the file, and then calls Flush.
func (c *Codec) NewEncoder(options Options, send func(Segment) error) *Encoder {
	return &Encoder{codec: c, send: send, compress: options.Compress, offset: options.Offset, base: options.Base}
}

// Write adds the next bytes of the file.
func (e *Encoder) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(len(rest), blockBytes-len(e.pending))
		e.pending = append(e.pending, rest[:n]...)
		rest = rest[n:]
		if len(e.pending) < blockBytes {
			break
		}
		if err := e.encodeNext(); err != nil {
			return len(p) - len(rest), err
		}
	}
	return len(p), nil
}

// Flush sends all that was written.
func (e *Encoder) Flush() error {
	defer e.releaseCompressor()
	for len(e.pending) > 0 {
		if err := e.encodeNext(); err != nil {
			return err
		}
	}
	return e.sendRun()
}

// encodeNext encodes the start of the pending bytes if the base has it, and otherwise all of them.
func (e *Encoder) encodeNext() (err error) {
	block := e.pending
	_, expected := e.readBase(e.offset+e.shift, len(block))
	equal := commonPrefix(block, expected)
	if equal >= min(minCopyBytes, len(block)) {
		block = block[:equal]
		err = e.addToRun(block)
	} else {
		err = e.sendBlock(block)
	}
	e.offset += int64(len(block))
	e.pending = e.pending[:copy(e.pending, e.pending[len(block):])]
	return err
}

func commonPrefix(a, b []byte) int {
	const stride = 256 // bytes.Equal is many times as fast as a loop
	limit := min(len(a), len(b))
	n := 0
	for n+stride <= limit && bytes.Equal(a[n:n+stride], b[n:n+stride]) {
		n += stride
	}
	for n < limit && a[n] == b[n] {
		n++
	}
	return n
}

// readBase returns the part of a range that is within the base, and where that begins. It is valid until the next call.
func (e *Encoder) readBase(offset int64, length int) (start int64, content []byte) {
	if e.base == nil {
		return 0, nil
	}
	start = max(offset, 0)
	end := min(offset+int64(length), e.base.Size())
	if start >= end {
		return 0, nil
	}
	e.baseBytes = resize(e.baseBytes, end-start)
	if n, _ := e.base.ReadAt(e.baseBytes, start); n < len(e.baseBytes) {
		e.base = nil // it was deleted, or the disk fails
		return 0, nil
	}
	return start, e.baseBytes
}

// addToRun notes that the base has the next bytes where they were expected.
func (e *Encoder) addToRun(content []byte) error {
	if e.run.Length+int64(len(content)) > maxRangeBytes {
		if err := e.sendRun(); err != nil {
			return err
		}
	}
	if e.run.Length == 0 {
		e.run.Offset = e.offset + e.shift
	}
	e.misses = 0
	e.run.Length += int64(len(content))
	e.run.Checksum = updateChecksum(e.run.Checksum, content)
	return nil
}

func (e *Encoder) sendRun() error {
	if e.run.Length == 0 {
		return nil
	}
	segment := Segment{Base: e.run}
	e.run = Range{}
	return e.send(segment)
}

// sendBlock sends a block that differs from what was expected in the base.
func (e *Encoder) sendBlock(block []byte) error {
	if err := e.sendRun(); err != nil {
		return err
	}
	e.realign(block)
	segment := Segment{Data: block}
	if e.compress && len(block) >= minCompressBytes && e.speeds.compressionPays() {
		compressed, err := e.compressBlock(block)
		if err != nil {
			return err
		}
		if len(compressed.Data) < len(block) {
			segment = compressed
		}
	}
	begun := time.Now()
	err := e.send(segment)
	e.speeds.link.add(len(segment.Data), time.Since(begun))
	return err
}

// realign looks for a block in the base. If it is not found, it is probably new, or near the place where it was expected.
func (e *Encoder) realign(block []byte) {
	if e.base == nil {
		return
	}
	if e.index == nil {
		e.index = newIndex(e.base)
	}
	if e.index.extend() != nil {
		e.base = nil
		return
	}
	e.misses++
	if e.misses > patience && e.misses%8 != 0 {
		return
	}
	if shift, found := e.index.locate(block, e.offset); found {
		e.shift = shift
		e.misses = 0
	}
}

func (e *Encoder) compressBlock(block []byte) (Segment, error) {
	begun := time.Now()
	if err := e.acquireCompressor(); err != nil {
		return Segment{}, err
	}
	start, dictionary := e.dictionaryFor(block)
	option := zstd.WithEncoderDictDelete()
	if len(dictionary) > 0 {
		option = zstd.WithEncoderDictRaw(dictionaryID, dictionary)
	}
	e.frame.Reset()
	if err := e.compressor.ResetWithOptions(&e.frame, option); err != nil {
		return Segment{}, err
	}
	_, err := e.compressor.Write(block)
	err = errors.Join(err, e.compressor.Close())
	e.speeds.compressor.add(len(block), time.Since(begun))
	used := Range{Offset: start, Length: int64(len(dictionary)), Checksum: updateChecksum(0, dictionary)}
	return Segment{Data: e.frame.Bytes(), Compressed: true, Base: used}, err
}

// dictionaryFor returns the part of the base that may resemble a block, and where it begins. A dictionary halves the speed of
// the compressor, so there is none while the base has nothing like the file.
func (e *Encoder) dictionaryFor(block []byte) (start int64, content []byte) {
	if e.misses > patience {
		return 0, nil
	}
	return e.readBase(e.offset+e.shift-marginBytes, len(block)+2*marginBytes)
}

func (e *Encoder) acquireCompressor() (err error) {
	if e.compressor == nil {
		e.compressor, _ = e.codec.compressors.Get().(*zstd.Encoder)
	}
	if e.compressor == nil {
		e.compressor, err = zstd.NewWriter(nil,
			zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(windowBytes),
			zstd.WithLowerEncoderMem(true),
			zstd.WithEncoderCRC(false), // the receiver checks the SHA-256 of the result
		)
	}
	return err
}

func (e *Encoder) releaseCompressor() {
	if e.compressor != nil {
		e.codec.compressors.Put(e.compressor)
		e.compressor = nil
	}
}
