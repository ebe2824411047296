package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
)

// minKept is how many of the newest backups are never deleted for lack of space.
const minKept = 2

// errNoRoom means that a backup would use Raft's reserve, although all that may be deleted is gone.
var errNoRoom = errors.New("no room on the disk")

// spare returns the free bytes beyond Raft's reserve, and how many of them backups try to leave to the node. A disk that
// cannot be measured has no limit.
func (s *Saver) spare() (spare, margin int64) {
	disk, err := s.statfs()
	if err != nil || disk.Size == 0 {
		return math.MaxInt64 / 2, 0
	}
	return disk.Spare(), disk.Reserve()
}

// budget returns how many more bytes backups may take before old ones have to go. It can be negative.
func (s *Saver) budget() int64 {
	spare, margin := s.spare()
	if s.cfg.Headroom != nil {
		margin = max(margin, s.cfg.Headroom())
	}
	return spare - margin
}

// evict deletes the oldest backups until the budget is not negative, or only the newest are left. It returns the new budget
// and the remaining backups. It counts their sizes instead of measuring again, because some file systems free space late.
func (s *Saver) evict(ctx context.Context, budget int64, backups []Backup) (int64, []Backup, error) {
	for budget < 0 && len(backups) > minKept {
		oldest := backups[len(backups)-1]
		if err := s.store.Remove(ctx, oldest.Name); err != nil {
			return budget, backups, err
		}
		s.cfg.Logger.WarnContext(ctx, "deleted the oldest backup to free disk space", "file", s.store.Path(oldest.Name), "bytes", oldest.Size)
		budget += oldest.Size
		backups = backups[:len(backups)-1]
	}
	return budget, backups, nil
}

// makeRoom deletes old backups until the next bytes fit. A backup's compressed size is not known in advance.
func (s *Saver) makeRoom(ctx context.Context, bytes, budget int64, backups []Backup) (int64, []Backup, error) {
	budget, backups, err := s.evict(ctx, budget-bytes, backups)
	if spare, _ := s.spare(); err == nil && spare < bytes { // measured each time, because others write to the disk too
		err = fmt.Errorf("%w: the backup would use the space that is reserved for Raft", errNoRoom)
	}
	return budget, backups, err
}
