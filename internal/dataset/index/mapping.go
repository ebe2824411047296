package index

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/edsrzf/mmap-go"
)

// mapping is the content of an immutable file, which stays in memory as long as it has users.
type mapping struct {
	content []byte
	path    string
	file    fs.FileInfo // nil if the content is on the heap
	// handle is nil unless keepOpen has succeeded.
	handle  *os.File
	users   atomic.Int64
	revoked atomic.Bool
}

// openMapping maps a file if verify accepts it. The caller is its first user.
func openMapping(path string, verify func(from io.ReaderAt, size int64) error) (*mapping, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read, and the mapping outlives it
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if err := verify(file, info.Size()); err != nil {
		return nil, err
	}
	content, err := mmap.MapRegion(file, int(info.Size()), mmap.RDONLY, 0, 0)
	if err != nil {
		return nil, fmt.Errorf("mapping %s: %w", path, err)
	}
	m := newMapping(content)
	m.path = path
	m.file = info
	return m, nil
}

func newMapping(content []byte) *mapping {
	m := &mapping{content: content}
	m.users.Store(1)
	return m
}

// Retain adds a user, who has to call Close. It returns false if the last user has closed the index.
func (m *mapping) Retain() bool {
	for {
		if users := m.users.Load(); users == 0 || m.users.CompareAndSwap(users, users+1) {
			return users > 0
		}
	}
}

// Shared reports whether the index has more than one user.
func (m *mapping) Shared() bool { return m.users.Load() > 1 }

// release removes a user, and reports whether it was the last one. Then the file is unmapped.
func (m *mapping) release() bool {
	last := m.users.Add(-1) == 0
	if last && m.file != nil {
		content := mmap.MMap(m.content) // a copy: Unmap clears its receiver, which Size may still read
		_ = content.Unmap()             // it fails only for memory that is not mapped
	}
	if last && m.handle != nil {
		_ = m.handle.Close() // it was only read
	}
	return last
}

// Revoke tells the users that the index must not be served any more.
func (m *mapping) Revoke() { m.revoked.Store(true) }

// Revoked reports whether the index was damaged, or its data were removed, after it was opened.
func (m *mapping) Revoked() bool { return m.revoked.Load() }

// Intact reports whether the file is still as it was opened. If somebody wrote to it, the index is revoked. One whose
// file was only deleted can still be read.
func (m *mapping) Intact() bool {
	if m.file != nil {
		now, err := m.stat()
		if err != nil || !os.SameFile(now, m.file) {
			return false
		}
		if now.Size() != m.file.Size() || !now.ModTime().Equal(m.file.ModTime()) {
			m.Revoke()
		}
	}
	return !m.Revoked()
}

// keepOpen spends a file descriptor to save Intact the lookup of the path. Call it before the mapping is shared.
func (m *mapping) keepOpen() { m.handle = m.reopen() }

func (m *mapping) stat() (fs.FileInfo, error) {
	if m.handle == nil {
		return os.Stat(m.path)
	}
	info, err := m.handle.Stat()
	if err == nil && unlinked(info) {
		return nil, fs.ErrNotExist
	}
	return info, err
}

// Path returns the file of the index, or "" if it is in memory.
func (m *mapping) Path() string { return m.path }

// Size returns the size of the index in bytes.
func (m *mapping) Size() int64 { return int64(len(m.content)) }
