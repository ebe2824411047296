package storage

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// Until the folder is synced, a loss of power can bring the old file back, without the entries that went into the new one.
func TestReplacedLogNeedsItsFolderSynced(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.MkdirAll(filepath.Join(dir, "disk", "node"), 0o700), os.Symlink("disk/node", filepath.Join(dir, "link"))); err != nil {
		t.Fatal(err)
	}
	// The system finds the files of this path. Its folder's name, cleaned of "..", leads nowhere, so only the sync fails.
	file, err := openLogFile(dir + "/link/../node/raft.db")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.store.Close() }()
	if damaged, err := file.replace(); !damaged || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("damaged: %v, %v", damaged, err)
	}
}
