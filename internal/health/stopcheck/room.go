package stopcheck

import (
	"context"
	"sync"
	"time"
)

// MinFreeBytes is the free space that a voter needs to count. It is enough for a larger log and the files of a rollback.
const MinFreeBytes = 16 << 20

// How long the voters have to report their free space, for each kind of evidence.
const (
	heartbeatRoomTimeout = 250 * time.Millisecond
	barrierRoomTimeout   = time.Second
)

// FreeBytes returns the free space of a member. For Barrier, the member also tries to create a file, and has no free space if
// that fails.
type FreeBytes func(ctx context.Context, id string, evidence Evidence) (int64, error)

// WithRoom returns a source in which a current voter also needs room on its disk. A small entry fits into the free pages of
// the log, so even a voter with a full disk stores a barrier.
func (s Source) WithRoom(free FreeBytes) Source {
	return func(ctx context.Context, evidence Evidence) ([]Member, error) {
		members, err := s(ctx, evidence)
		if err != nil {
			return nil, err
		}
		timeout := heartbeatRoomTimeout
		if evidence == Barrier {
			timeout = barrierRoomTimeout
		}
		// The wait for a member that is behind may have used up the caller's time.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		var calls sync.WaitGroup
		for i, m := range members {
			if m.replicates() {
				calls.Go(func() { members[i].Replication = free.replicationOf(ctx, m.ID, evidence) })
			}
		}
		calls.Wait()
		return members, nil
	}
}

// replicationOf returns what remains of Current. A stop relies on Barrier, so unknown space does not count there.
func (free FreeBytes) replicationOf(ctx context.Context, id string, evidence Evidence) Replication {
	bytes, err := free(ctx, id, evidence)
	switch {
	case err != nil && evidence == Barrier:
		return Behind
	case err == nil && bytes < MinFreeBytes:
		return DiskFull
	}
	return Current
}
