package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
)

// upgradeBackupIn returns the path of the backup that precedes format.Floor. Its name is not that of a scheduled backup,
// so retention never deletes it.
func upgradeBackupIn(directory string) string {
	return filepath.Join(directory, fmt.Sprintf("before-format-%d.snap", format.Floor))
}

// backUpBeforeUpgrade saves the state that an earlier release has left, in a form that this release can restore.
func (srv *Server) backUpBeforeUpgrade(ctx context.Context, state *fsm.State) error {
	path := upgradeBackupIn(srv.config.Cluster.DataDirectory)
	if err := backup.SaveAs(ctx, path, state, srv.node.Data().WriteBackup); err != nil {
		return fmt.Errorf("saving %s: %w", path, err)
	}
	srv.component("backup").InfoContext(ctx, "backup saved before the upgrade of the stored state", "file", path, "format", state.Meta().Format)
	return nil
}

// eraseUpgradeBackup deletes that backup if a data file was removed after it, because nothing in a data directory may
// keep such a file (I30).
func (srv *Server) eraseUpgradeBackup(ctx context.Context) error {
	path := upgradeBackupIn(srv.config.Cluster.DataDirectory)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return backup.Delete(ctx, path) // a kill may have left a part of it
	}
	if err != nil {
		return err
	}
	info, err := fsm.ReadSnapshotInfo(file)
	_ = file.Close() // it was only read
	if err == nil && info.Index >= srv.cluster.Store().State().DataRemovedAt() {
		return nil
	}
	srv.component("backup").WarnContext(ctx, "deleting the backup from before the upgrade, because it may have removed data", "file", path)
	return backup.Delete(ctx, path)
}
