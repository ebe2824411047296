//go:build !unix

package cluster

// actAsOwner does nothing on this system, which has no root user.
func actAsOwner(string) error { return nil }
