package backup

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

// IncompleteSuffix follows the name of a backup that lacks a data file. It comes last, so that *.snap matches none of them.
const IncompleteSuffix = ".incomplete"

const (
	extension = ".snap"
	// timeLayout sorts like the times, and is allowed in file names on every system.
	timeLayout = "20060102T150405.000Z"
	// headerBytes is more than the header of any backup takes.
	headerBytes = 4 << 10
)

// Backup is a backup in a store.
type Backup struct {
	Name string
	// ClusterID is empty if neither the name nor the header tells it.
	ClusterID string
	// Time is when a scheduled backup began, and when any other one was written.
	Time time.Time
	// Size is in bytes.
	Size       int64
	Incomplete bool
	// index is that of the last log entry in a scheduled backup.
	index uint64
	// node saved a scheduled backup.
	node string
}

// scheduledName is honua_<cluster name>_<time>_<node>_<index>_<cluster id>.snap.
func scheduledName(clusterName, clusterID, node string, at time.Time, index uint64) string {
	return fmt.Sprintf("honua_%s_%s_%s_%d_%s%s", clusterName, at.UTC().Format(timeLayout), node, index, clusterID, extension)
}

// parseScheduledName reads a scheduledName. Those of releases before 0.14 end with the index, and have no cluster id.
func parseScheduledName(name string) (b Backup, ok bool) {
	stem, isBackup := strings.CutSuffix(strings.TrimSuffix(name, IncompleteSuffix), extension)
	fields := strings.Split(stem, "_") // only the node's name may have an underscore
	if !isBackup || len(fields) < 5 || fields[0] != "honua" {
		return Backup{}, false
	}
	at, timeErr := time.Parse(timeLayout, fields[2])
	last := len(fields) - 1
	index, err := strconv.ParseUint(fields[last], 10, 64)
	if err != nil {
		b.ClusterID = fields[last]
		last--
		index, err = strconv.ParseUint(fields[last], 10, 64)
	}
	b.node = strings.Join(fields[3:last], "_")
	b.Time = at
	b.index = index
	return b, timeErr == nil && err == nil
}

// List returns the backups of all clusters whose names end in .snap or .snap.incomplete, the newest first.
func List(ctx context.Context, store Store) ([]Backup, error) {
	return list(ctx, store, func(name string) bool {
		return strings.HasSuffix(strings.TrimSuffix(name, IncompleteSuffix), extension)
	})
}

// listScheduled returns the scheduled backups of one cluster, the newest first. It ignores other files, so that they are
// never counted or deleted.
func listScheduled(ctx context.Context, store Store, clusterID string) ([]Backup, error) {
	all, err := list(ctx, store, func(name string) bool {
		_, scheduled := parseScheduledName(name)
		return scheduled
	})
	return slices.DeleteFunc(all, func(b Backup) bool { return b.ClusterID == "" || b.ClusterID != clusterID }), err
}

func list(ctx context.Context, store Store, match func(name string) bool) ([]Backup, error) {
	objects, err := store.List(ctx)
	if err != nil {
		return nil, err
	}
	var found []Backup
	for _, object := range objects {
		if match(object.Name) {
			found = append(found, describe(ctx, store, object))
		}
	}
	slices.SortFunc(found, func(a, b Backup) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.Name, a.Name))
	})
	return found, ctx.Err()
}

func describe(ctx context.Context, store Store, object objectstore.Object) Backup {
	b, scheduled := parseScheduledName(object.Name)
	if !scheduled {
		b = Backup{Time: object.Modified}
	}
	b.Name = object.Name
	b.Size = object.Size
	b.Incomplete = strings.HasSuffix(object.Name, IncompleteSuffix)
	if b.ClusterID == "" {
		b.ClusterID, _ = readClusterID(ctx, store, object.Name) // a file that cannot be read is nobody's, so it stays
	}
	return b
}

// readClusterID returns the id in the header of a stored file, or "" if that is no backup.
func readClusterID(ctx context.Context, store Store, name string) (string, error) {
	file, err := store.Open(ctx, name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	header, err := io.ReadAll(io.LimitReader(file, headerBytes))
	if err != nil {
		return "", err
	}
	return fsm.SnapshotCluster(bytes.NewReader(header)), nil
}
