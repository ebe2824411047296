//go:build !unix

package devcluster

// lockDirectory does nothing on this system. A second cluster fails because its ports are in use.
func lockDirectory(string) (unlock func(), err error) { return func() {}, nil }
