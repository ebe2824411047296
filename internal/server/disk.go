package server

import "math"

// freeBytes returns the free space on the disk of the data directory. Space that cannot be measured counts as unlimited.
func (srv *Server) freeBytes() int64 {
	disk, err := diskOf(srv.config.Cluster.DataDirectory)
	if err != nil {
		return math.MaxInt64
	}
	return int64(disk.Free)
}
