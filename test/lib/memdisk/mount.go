package memdisk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// ErrKilled is the result of every call of a process that was killed.
var ErrKilled = errors.New("the process was killed")

// Op is a kind of system call.
type Op string

// The calls that Hooks see.
const (
	Open   Op = "open"
	Read   Op = "read"
	Write  Op = "write"
	Sync   Op = "sync"
	Rename Op = "rename"
	Remove Op = "remove"
)

// Hooks let a test interfere with the calls of a process.
type Hooks struct {
	// Pause is called before and after each call, and may let other operations run.
	Pause func(Op)
	// Fail returns the error with which a call fails, or nil. It may be nil.
	Fail func(Op) error
}

// Mount is the view that one process has of a disk. It implements durable.FS.
type Mount struct {
	disk   *Disk
	hooks  Hooks
	killed bool
}

// Mount returns the file system of a new process.
func (d *Disk) Mount(hooks Hooks) *Mount { return &Mount{disk: d, hooks: hooks} }

// Kill simulates the death of the process: every later call fails and changes nothing, including calls on open files.
func (m *Mount) Kill() { m.killed = true }

// Killed reports whether Kill was called.
func (m *Mount) Killed() bool { return m.killed }

func (m *Mount) call(op Op, effect func() error) error {
	m.hooks.Pause(op)
	if m.killed {
		return ErrKilled
	}
	if m.hooks.Fail != nil {
		if err := m.hooks.Fail(op); err != nil {
			return err
		}
	}
	defer m.hooks.Pause(op)
	return effect()
}

// MkdirAll creates a directory.
func (m *Mount) MkdirAll(name string, _ os.FileMode) error {
	m.disk.directories[filepath.Clean(name)] = true
	return nil
}

// ReadDir returns the names of the files in a directory, sorted.
func (m *Mount) ReadDir(name string) (names []string, err error) {
	for _, path := range m.disk.Paths() {
		if filepath.Dir(path) == filepath.Clean(name) {
			names = append(names, filepath.Base(path))
		}
	}
	return names, nil
}

// OpenFile opens a file or a directory. Of the flags it heeds only os.O_CREATE.
func (m *Mount) OpenFile(name string, flag int, _ os.FileMode) (durable.File, error) {
	f := &file{mount: m, path: filepath.Clean(name)}
	err := m.call(Open, func() error {
		f.inode = m.disk.names[f.path]
		if f.inode != nil || m.disk.directories[f.path] {
			return nil
		}
		if flag&os.O_CREATE == 0 {
			return fs.ErrNotExist
		}
		f.inode = &inode{}
		m.disk.names[f.path] = f.inode
		return nil
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// CreateTemp creates a file with a new name.
func (m *Mount) CreateTemp(directory, pattern string) (string, durable.File, error) {
	m.disk.temporaries++
	name := filepath.Join(directory, strings.Replace(pattern, "*", strconv.Itoa(m.disk.temporaries), 1))
	f, err := m.OpenFile(name, os.O_CREATE, 0)
	return name, f, err
}

// Rename moves a file, and replaces any other with the new name.
func (m *Mount) Rename(from, to string) error {
	return m.call(Rename, func() error {
		if m.disk.names[from] == nil {
			return fs.ErrNotExist
		}
		m.disk.names[to] = m.disk.names[from]
		delete(m.disk.names, from)
		return nil
	})
}

// Remove deletes a name. Open files stay readable.
func (m *Mount) Remove(name string) error {
	return m.call(Remove, func() error {
		if m.disk.names[name] == nil {
			return fs.ErrNotExist
		}
		delete(m.disk.names, name)
		return nil
	})
}

// file is an open file, or a directory if it has no inode.
type file struct {
	mount  *Mount
	path   string
	inode  *inode
	offset int
}

// Read implements io.Reader.
func (f *file) Read(p []byte) (n int, err error) {
	err = f.mount.call(Read, func() error {
		if f.offset >= len(f.inode.data) {
			return io.EOF
		}
		n = copy(p, f.inode.data[f.offset:])
		f.offset += n
		return nil
	})
	return n, err
}

// Write implements io.Writer.
func (f *file) Write(p []byte) (n int, err error) {
	err = f.mount.call(Write, func() error {
		f.resize(max(len(f.inode.data), f.offset+len(p)))
		n = copy(f.inode.data[f.offset:], p)
		f.offset += n
		return nil
	})
	return n, err
}

// Truncate sets the size.
func (f *file) Truncate(size int64) error {
	return f.mount.call(Write, func() error {
		f.resize(int(size))
		return nil
	})
}

func (f *file) resize(size int) {
	data := make([]byte, size)
	copy(data, f.inode.data)
	f.inode.data = data
}

// Seek implements io.Seeker.
func (f *file) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += int64(f.offset)
	case io.SeekEnd:
		offset += int64(len(f.inode.data))
	}
	f.offset = int(offset)
	return offset, nil
}

// Sync makes the content of a file, or the names in a directory, survive a power loss.
func (f *file) Sync() error {
	return f.mount.call(Sync, func() error {
		if f.inode == nil {
			f.mount.disk.syncDirectory(f.path)
		} else {
			f.inode.synced = slices.Clone(f.inode.data)
		}
		return nil
	})
}

// Close implements io.Closer.
func (f *file) Close() error { return nil }
