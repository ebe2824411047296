package index

import "io/fs"

// unlinked is always false, because Windows refuses to delete or replace a file while it is mapped.
func unlinked(fs.FileInfo) bool { return false }
