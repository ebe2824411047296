package backup

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
)

// minKept is how many of the newest backups are never deleted for lack of space.
const minKept = 2

// errNoRoom means that a backup would use Raft's reserve, although all that may be deleted is gone.
var errNoRoom = errors.New("no room on the disk")

// spare returns the free bytes beyond Raft's reserve, and how many of them backups try to leave to the node. A disk that
// cannot be measured has no limit.
func (s *Saver) spare() (spare, margin int64) {
	disk, err := s.statfs(s.cfg.Directory)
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
func (s *Saver) evict(budget int64, backups []backupFile) (int64, []backupFile, error) {
	for budget < 0 && len(backups) > minKept {
		oldest := backups[len(backups)-1]
		if err := os.Remove(oldest.path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return budget, backups, err
		}
		s.cfg.Logger.Warn("deleted the oldest backup to free disk space", "file", oldest.path, "bytes", oldest.size)
		budget += oldest.size
		backups = backups[:len(backups)-1]
	}
	return budget, backups, nil
}

// spaceWriter writes a backup, whose compressed size is not known in advance, and makes room for it on the way.
type spaceWriter struct {
	saver   *Saver
	to      io.Writer
	budget  int64
	backups []backupFile
}

func (w *spaceWriter) Write(p []byte) (n int, err error) {
	w.budget, w.backups, err = w.saver.evict(w.budget-int64(len(p)), w.backups)
	if err != nil {
		return 0, err
	}
	if spare, _ := w.saver.spare(); spare < int64(len(p)) { // measured each time, because others write to the disk too
		return 0, fmt.Errorf("%w: the backup would use the space that is reserved for Raft", errNoRoom)
	}
	return w.to.Write(p)
}
