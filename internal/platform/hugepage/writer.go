// Package hugepage writes files so that Linux can map them into memory in huge pages.
package hugepage

import (
	"io"
	"slices"
)

const (
	// hugePageBytes is the size of a huge page on amd64, and on arm64 with pages of 4 KiB.
	hugePageBytes = 2 << 20
	// smallBytes is the size up to which a Writer's buffer grows with its content.
	smallBytes = 64 << 10
)

// Writer buffers the content of a new file, and writes it in whole huge pages. On a file system with large folios, Linux
// then caches and maps the file in huge pages, so that random reads cause far fewer TLB misses. A bufio.Writer does not
// keep its writes aligned.
type Writer struct {
	to     io.Writer
	buffer []byte
	err    error
}

// NewWriter returns a Writer for an empty file. The caller must call Flush after the last write.
func NewWriter(to io.Writer) *Writer { return &Writer{to: to} }

// Write implements io.Writer. After an error, all further calls fail.
func (w *Writer) Write(part []byte) (written int, err error) {
	if len(w.buffer)+len(part) > smallBytes {
		w.buffer = slices.Grow(w.buffer, hugePageBytes-len(w.buffer))
	}
	for written < len(part) && w.err == nil {
		n := min(len(part)-written, hugePageBytes-len(w.buffer))
		w.buffer = append(w.buffer, part[written:written+n]...)
		written += n
		if len(w.buffer) == hugePageBytes {
			w.err = w.Flush()
		}
	}
	return written, w.err
}

// Flush writes any buffered data to the file.
func (w *Writer) Flush() error {
	if w.err == nil && len(w.buffer) > 0 {
		_, w.err = w.to.Write(w.buffer)
		w.buffer = w.buffer[:0]
	}
	return w.err
}
