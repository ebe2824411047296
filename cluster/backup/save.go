package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

// ErrOtherCluster means that a name belongs to a backup of another cluster, which this one has not restored.
var ErrOtherCluster = errors.New("a backup of another cluster")

// errMisnamed means that a backup is complete although its name says otherwise, or the reverse.
var errMisnamed = errors.New("a data file was lost or came back during the backup; try again")

// Save stores the backup that write produces under name. If it is incomplete, Save leaves that file alone, and calls write
// again to store it under name+IncompleteSuffix: only the end of a backup tells, and an upload cannot be renamed.
func Save(ctx context.Context, store Store, name string, write func(io.Writer) error) (Summary, error) {
	incompleteName := name + IncompleteSuffix
	summary, err := replace(ctx, store, name, false, write)
	if errors.Is(err, errMisnamed) {
		return replace(ctx, store, incompleteName, true, write)
	}
	if err != nil {
		return Summary{}, err
	}
	if owner, _ := readClusterID(ctx, store, incompleteName); owner != "" && owner == summary.ClusterID { // mostly, there is none
		if err := store.Remove(ctx, incompleteName); err != nil {
			return summary, fmt.Errorf("%s is saved and verified, but an older, incomplete backup was not deleted: %w", store.Path(name), err)
		}
	}
	return summary, nil
}

// replace is put for a name that may be taken.
func replace(ctx context.Context, store Store, name string, incomplete bool, write func(io.Writer) error) (Summary, error) {
	owner, err := readClusterID(ctx, store, name)
	if errors.Is(err, objectstore.ErrNotRegular) {
		return Summary{}, err
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Summary{}, fmt.Errorf("cannot check whose backup would be replaced: %w", err)
	}
	return put(ctx, store, name, incomplete, func(w io.Writer) error {
		return tee(w, write, func(saved io.Reader) error { return checkSuccessor(ctx, store, name, owner, saved) })
	})
}

// checkSuccessor refuses to replace the backup of another cluster, unless the saved cluster has restored it. After a
// reinstallation, a nightly job would otherwise replace the only backup with that of the empty cluster.
func checkSuccessor(ctx context.Context, store Store, name, owner string, saved io.Reader) error {
	header, whole := peekHeader(saved)
	if owner == "" || owner == fsm.SnapshotCluster(bytes.NewReader(header)) {
		return nil
	}
	existing, err := store.Open(ctx, name)
	if err != nil {
		return err
	}
	defer existing.Close()
	// A file that cannot be read is not known to be restored, so it stays.
	if restored, _ := fsm.SnapshotContinues(whole, existing); restored {
		return nil
	}
	return fmt.Errorf("%s is %w (%q), so it was not replaced", store.Path(name), ErrOtherCluster, owner)
}

// put stores a backup if it passes its check, and is as complete as its name says.
func put(ctx context.Context, store Store, name string, incomplete bool, write func(io.Writer) error) (summary Summary, err error) {
	err = store.Put(ctx, name, func(w io.Writer) (err error) {
		summary, err = Stream(w, write)
		if err == nil && summary.Incomplete() != incomplete {
			return errMisnamed
		}
		return err
	})
	return summary, err
}
