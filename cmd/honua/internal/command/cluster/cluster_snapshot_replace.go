package cluster

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/fsm"
)

// checkReplaceable refuses to replace the backup of another cluster at path, unless the cluster has restored it. After a
// reinstallation, a nightly job would otherwise replace the only backup with that of the empty cluster.
func checkReplaceable(path string, saved io.ReadSeeker) error {
	existing, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot check whose backup would be replaced: %w", err)
	}
	defer existing.Close() //nolint:errcheck // it was only read
	fromStart := func() io.Reader { return io.NewSectionReader(existing, 0, math.MaxInt64) }

	if _, err := saved.Seek(0, io.SeekStart); err != nil {
		return err
	}
	owner := fsm.SnapshotCluster(fromStart())
	if owner == "" || owner == fsm.SnapshotCluster(saved) {
		return nil
	}
	if _, err := saved.Seek(0, io.SeekStart); err != nil {
		return err
	}
	// A file that cannot be read is not known to be restored, so it stays.
	if restored, _ := fsm.SnapshotContinues(saved, fromStart()); restored {
		return nil
	}
	return fmt.Errorf("%s is a backup of another cluster (%s), so it was not replaced: "+
		"restore it with honua cluster snapshot restore, or save to another file", path, terminal.Sanitize(owner))
}
