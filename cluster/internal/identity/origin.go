package identity

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// OriginFile has its own inode number and creation time. No tool that copies or restores files can preserve those, so a
// file whose content differs from them is a copy. The file is ignored where the system reports no creation time.
const OriginFile = "origin"

// Copied reports whether the files of a data directory were copied or restored since the last ClaimOrigin. It cannot
// notice a snapshot of a whole disk.
func Copied(directory string) (bool, error) {
	file, err := os.Open(filepath.Join(directory, OriginFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, writeError(err)
	}
	recorded, err := io.ReadAll(file)
	actual := fileOrigin(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return false, writeError(err)
	}
	return len(recorded) > 0 && actual != "" && actual != string(recorded), nil
}

// ClaimOrigin records that the files of a data directory are the current ones. It writes a new file each time, so that an
// earlier one also counts as a copy if it is restored in place.
func ClaimOrigin(directory string) error {
	err := durable.Write(filepath.Join(directory, OriginFile), func(file durable.File) error {
		_, err := io.WriteString(file, fileOrigin(file.(*os.File)))
		return err
	})
	if err != nil {
		return writeError(err)
	}
	return nil
}
