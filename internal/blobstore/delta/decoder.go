package delta

import (
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
)

// Decoder turns segments into the bytes of a file.
type Decoder struct {
	codec *Codec
	base  io.ReaderAt
	// These are buffers.
	baseBytes, content []byte
}

// NewDecoder returns a decoder for segments that refer to a base, which may be nil.
func (c *Codec) NewDecoder(base io.ReaderAt) *Decoder { return &Decoder{codec: c, base: base} }

// Decode returns the content of a segment, which is valid until the next call. Its errors are ErrBase and ErrSegment.
func (d *Decoder) Decode(s Segment) ([]byte, error) {
	fromBase, err := d.readBase(s.Base)
	if err != nil {
		return nil, err
	}
	content := s.Data
	switch {
	case s.Compressed:
		content, err = d.decompress(s.Data, fromBase)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrSegment, err)
		}
	case len(s.Data) == 0:
		content = fromBase
	}
	if len(content) == 0 { // or a peer could keep a transfer alive without any progress
		return nil, fmt.Errorf("%w: it is empty", ErrSegment)
	}
	return content, nil
}

func (d *Decoder) readBase(r Range) ([]byte, error) {
	if r.Length == 0 {
		return nil, nil
	}
	if d.base == nil || r.Offset < 0 || r.Length < 0 || r.Length > maxRangeBytes {
		return nil, fmt.Errorf("%w: it refers to %d bytes at offset %d", ErrSegment, r.Length, r.Offset)
	}
	d.baseBytes = resize(d.baseBytes, r.Length)
	if n, err := d.base.ReadAt(d.baseBytes, r.Offset); n < len(d.baseBytes) {
		return nil, fmt.Errorf("%w: %v", ErrBase, err) //nolint:errorlint // callers would take the cause for one of the new file
	}
	if updateChecksum(0, d.baseBytes) != r.Checksum {
		return nil, fmt.Errorf("%w: the sender's copy differs in the %d bytes at offset %d", ErrBase, r.Length, r.Offset)
	}
	return d.baseBytes, nil
}

func (d *Decoder) decompress(frame, dictionary []byte) (content []byte, err error) {
	decompressor, pooled := d.codec.decompressors.Get().(*zstd.Decoder)
	if !pooled {
		decompressor, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(windowBytes))
		if err != nil {
			return nil, err
		}
	}
	defer d.codec.decompressors.Put(decompressor)
	option := zstd.WithDecoderDictDelete()
	if len(dictionary) > 0 {
		option = zstd.WithDecoderDictRaw(dictionaryID, dictionary)
	}
	if err := decompressor.ResetWithOptions(nil, option); err != nil {
		return nil, err
	}
	d.content, err = decompressor.DecodeAll(frame, d.content[:0])
	return d.content, err
}
