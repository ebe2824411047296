package geojson

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// maxFileBytes is the largest value of Config.MaxFileBytes.
const maxFileBytes = 1<<32 - 1

// stamp identifies a version of a file without reading it.
type stamp struct {
	size    int64
	changed time.Time
	inode   uint64
}

// statFile returns the file's stamp. os.Root ensures that the path stays inside the directory,
// also through links.
func statFile(directory, path string) (stamp, error) {
	root, err := openRoot(directory)
	if err != nil {
		return stamp{}, err
	}
	defer closeQuietly(root)
	info, err := root.Stat(path)
	if err != nil {
		return stamp{}, fileError(path, err)
	}
	return stampOf(path, info)
}

// hashFile reads a file to find its hash. Call statFile first, because opening a FIFO would block.
func hashFile(directory, path string, limit int64) (catalog.DataFile, error) {
	file, err := os.OpenInRoot(directory, path)
	if err != nil {
		return catalog.DataFile{}, fileError(path, err)
	}
	defer closeQuietly(file)
	info, err := file.Stat()
	if err != nil {
		return catalog.DataFile{}, fileError(path, err)
	}
	if info.Size() > limit {
		return catalog.DataFile{}, fileError(path, fmt.Errorf("the file is too large: %d bytes, at most %d are read", info.Size(), limit))
	}
	sum := sha256.New()
	if _, err := io.CopyN(sum, file, info.Size()); err != nil {
		return catalog.DataFile{}, fileError(path, err)
	}
	return catalog.DataFile{Path: path, SHA256: hex.EncodeToString(sum.Sum(nil)), Size: info.Size()}, nil
}

func openRoot(directory string) (*os.Root, error) {
	root, err := os.OpenRoot(directory)
	if err != nil {
		return nil, fmt.Errorf("%w: data directory %q cannot be opened: %s", geo.ErrUnavailable, directory, reason(err))
	}
	return root, nil
}

func stampOf(path string, info fs.FileInfo) (stamp, error) {
	if !info.Mode().IsRegular() {
		return stamp{}, fmt.Errorf("%w: %q is not a regular file", geo.ErrUnavailable, path)
	}
	return stamp{size: info.Size(), changed: info.ModTime(), inode: info.Sys().(*syscall.Stat_t).Ino}, nil
}

func fileError(path string, err error) error {
	return fmt.Errorf("%w: file %q: %s", geo.ErrUnavailable, path, reason(err))
}

// reason returns the cause without the path, which is already in the message.
func reason(err error) string {
	if file := (*dataset.FileError)(nil); errors.As(err, &file) {
		return file.Reason
	}
	switch pathErr := (*fs.PathError)(nil); {
	case errors.Is(err, fs.ErrNotExist):
		return "it does not exist"
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return "it shrank while it was read"
	case errors.As(err, &pathErr):
		return pathErr.Err.Error()
	}
	return err.Error()
}

// closeQuietly closes something that was only read. Errors do not matter, because no data can be
// lost.
func closeQuietly(c io.Closer) { _ = c.Close() }
