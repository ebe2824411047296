//go:build !linux

package server

// fileLimit is not known here.
func fileLimit() uint64 { return 0 }
