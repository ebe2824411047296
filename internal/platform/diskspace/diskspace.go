// Package diskspace reports the size and the free space of a file system.
package diskspace

// Space is that of one file system, in bytes. Free is what a process without privileges can use.
type Space struct{ Free, Size uint64 }

// Reserve returns how many bytes data files and backups leave free for Raft's log and snapshots.
func (s Space) Reserve() int64 { return int64(min(256<<20, s.Size/10)) }

// Spare returns what is free beyond the reserve. It can be negative.
func (s Space) Spare() int64 { return int64(s.Free) - s.Reserve() }
