package durable

import (
	"io"
	"os"
)

// Directories is the part of a file system that creates and lists directories.
type Directories interface {
	// MkdirAll creates a directory and its parents, if they do not exist.
	MkdirAll(name string, mode os.FileMode) error
	// ReadDir returns the names in a directory, sorted.
	ReadDir(name string) ([]string, error)
}

// FS has the functions of a file system that are needed to store files safely.
// Disk is the machine's own file system, and the simulator has one that loses
// what was not synced. Names and errors are the same as in package os.
type FS interface {
	Directories
	// OpenFile opens a file. It can also open a directory, but only to call Sync.
	OpenFile(name string, flag int, mode os.FileMode) (File, error)
	// CreateTemp creates a new file with mode 0600. A random text replaces the
	// last * of the pattern.
	CreateTemp(directory, pattern string) (name string, file File, err error)
	Rename(from, to string) error
	Remove(name string) error
}

// File is an open file.
type File interface {
	io.ReadWriteCloser
	io.Seeker
	Truncate(size int64) error
	// Sync returns when the content of the file, or the names in the directory, are on disk.
	Sync() error
}

// Disk is the machine's own file system.
type Disk struct{}

// MkdirAll calls os.MkdirAll.
func (Disk) MkdirAll(name string, mode os.FileMode) error { return os.MkdirAll(name, mode) }

// ReadDir returns the names from os.ReadDir.
func (Disk) ReadDir(name string) ([]string, error) {
	entries, err := os.ReadDir(name)
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names, err
}

// OpenFile calls os.OpenFile.
func (Disk) OpenFile(name string, flag int, mode os.FileMode) (File, error) {
	file, err := os.OpenFile(name, flag, mode)
	if err != nil {
		return nil, err // a nil *os.File in the interface would not be nil
	}
	return file, nil
}

// CreateTemp calls os.CreateTemp.
func (Disk) CreateTemp(directory, pattern string) (string, File, error) {
	file, err := os.CreateTemp(directory, pattern)
	if err != nil {
		return "", nil, err
	}
	return file.Name(), file, nil
}

// Rename is like os.Rename.
func (Disk) Rename(from, to string) error { return rename(from, to) }

// Remove calls os.Remove.
func (Disk) Remove(name string) error { return os.Remove(name) }
