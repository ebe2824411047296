package server

import (
	"math"
	"strings"

	"github.com/honua-io/honua-gitops/api/web"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

// freeBytes returns the free space on the disk of the data directory. Space that cannot be measured counts as unlimited.
func (srv *Server) freeBytes() int64 {
	disk, err := diskOf(srv.config.Cluster.DataDirectory)
	if err != nil {
		return math.MaxInt64
	}
	return int64(disk.Free)
}

// diskWarnings names the directories on nearly full disks. The threshold is that of the alert HonuaDiskFull.
func (srv *Server) diskWarnings() []string {
	const minFreePercent = 5
	var full []string
	for _, directory := range []struct{ setting, path string }{
		{"Cluster.DataDirectory", srv.config.Cluster.DataDirectory},
		{"GitOps.StateDirectory", srv.config.GitOps.StateDirectory},
	} {
		if disk, err := diskOf(directory.path); err == nil && disk.Free < disk.Size/100*minFreePercent {
			full = append(full, directory.setting)
		}
	}
	if len(full) == 0 {
		return nil
	}
	return []string{health.DiskNearlyFull.With(strings.Join(full, " and ")).String()}
}

// diskOf measures the file system that a directory is on.
func diskOf(directory string) (web.Disk, error) {
	space, err := diskspace.Of(directory)
	return web.Disk{Free: space.Free, Size: space.Size}, err
}

func (srv *Server) diskHealth() health.Disk {
	status := srv.cluster.Status()
	return health.Disk{Fsync: status.Fsync, Writing: status.Writing}
}
