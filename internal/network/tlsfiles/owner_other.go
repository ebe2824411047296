//go:build !unix

package tlsfiles

import "io/fs"

// belongsToRoot returns false, because this system has no root user.
func belongsToRoot(fs.FileInfo) bool { return false }
