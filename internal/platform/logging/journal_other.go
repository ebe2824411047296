//go:build !linux

package logging

import "os"

// IsJournal returns false, because only Linux has systemd's journal.
func IsJournal(*os.File, string) bool { return false }
