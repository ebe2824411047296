package identity

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// recoveryFile exists while a recovery is unfinished. It has the id of the snapshot that was the newest before.
const recoveryFile = "recovering"

// BeginRecovery records that a recovery is about to write a snapshot after the given one.
func BeginRecovery(directory, newestSnapshot string) error {
	if err := durable.WriteFile(filepath.Join(directory, recoveryFile), []byte(newestSnapshot)); err != nil {
		return writeError(err)
	}
	return nil
}

// UnfinishedRecovery returns what BeginRecovery was given, unless EndRecovery has followed.
func UnfinishedRecovery(directory string) (newestSnapshot string, found bool, err error) {
	content, err := os.ReadFile(filepath.Join(directory, recoveryFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", false, nil
	case err != nil:
		return "", false, writeError(err)
	}
	return string(content), true, nil
}

// EndRecovery removes the record of BeginRecovery.
func EndRecovery(directory string) error {
	if err := errors.Join(os.Remove(filepath.Join(directory, recoveryFile)), durable.SyncDirectory(directory)); err != nil {
		return writeError(err)
	}
	return nil
}
