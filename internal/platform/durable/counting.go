package durable

import (
	"os"
	"sync/atomic"
)

// Counting is a file system that counts the fsyncs of its files and directories.
type Counting struct {
	FS

	Syncs *atomic.Uint64
}

// OpenFile implements FS.
func (c Counting) OpenFile(name string, flag int, mode os.FileMode) (File, error) {
	file, err := c.FS.OpenFile(name, flag, mode)
	if err != nil {
		return nil, err
	}
	return countedFile{file, c.Syncs}, nil
}

// CreateTemp implements FS.
func (c Counting) CreateTemp(directory, pattern string) (string, File, error) {
	name, file, err := c.FS.CreateTemp(directory, pattern)
	if err != nil {
		return "", nil, err
	}
	return name, countedFile{file, c.Syncs}, nil
}

type countedFile struct {
	File

	syncs *atomic.Uint64
}

func (f countedFile) Sync() error {
	f.syncs.Add(1)
	return f.File.Sync()
}
