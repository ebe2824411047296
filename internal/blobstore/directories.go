package blobstore

import (
	"errors"
	"io/fs"
)

// inDirectories runs an operation on the store's directories. If somebody has deleted one of them since Open, it creates
// them again, and retries once.
func (s *Store) inDirectories(operation func() error) error {
	if err := operation(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, directory := range []string{s.Path(""), s.partialPath("")} {
		if err := s.files.RecreateDirectory(directory); err != nil {
			return err
		}
	}
	return operation()
}
