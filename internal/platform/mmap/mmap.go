// Package mmap maps files into memory, read-only.
package mmap

import (
	"fmt"
	"os"
)

// Map maps the first size bytes of a file. The mapping stays valid after the file is closed, until Unmap is called.
// Windows refuses to delete or replace a file while it is mapped.
func Map(file *os.File, size int) ([]byte, error) {
	content, err := mapFile(file, size)
	if err != nil {
		return nil, fmt.Errorf("mapping %s: %w", file.Name(), err)
	}
	return content, nil
}

// Unmap releases a slice that Map returned.
func Unmap(content []byte) error { return unmap(content) }

// Unlinked reports whether a mapped file has been deleted or replaced. info is the result of Stat on the open file.
func Unlinked(info os.FileInfo) bool { return unlinked(info) }
