package durable

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Unwritten is a file system for a disk that takes no writes. It reads what is on the disk, and forgets everything that
// is written.
type Unwritten struct{ Disk }

// MkdirAll makes nothing.
func (Unwritten) MkdirAll(string, os.FileMode) error { return nil }

// ReadDir returns no names for a directory that is not there.
func (u Unwritten) ReadDir(name string) ([]string, error) {
	names, err := u.Disk.ReadDir(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}

// OpenFile opens a file for reading. What is written to it stays in memory until it is closed.
func (u Unwritten) OpenFile(name string, flag int, mode os.FileMode) (File, error) {
	if flag&(os.O_WRONLY|os.O_RDWR) == 0 {
		file, err := u.Disk.OpenFile(name, flag, mode)
		if err != nil {
			return nil, err
		}
		return unsynced{file}, nil
	}
	content, err := os.ReadFile(name)
	if err != nil && !(errors.Is(err, fs.ErrNotExist) && flag&os.O_CREATE != 0) {
		return nil, err
	}
	return &memory{content: bytes.NewReader(content)}, nil
}

// CreateTemp returns a file that is nowhere.
func (Unwritten) CreateTemp(directory, pattern string) (string, File, error) {
	return filepath.Join(directory, pattern), &memory{content: bytes.NewReader(nil)}, nil
}

// Rename does nothing.
func (Unwritten) Rename(string, string) error { return nil }

// Remove does nothing.
func (Unwritten) Remove(string) error { return nil }

// unsynced is a file that is only read.
type unsynced struct{ File }

func (unsynced) Sync() error { return nil }

// memory is a file of which only the earlier content can be read.
type memory struct{ content *bytes.Reader }

func (m *memory) Read(p []byte) (int, error)                   { return m.content.Read(p) }
func (m *memory) Write(p []byte) (int, error)                  { return len(p), nil }
func (m *memory) Seek(offset int64, whence int) (int64, error) { return m.content.Seek(offset, whence) }
func (*memory) Truncate(int64) error                           { return nil }
func (*memory) Sync() error                                    { return nil }
func (*memory) Close() error                                   { return nil }

var _ io.ReadWriteSeeker = (*memory)(nil)

// TakesNoWrites reports whether an error means that a disk is full, read-only or broken, and not that a file is wrong.
func TakesNoWrites(err error) bool {
	for _, cause := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.EIO} {
		if errors.Is(err, cause) {
			return true
		}
	}
	return false
}

// room is how much has to fit on a disk before it counts as writable. A log grows by more than that before long.
const room = 1 << 20

// TryWrite writes a file of a mebibyte to a directory, waits until it is on disk, and removes it.
func TryWrite(directory string) (err error) {
	file, err := os.CreateTemp(directory, ".room.*.new")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	if _, err := file.Write(make([]byte, room)); err != nil {
		return err
	}
	return file.Sync()
}
