package gitsync

import (
	"cmp"
	"fmt"
	"time"
)

// Limits bounds what one fetch and read may cost. Zero values mean the default.
type Limits struct {
	// MaxFileBytes is the largest file accepted in an environment's folders. Default 16 MiB.
	MaxFileBytes int64
	// MaxBundleBytes bounds the sum of all files of an environment. Default 64 MiB.
	MaxBundleBytes int64
	// MaxFiles bounds the number of files of an environment. Default 10,000.
	MaxFiles int
	// FetchTimeout ends a fetch that unpacks less than 1 MiB in this time, or takes 30 times as long. Default 60 s.
	FetchTimeout time.Duration
	// FetchMemoryBytes bounds the memory of the child process together with the node that waits for it: a quarter is
	// left to the node. Default 512 MiB, at least 64 MiB.
	FetchMemoryBytes int64
	// MaxTransferBytes limits the size of one fetch. By default it is a little more than MaxMirrorBytes.
	MaxTransferBytes int64
	// MaxDataFileBytes is the largest file that goes into a DataStore; such files count for neither MaxFileBytes nor
	// MaxBundleBytes. Default 512 MiB, or MaxFileBytes if that is not its own default.
	MaxDataFileBytes int64
	// MaxMirrorBytes bounds the packs of a mirror on disk. Default 4 GiB.
	MaxMirrorBytes int64
	// MaxHistoryBytes bounds what one fetch unpacks to, beside 64 KiB for each object. Default 32 GiB.
	MaxHistoryBytes int64
}

const (
	mib = 1 << 20
	gib = 1 << 30

	defaultMaxFileBytes = 16 * mib
	// minFetchMemory is the least memory with which the child process works.
	minFetchMemory = 64 * mib
)

// childMemory returns the memory that the child process may use.
func (l Limits) childMemory() int64 { return l.FetchMemoryBytes / 4 * 3 }

// withDefaults returns the limits with every zero replaced.
func (l Limits) withDefaults() Limits {
	l.MaxFileBytes = cmp.Or(l.MaxFileBytes, defaultMaxFileBytes)
	if l.MaxFileBytes != defaultMaxFileBytes {
		l.MaxDataFileBytes = cmp.Or(l.MaxDataFileBytes, l.MaxFileBytes)
	}
	l.MaxDataFileBytes = cmp.Or(l.MaxDataFileBytes, 512*mib)
	l.MaxBundleBytes = cmp.Or(l.MaxBundleBytes, 64*mib)
	l.MaxFiles = cmp.Or(l.MaxFiles, 10_000)
	l.FetchTimeout = cmp.Or(l.FetchTimeout, 60*time.Second)
	l.FetchMemoryBytes = cmp.Or(l.FetchMemoryBytes, 512*mib)
	l.MaxMirrorBytes = cmp.Or(l.MaxMirrorBytes, 4*gib)
	l.MaxHistoryBytes = cmp.Or(l.MaxHistoryBytes, 32*gib)
	l.MaxTransferBytes = cmp.Or(l.MaxTransferBytes, l.MaxMirrorBytes+l.MaxMirrorBytes/16+16*mib) // for framing and the list of refs
	return l
}

// Validate reports the first limit that cannot work, as ErrConfig.
func (l Limits) Validate() error {
	l = l.withDefaults()
	switch {
	case l.MaxFileBytes < 0, l.MaxBundleBytes < 0, l.MaxFiles < 0, l.FetchTimeout < 0, l.MaxTransferBytes < 0,
		l.MaxDataFileBytes < 0, l.MaxMirrorBytes < 0, l.MaxHistoryBytes < 0:
		return fmt.Errorf("%w: limits must not be negative", ErrConfig)
	case l.FetchMemoryBytes < minFetchMemory:
		return fmt.Errorf("%w: FetchMemoryBytes must be at least %d", ErrConfig, minFetchMemory)
	}
	return nil
}
