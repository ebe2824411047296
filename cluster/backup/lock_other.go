//go:build !unix

package backup

import "os"

// lockDirectory only creates a directory on this system. Nodes that share it may each save a backup.
func lockDirectory(directory string) (unlock func(), err error) {
	return func() {}, os.MkdirAll(directory, 0o700)
}
