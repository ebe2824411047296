// Package datadir finds the files in a node's data directory (Registry.DataDirectory), and notices when they change.
// Unlike files of the repository, they can be edited or replaced while they are served.
package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// CheckPath refuses a cleaned path that can never name a file in the data directory. Whether a symbolic link leads out
// of the directory is checked by Stat.
func CheckPath(path string) error {
	switch {
	case path == ".":
		return errors.New("it names no file")
	case strings.ContainsRune(path, 0):
		return errors.New("the path holds a NUL byte")
	case !filepath.IsLocal(path):
		return fmt.Errorf("path %q must be relative and stay inside the data directory", path)
	}
	return nil
}

// Stat returns the stamp of a regular file in directory. It does not follow symbolic links out of the directory. Its
// errors wrap geo.ErrUnavailable.
func Stat(directory, path string) (Stamp, error) {
	root, err := os.OpenRoot(directory)
	if err != nil {
		return Stamp{}, fmt.Errorf("%w: data directory %q cannot be opened: %s", geo.ErrUnavailable, directory, reason(err))
	}
	defer root.Close()
	info, err := root.Stat(path)
	if err != nil {
		return Stamp{}, FileError(path, err)
	}
	if !info.Mode().IsRegular() {
		return Stamp{}, fmt.Errorf("%w: %q is not a regular file", geo.ErrUnavailable, path)
	}
	return StampOf(info), nil
}

// FileError returns an error that wraps geo.ErrUnavailable, and names a file by its path in the data directory.
func FileError(path string, err error) error {
	return fmt.Errorf("%w: file %q: %s", geo.ErrUnavailable, path, reason(err))
}

// reason returns the cause without the path, which is already in the message.
func reason(err error) string {
	pathErr, isPathErr := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "it does not exist"
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return "it shrank while it was read"
	case isPathErr:
		return pathErr.Err.Error()
	}
	return err.Error()
}
