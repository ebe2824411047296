package backup

import (
	"cmp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// history is the scheduled backups of one cluster. Each list begins with the most recent one, and retention deletes from
// the end.
type history struct{ complete, incomplete []Backup }

// historyOf sorts a listing. Backups whose time is in the future come last, because they were made before the clock was set
// back.
func historyOf(newestFirst []Backup, now time.Time) (h history) {
	future := 0
	for future < len(newestFirst) && clock.InFuture(newestFirst[future].Time, now) {
		future++
	}
	for _, b := range slices.Concat(newestFirst[future:], newestFirst[:future]) {
		if b.Incomplete {
			h.incomplete = append(h.incomplete, b)
		} else {
			h.complete = append(h.complete, b)
		}
	}
	return h
}

// latest returns the time of the first backup of a list, or zero if there is none from before now.
func latest(backups []Backup, now time.Time) time.Time {
	if len(backups) == 0 || clock.InFuture(backups[0].Time, now) {
		return time.Time{}
	}
	return backups[0].Time
}

// evictable returns the list for Saver.evict while a complete backup is written, which may still fail. The list lacks the backup
// with the latest state unless that is among the first: after a clock was set back, its time does not show that it is the newest.
func (h history) evictable() []Backup {
	all := slices.Concat(h.complete, h.incomplete)
	if len(h.complete) <= minKept {
		return all
	}
	newest := slices.MaxFunc(h.complete, func(a, b Backup) int { return cmp.Compare(a.index, b.index) })
	if i := slices.Index(all, newest); i >= minKept {
		return slices.Delete(all, i, i+1)
	}
	return all
}

// displacedBy returns the earlier backups that go once a new one is saved, and the complete ones that stay.
func (h history) displacedBy(saved Backup, keep int) (displaced, kept []Backup) {
	if saved.Incomplete {
		return h.incomplete, h.complete
	}
	complete := slices.Concat([]Backup{saved}, h.complete)
	keep = min(keep, len(complete))
	return slices.Concat(h.incomplete, complete[keep:]), complete[:keep]
}
