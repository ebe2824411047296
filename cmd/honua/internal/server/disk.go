package server

import (
	"math"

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

// diskOf measures the file system that a directory is on.
func diskOf(directory string) (web.Disk, error) {
	space, err := diskspace.Of(directory)
	return web.Disk{Free: space.Free, Size: space.Size}, err
}

func (srv *Server) diskHealth() health.Disk {
	status := srv.cluster.Status()
	return health.Disk{Fsync: status.Fsync, Writing: status.Writing}
}
