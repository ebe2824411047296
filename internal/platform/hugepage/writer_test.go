package hugepage

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
)

// recorder keeps what is written to it, and fails its first write with err.
type recorder struct {
	content []byte
	sizes   []int
	err     error
}

func (r *recorder) Write(part []byte) (int, error) {
	r.sizes = append(r.sizes, len(part))
	if r.err != nil && len(r.sizes) == 1 {
		return 0, r.err
	}
	r.content = append(r.content, part...)
	return len(part), nil
}

func TestWriterWritesWholeHugePages(t *testing.T) {
	const page = 2 << 20
	for size, want := range map[int][]int{0: nil, 100: {100}, page: {page}, 2*page + 7: {page, page, 7}} {
		content := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(content)
		for _, partBytes := range []int{33, 300_001, 3 * page} {
			file := &recorder{}
			w := NewWriter(file)
			for part := range slices.Chunk(content, partBytes) {
				if n, err := w.Write(part); n != len(part) || err != nil {
					t.Fatalf("wrote %d of %d bytes: %v", n, len(part), err)
				}
			}
			if err := w.Flush(); err != nil || !slices.Equal(file.sizes, want) || !bytes.Equal(file.content, content) {
				t.Errorf("%d bytes in parts of %d: writes of %v, want %v with the same content: %v", size, partBytes, file.sizes, want, err)
			}
			if size == 100 && cap(w.buffer) > 1000 {
				t.Errorf("a file of 100 bytes takes a buffer of %d", cap(w.buffer))
			}
		}
	}
}

func TestWriterLeavesNoGapAfterAnError(t *testing.T) {
	for _, size := range []int{1, 2 * hugePageBytes} {
		file := &recorder{err: syscall.ENOSPC}
		w := NewWriter(file)
		_, err := w.Write(make([]byte, size))
		if size > 1 && !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("Write of %d bytes: %v", size, err)
		}
		flushErr := w.Flush()
		_, err = w.Write([]byte{1})
		if !errors.Is(flushErr, syscall.ENOSPC) || !errors.Is(err, syscall.ENOSPC) || len(file.content) > 0 {
			t.Errorf("after %d bytes: Flush: %v, Write: %v, %d bytes in the file", size, flushErr, err, len(file.content))
		}
	}
}
