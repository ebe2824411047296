//go:build !linux

package storage

import "os"

// lockShared does nothing on this system. bbolt locks the file itself a moment later.
func lockShared(*os.File) bool { return true }

func unlock(*os.File) error { return nil }

func dropPageCache(*os.File) {}
