package indexed

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/model"
)

// maxFileBytes is the largest value of Config.MaxFileBytes.
const maxFileBytes = 1<<32 - 1

// filePath returns the path in the data directory that a connection string names. A file whose own name looks like a
// keyword and a value, such as datasource=osm/roads.geojson, is taken literally.
func filePath(directory, connection string) string {
	literal := filepath.Clean(strings.TrimSpace(connection))
	if _, err := datadir.Stat(directory, literal); err == nil {
		return literal
	}
	return model.FilePath(connection)
}

// hashFile reads a file to find its hash. Call datadir.Stat first, because opening a FIFO would block.
func hashFile(directory, path string, limit int64) (model.DataFile, error) {
	file, err := os.OpenInRoot(directory, path)
	if err != nil {
		return model.DataFile{}, datadir.FileError(path, err)
	}
	defer func() { _ = file.Close() }() // only read from
	info, err := file.Stat()
	if err != nil {
		return model.DataFile{}, datadir.FileError(path, err)
	}
	if info.Size() > limit {
		return model.DataFile{}, datadir.FileError(path, fmt.Errorf("the file is too large: %d bytes, at most %d are read", info.Size(), limit))
	}
	sum := sha256.New()
	if _, err := io.CopyN(sum, file, info.Size()); err != nil {
		return model.DataFile{}, datadir.FileError(path, err)
	}
	return model.DataFile{Path: path, SHA256: hex.EncodeToString(sum.Sum(nil)), Size: info.Size()}, nil
}

// withoutPath removes the file's path from the error of an import, for a message that names the file itself.
func withoutPath(err error) error {
	if fileErr, ok := errors.AsType[*dataset.FileError](err); ok {
		return errors.New(fileErr.Reason)
	}
	return err
}
