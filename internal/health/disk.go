package health

import "time"

const (
	// SlowFsync is the latency from which a disk counts as slow. Each change then takes a fifth of a second or more.
	SlowFsync = 50 * time.Millisecond
	// HungWrite is the time after which an unfinished write to the Raft log counts as hung.
	HungWrite = 2 * time.Second
)

// Disk describes the disk that holds a node's Raft log.
type Disk struct {
	// Fsync is the recent latency of an fsync, and Writing the age of the unfinished write, or 0.
	Fsync, Writing time.Duration
}

// Hangs reports whether a write has been under way for too long.
func (d Disk) Hangs() bool { return d.Writing > HungWrite }

// Slow reports whether the recent writes were slow.
func (d Disk) Slow() bool { return d.Fsync >= SlowFsync }

// Findings returns the most severe problem of the disk, if it has one.
func (d Disk) Findings() []Finding {
	switch {
	case d.Hangs():
		return []Finding{DiskHangs.With(d.Writing.Round(time.Second))}
	case d.Slow():
		// Rounded, so that nodes on the same storage share an entry.
		return []Finding{DiskSlow.With(d.Fsync.Round(10 * time.Millisecond))}
	}
	return nil
}
