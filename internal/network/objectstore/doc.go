// Package objectstore stores whole files under names, either in a Directory or in an S3-compatible Bucket. Both have the
// same methods, and the same guarantee: a file appears under its name only when all of it is stored, and a write that
// fails or is killed leaves the earlier file as it was.
package objectstore

import "time"

// Object is a stored file.
type Object struct {
	// Name has no directory and no prefix.
	Name string
	// Size is in bytes.
	Size int64
	// Modified is by the clock of the store.
	Modified time.Time
}
