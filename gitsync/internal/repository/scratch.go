package repository

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

const (
	// maxScratchMemory limits the memory for bases of deltas. Larger ones are kept in files.
	maxScratchMemory = 32 << 20
	// maxScratchFiles bounds the sum of those files.
	maxScratchFiles = 2 << 30
)

// scratch keeps contents for a short time, in memory or in temporary files.
type scratch struct {
	// dir is the folder of the files. Each is unlinked right after it was made, so that it disappears when it is
	// closed.
	dir      string
	memory   int64
	files    int64
	progress Progress
}

// scratchFile is temporary storage that is written once from beginning to end, and then read at any offset.
type scratchFile struct {
	at   io.ReaderAt
	size int64

	written int64
	data    []byte
	file    *os.File
	scratch *scratch
}

// reserve reserves space for an object of at most this size.
func (s *scratch) reserve(size int64) (*scratchFile, error) {
	if s.memory+size <= maxScratchMemory {
		s.memory += size
		k := &scratchFile{size: size, data: make([]byte, size), scratch: s}
		k.at = bytes.NewReader(k.data)
		return k, nil
	}
	if s.files+size > maxScratchFiles {
		return nil, fmt.Errorf("%w: its deltas need more than %d bytes at once", failure.ErrTransferSize, int64(maxScratchFiles))
	}
	file, err := os.CreateTemp(s.dir, "tmp_base_*")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		_ = file.Close()
		return nil, err
	}
	s.files += size
	return &scratchFile{at: file, size: size, file: file, scratch: s}, nil
}

// Write implements io.Writer.
func (k *scratchFile) Write(p []byte) (int, error) {
	if k.written+int64(len(p)) > k.size {
		return 0, io.ErrShortWrite
	}
	var n int
	var err error
	if k.file != nil {
		n, err = k.file.Write(p)
	} else {
		n = copy(k.data[k.written:], p)
	}
	k.written += int64(n)
	k.scratch.progress.add(n)
	return n, err
}

// release frees the space. It does nothing on nil.
func (k *scratchFile) release() {
	if k == nil || k.scratch == nil {
		return
	}
	if k.file != nil {
		k.scratch.files -= k.size
		_ = k.file.Close() // it is removed already
	} else {
		k.scratch.memory -= k.size
	}
	k.scratch = nil
	k.data = nil
	k.at = nil
}
