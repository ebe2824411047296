package server

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/web"
	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// openBackups prepares the scheduled backups of this node, if any are configured.
func (srv *Server) openBackups(context.Context) (err error) {
	c := srv.config.Backup
	schedule := backup.Config{
		Interval: c.Interval, Keep: int(c.Keep),
		ClusterName: srv.config.Cluster.Name, NodeID: srv.config.Cluster.NodeID,
		ClusterID: func() string { return srv.cluster.Status().ClusterID },
		Read:      srv.stateForBackup, Write: srv.node.Data().WriteBackup,
		Postpone: func() bool { return !hasDeployed(srv.cluster.Store().State()) },
		Now:      srv.clock.Now, Logger: srv.component("backup"),
	}
	if c.Directory != "" {
		local := schedule
		local.Directory = c.Directory
		local.Headroom = srv.backupHeadroom
		srv.backups, err = backup.New(local)
		if err != nil {
			return err
		}
	}
	if c.S3.Bucket == "" || srv.config.Cluster.Ephemeral {
		return nil
	}
	schedule.Leads = func() bool { return srv.cluster.Status().State == cluster.StateLeader }
	schedule.Bucket, err = objectstore.NewBucket(c.S3.BucketConfig())
	if err != nil {
		return err
	}
	srv.uploads, err = backup.New(schedule)
	return err
}

// activeUploads returns srv.uploads, or nil on a read replica, which need not have the keys. One on which the cluster was
// recovered leads, although its settings still say otherwise.
func (srv *Server) activeUploads() *backup.Saver {
	if srv.uploads == nil || srv.config.Cluster.Voter {
		return srv.uploads
	}
	status := srv.cluster.Status()
	if slices.ContainsFunc(status.Servers, func(s cluster.Server) bool { return s.ID == status.NodeID && s.Voter }) {
		return srv.uploads
	}
	return nil
}

// stateForBackup returns the newest state. It also waits for the leader's time, because the backup is named after that.
func (srv *Server) stateForBackup(ctx context.Context) (*fsm.State, error) {
	state, err := srv.cluster.Linearize(ctx)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, clockWait)
		defer cancel()
		srv.clock.Await(ctx)
	}
	return state, err
}

// hasDeployed reports whether the first deployment of some environment has ended. A backup from its middle would
// restore it as failed.
func hasDeployed(state *fsm.State) bool {
	for env := range state.Environments() {
		if env.Active != nil && (env.Operation == nil || env.Active.Index > 1) {
			return true
		}
	}
	return false
}

// backupHeadroom returns the room that backups on the node's own disk leave for the next commit.
func (srv *Server) backupHeadroom() int64 {
	if !diskspace.Same(srv.config.Backup.Directory, srv.config.Cluster.DataDirectory) {
		return 0
	}
	const copies = 3 // a commit may replace all active files, each of which is in the mirror, the store and an index
	return copies * activeDataBytes(srv.cluster.Store().State())
}

// activeDataBytes returns the size of the distinct data files of all active versions.
func activeDataBytes(state *fsm.State) (size int64) {
	active := map[string]bool{}
	for env := range state.Environments() {
		if env.Active == nil {
			continue
		}
		if stored := state.Version(env.Active.Digest); stored != nil {
			for _, hash := range stored.Data {
				active[hash] = true
			}
		}
	}
	for file := range state.DataFiles() {
		if active[file.SHA256] {
			size += file.Size
		}
	}
	return size
}

// runUploads is runBackups for the bucket. A read replica waits until it votes.
func (srv *Server) runUploads(ctx context.Context) error {
	for srv.uploads != nil && srv.activeUploads() == nil {
		if !clock.Sleep(ctx, time.Minute) {
			return nil
		}
	}
	return srv.runBackups(ctx, srv.uploads)
}

// runBackups saves backups until the context ends. It does nothing if saver is nil.
func (srv *Server) runBackups(ctx context.Context, saver *backup.Saver) error {
	if saver == nil {
		return nil
	}
	// A new node has nothing to save while it waits for the other machines, which is no failure.
	isNew := srv.cluster.Status().ClusterID == ""
	for isNew && !srv.cluster.Status().CaughtUp {
		if !clock.Sleep(ctx, 100*time.Millisecond) {
			return nil
		}
	}
	return saver.Run(ctx)
}

// backupStatus returns the state of this node's backups in its directory and in the bucket. Each is nil if it makes none.
func (srv *Server) backupStatus() (directory, bucket *pb.BackupStatus) {
	return backupMessage(srv.backups), backupMessage(srv.activeUploads())
}

func backupMessage(saver *backup.Saver) *pb.BackupStatus {
	if saver == nil {
		return nil
	}
	s := saver.Status()
	status := &pb.BackupStatus{
		Directory: s.Location, IntervalMs: s.Interval.Milliseconds(),
		Kept: uint32(s.Kept), Keep: uint32(s.Keep), LimitedByDisk: s.LimitedByDisk,
	}
	if !s.LastSuccess.IsZero() {
		status.LastSuccessMs = s.LastSuccess.UnixMilli()
	}
	if s.Err != nil {
		status.Error = s.Err.Error()
	}
	return status
}

// webBackups returns the state of this node's backups for health and metrics.
func (srv *Server) webBackups() (all []web.Backups) {
	for _, saver := range []*backup.Saver{srv.backups, srv.activeUploads()} {
		if saver == nil {
			continue
		}
		s := saver.Status()
		all = append(all, web.Backups{
			Directory: s.Location, Upload: saver == srv.uploads, Interval: s.Interval, LastSuccess: s.LastSuccess, Err: s.Err,
			Saved: s.Saved, Failed: s.Failed, Size: s.Size, Kept: s.Kept, Keep: s.Keep, LimitedByDisk: s.LimitedByDisk,
		})
	}
	return all
}
