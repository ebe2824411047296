//go:build !linux

package identity

import "os"

func fileOrigin(*os.File) string { return "" }
