package versioncodec

import (
	"errors"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

// Errors of Decompress.
var (
	// ErrSize means that a version has another size than the one given, or is
	// larger than the limit.
	ErrSize = errors.New("the content has another size than was said")
	// errCompressed means that the bytes are not a complete zstd stream.
	errCompressed = errors.New("the compressed content is damaged")
)

// maxWindow is the window of the encoder's level, bytes: a stream that needs more was not written by Compress.
const maxWindow = 8 << 20

// Compressor compresses many encodings. Creating one takes as long as compressing a small version a hundred times. Many
// goroutines may use it; they take turns.
type Compressor struct{ encoder *zstd.Encoder }

// NewCompressor returns a Compressor.
func NewCompressor() Compressor {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedDefault))
	if err != nil {
		// The options are constant, so this error does not depend on the input.
		panic(fmt.Sprintf("the options of zstd do not fit together: %v", err))
	}
	return Compressor{encoder}
}

// Compress compresses an encoding with zstd. Equal input gives equal output only within one build: the digest is
// therefore of the encoding, not of the compressed bytes.
func (c Compressor) Compress(encoded []byte) []byte {
	return c.encoder.EncodeAll(encoded, make([]byte, 0, len(encoded)/2))
}

// Compress compresses an encoding with a new Compressor.
func Compress(encoded []byte) []byte { return NewCompressor().Compress(encoded) }

// Decompress reverses Compress. rawSize is the exact size of the encoding in bytes, and at most limit. Decompress never
// allocates more memory than that for the result, whatever the stream says. The errors are ErrSize and errCompressed,
// with the same text on every build, because state machines return them in results.
func Decompress(compressed []byte, rawSize, limit int64) ([]byte, error) {
	if rawSize < 0 || rawSize > limit {
		return nil, fmt.Errorf("%w: %d bytes, at most %d are taken", ErrSize, rawSize, limit)
	}
	decoder, err := zstd.NewReader(nil,
		zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxMemory(uint64(max(rawSize, maxWindow))),
		zstd.WithDecoderMaxWindow(maxWindow),
		zstd.WithDecodeAllCapLimit(true),
	)
	if err != nil {
		return nil, fmt.Errorf("the options of zstd do not fit together: %w", err)
	}
	defer decoder.Close()
	raw, err := decoder.DecodeAll(compressed, make([]byte, 0, rawSize))
	switch {
	case errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return nil, fmt.Errorf("%w: more than %d bytes", ErrSize, rawSize)
	case err != nil:
		return nil, errCompressed
	case int64(len(raw)) != rawSize:
		return nil, fmt.Errorf("%w: %d bytes, not %d", ErrSize, len(raw), rawSize)
	}
	return raw, nil
}
