package doctor

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

// defaultLimit is what a new cluster has for MaxDataBytes and for MaxMirrorBytes.
const defaultLimit = 4 << 30

// checkDisk compares the limits with the disk on which the data directory is, or will be.
func (d *doctor) checkDisk() {
	directory := d.config.Cluster.DataDirectory
	disk, err := diskspace.Of(directory)
	for errors.Is(err, fs.ErrNotExist) && directory != filepath.Dir(directory) {
		directory = filepath.Dir(directory)
		disk, err = diskspace.Of(directory)
	}
	if err == nil {
		d.compareWithDisk(disk)
	}
}

func (d *doctor) compareWithDisk(disk diskspace.Space) {
	limits := d.config.GitOps.Limits
	need := 3*cmp.Or(limits.MaxDataBytes, defaultLimit) + cmp.Or(limits.MaxMirrorBytes, defaultLimit) + disk.Reserve()
	if need > int64(disk.Size) {
		d.weak("GitOps.Limits.MaxDataBytes", "the limits let a node use about %d MiB (three times this one, for files, indexes and the next commit, and MaxMirrorBytes), "+
			"and the disk of %s has %d MiB; lower them, or use a larger disk", need>>20, d.config.Cluster.DataDirectory, disk.Size>>20)
	}
}
