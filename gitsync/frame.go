package gitsync

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"time"
)

// The child sends frames: the length of a header, the header in JSON, and the contents that it announces. The parent
// sends the job, and a JSON reply to each call of the child. It limits all sizes, because it does not trust the child:
// the child reads data that nobody checked.

// maxHeaderBytes bounds paths, history and contributors.
const maxHeaderBytes = 32 * mib

type frameKind int

const (
	// frameResult carries either a Result and its Files, or an Error. An Error sent before frameReady fails all requests.
	frameResult frameKind = iota
	// frameReady says that the commit was fetched.
	frameReady
	// frameProgress has the Size that was unpacked since the last one.
	frameProgress
	// frameChoose has Files, and requests a Selection.
	frameChoose
	// frameStored queries which of the IDs are stored.
	frameStored
	// framePut begins a data file with an ID and a Size, and requests its hash. Its content follows in frameChunks, up to
	// one without a Size, which may have an Error.
	framePut
	frameChunk
	// frameEvent has an Event for the log.
	frameEvent
	// frameCache has a Query.
	frameCache
)

type frameHeader struct {
	Kind   frameKind
	Error  *wireError `json:",omitempty"`
	Result *Result    `json:"Reading,omitempty"` // the worker may be a binary of another release
	Files  []wireFile `json:",omitempty"`
	// Policy says that the policy follows the files, with Size bytes.
	Policy bool     `json:",omitempty"`
	IDs    []string `json:",omitempty"`
	ID     string   `json:",omitempty"`
	Size   int64    `json:",omitempty"`

	Query cacheQuery  `json:",omitzero"`
	Event mirrorEvent `json:",omitzero"`
}

type wireFile struct {
	Path   string
	Size   int64
	SHA256 string `json:",omitempty"`
	// Stored says that the content is left out, because the parent has it.
	Stored bool `json:",omitempty"`
}

// reply is the parent's response to a call from the child.
type reply struct {
	Error     *wireError
	Selection Selection
	// SameData stands for a Selection.Data that equals the request's DeployedData.
	SameData bool                  `json:",omitempty"`
	Stored   map[string]storedBlob `json:",omitempty"`
	SHA256   string
	Cached   cacheResult `json:",omitzero"`
}

// wireError is an error of this package in a form that survives the pipe.
type wireError struct {
	Code   string
	Text   string
	Path   string
	Reason string
	// Until is the time of the server's Retry-After, or zero.
	Until time.Time
}

// writeResult writes the result of a request.
func writeResult(to io.Writer, result *Result, failed error) error {
	if failed != nil {
		return writeFrame(to, frameHeader{Error: packError(failed)})
	}
	bare := *result
	bare.Files = nil
	bare.Policy = nil
	files, contents := packFiles(result.Files)
	header := frameHeader{Result: &bare, Files: files, Policy: result.Policy != nil, Size: int64(len(result.Policy))}
	return writeFrame(to, header, append(contents, result.Policy)...)
}

func packFiles(files []File) (packed []wireFile, contents [][]byte) {
	packed = slices.Grow(packed, len(files))
	contents = slices.Grow(contents, len(files))
	for _, file := range files {
		packed = append(packed, wireFile{
			Path: file.Path, SHA256: file.SHA256, Size: max(file.Size, int64(len(file.Content))), Stored: file.Content == nil,
		})
		contents = append(contents, file.Content)
	}
	return packed, contents
}

func writeFrame(to io.Writer, header frameHeader, contents ...[]byte) error {
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	if len(text) > math.MaxInt32 {
		return fmt.Errorf("header of %d bytes", len(text))
	}
	_, err = to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	for _, part := range contents {
		if err == nil && len(part) > 0 {
			_, err = to.Write(part)
		}
	}
	return err
}

func readHeader(from io.Reader) (frameHeader, error) {
	var header frameHeader
	var prefix [4]byte
	if _, err := io.ReadFull(from, prefix[:]); err != nil {
		return header, fmt.Errorf("%w: no result", ErrWorker)
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size > maxHeaderBytes {
		return header, fmt.Errorf("%w: header of %d bytes", ErrWorker, size)
	}
	// The buffer grows as the data arrive, so that a wrong length alone costs no memory.
	var text bytes.Buffer
	if n, err := io.CopyN(&text, from, int64(size)); err != nil {
		return header, fmt.Errorf("%w: result truncated after %d bytes", ErrWorker, n)
	}
	if err := json.Unmarshal(text.Bytes(), &header); err != nil {
		return header, fmt.Errorf("%w: %w", ErrWorker, err)
	}
	return header, nil
}

var (
	errOversized       = fmt.Errorf("%w: more content than allowed", ErrWorker)
	errTruncated       = fmt.Errorf("%w: content cut off", ErrWorker)
	errUnexpectedFrame = fmt.Errorf("%w: an unexpected message", ErrWorker)
)

// readResult reads the rest of what writeResult wrote. A result that is cut off or oversized is ErrWorker.
func (h frameHeader) readResult(from io.Reader, limits Limits) (result *Result, err error) {
	if h.Error != nil {
		return nil, h.Error.unpack()
	}
	result = h.Result
	if result == nil {
		return nil, fmt.Errorf("%w: incomplete header", ErrWorker)
	}
	result.Files, err = h.files(from, limits)
	if err == nil && h.Policy {
		result.Policy, err = readContent(from, h.Size, maxPolicyBytes)
	}
	if err != nil {
		return nil, err
	}
	return result, nil
}

// files reads the files that the header announces.
func (h frameHeader) files(from io.Reader, limits Limits) (files []File, err error) {
	if len(h.Files) > limits.MaxFiles {
		return nil, errOversized
	}
	left := limits.MaxBundleBytes
	files = slices.Grow(files, len(h.Files))
	for _, f := range h.Files {
		file := File{Path: f.Path}
		if f.SHA256 != "" {
			file.SHA256 = f.SHA256
			file.Size = f.Size
		}
		if !f.Stored {
			file.Content, err = readContent(from, f.Size, min(left, limits.MaxFileBytes))
			if err != nil {
				return nil, err
			}
			left -= f.Size
		}
		files = append(files, file)
	}
	return files, nil
}

func readContent(from io.Reader, size, limit int64) ([]byte, error) {
	if size < 0 || size > limit {
		return nil, errOversized
	}
	content := make([]byte, size)
	if _, err := io.ReadFull(from, content); err != nil {
		return nil, errTruncated
	}
	return content, nil
}

// chunkReader reads the content that follows a framePut.
type chunkReader struct {
	from     io.Reader
	progress func(bytes int64)
	// inChunk and afterChunk are the bytes that are still to come.
	inChunk, afterChunk int64
	err                 error
}

func (r *chunkReader) Read(p []byte) (int, error) {
	for r.inChunk == 0 && r.err == nil {
		r.err = r.next()
	}
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.from.Read(p[:min(int64(len(p)), r.inChunk)])
	r.inChunk -= int64(n)
	if err != nil {
		r.err = errTruncated
	}
	return n, r.err
}

func (r *chunkReader) next() error {
	header, err := readHeader(r.from)
	switch {
	case err != nil:
		return err
	case header.Kind == frameProgress:
		r.progress(header.Size)
	case header.Kind != frameChunk:
		return errUnexpectedFrame
	case header.Error != nil:
		return header.Error.unpack()
	case header.Size < 0 || header.Size > r.afterChunk:
		return errOversized
	case header.Size > 0:
		r.inChunk = header.Size
		r.afterChunk -= header.Size
	case r.afterChunk > 0:
		return errTruncated
	default:
		return io.EOF
	}
	return nil
}
