package doctor

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// disk measures the file system that holds a directory.
type disk interface {
	space(directory string) (diskspace.Space, error)
	measureFsync(ctx context.Context, directory string) (time.Duration, error)
}

// hostDisk measures the disks of this machine.
type hostDisk struct{ files durable.FS }

func (hostDisk) space(directory string) (diskspace.Space, error) { return diskspace.Of(directory) }

// defaultLimit is what a new cluster has for MaxDataBytes and for MaxMirrorBytes.
const defaultLimit = 4 << 30

// checkDisk compares the limits with the disks on which the data directory and the backups are, or will be.
func (d *doctor) checkDisk() {
	data := nearestExisting(d.config.Cluster.DataDirectory)
	if disk, err := d.disk.space(data); err == nil {
		d.compareWithDisk(disk)
	}
	if d.config.Backup.Directory == "" {
		return
	}
	backups := nearestExisting(d.config.Backup.Directory)
	if disk, err := d.disk.space(backups); err == nil && disk.Size > 0 {
		d.compareBackupsWithDisk(disk, diskspace.Same(data, backups))
	}
}

// nearestExisting returns a directory, or its closest ancestor if it has not been created yet.
func nearestExisting(directory string) string {
	for {
		_, err := os.Stat(directory)
		if !errors.Is(err, fs.ErrNotExist) || directory == filepath.Dir(directory) {
			return directory
		}
		directory = filepath.Dir(directory)
	}
}

// nodeBytes returns how much of its disk the limits let a node use.
func (d *doctor) nodeBytes() int64 {
	limits := d.config.GitOps.Limits
	return 3*cmp.Or(limits.MaxDataBytes, defaultLimit) + cmp.Or(limits.MaxMirrorBytes, defaultLimit)
}

func (d *doctor) compareWithDisk(disk diskspace.Space) {
	need := d.nodeBytes() + disk.Reserve()
	if need > int64(disk.Size) {
		d.weak("GitOps.Limits.MaxDataBytes", "the limits let a node use about %d MiB (three times this one, for files, indexes and the next commit, and MaxMirrorBytes), "+
			"and the disk of %s has %d MiB; lower them, or use a larger disk", need>>20, d.config.Cluster.DataDirectory, disk.Size>>20)
	}
}

// compareBackupsWithDisk assumes the worst case, in which each backup has MaxDataBytes that cannot be compressed. shared
// means that the data directory is on the same disk.
func (d *doctor) compareBackupsWithDisk(disk diskspace.Space, shared bool) {
	room := int64(disk.Size) - disk.Reserve()
	if shared {
		room -= d.nodeBytes()
	}
	room = max(room, 0)
	backup := d.config.Backup
	each := cmp.Or(d.config.GitOps.Limits.MaxDataBytes, defaultLimit)
	if fit := room / each; fit < backup.Keep {
		d.weak("Backup.Keep", "each backup can take up to %d MiB (GitOps.Limits.MaxDataBytes), and the disk of %s has %d MiB for backups, enough for %d of %d. "+
			"The oldest are deleted when space runs short; lower this setting, or use a larger disk", each>>20, backup.Directory, room>>20, fit, backup.Keep)
	}
}
