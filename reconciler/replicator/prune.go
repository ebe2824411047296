package replicator

import (
	"maps"
	"sync"
	"time"
)

// reservationGrace is how long the files of a reservation outlast it. The next leader usually reserves them again, and
// downloads then continue.
const reservationGrace = 5 * time.Minute

// Prune deletes the files that neither the state keeps, nor this node serves or has leased. The state must have caught
// up.
func (r *Replicator) Prune() error { return r.prune(reservationGrace) }

// PruneNow is Prune without the grace for files that were reserved recently.
func (r *Replicator) PruneNow() error { return r.prune(0) }

func (r *Replicator) prune(grace time.Duration) error {
	recent := r.recentlyReserved(grace)
	served := sync.OnceValue(r.config.Served)
	return r.blobs.PruneAmong(r.pendingWork().stray, func(hash string) bool {
		state := r.config.Store.State() // the newest, since this node may have just called itself a holder
		f := state.DataFile(hash)
		retained := f != nil && r.working.keeps(state, f, r.config.Now())
		_, wasReserved := recent[hash]
		return retained || wasReserved || served()[hash]
	})
}

// recentlyReserved returns the files that had a reservation within some time, and no version since. It also forgets
// failures that no longer matter.
func (r *Replicator) recentlyReserved(within time.Duration) map[string]time.Time {
	state := r.config.Store.State()
	now := r.config.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for reservation := range state.Reservations() {
		for _, f := range reservation.Files {
			r.releasedAt[f.SHA256] = time.Time{} // the time begins when the reservation ends
		}
	}
	for hash, at := range r.releasedAt {
		f := state.DataFile(hash)
		if f == nil && at.IsZero() {
			at = now
			r.releasedAt[hash] = now
		}
		expired := f == nil && now.Sub(at) >= within
		unreserved := f != nil && f.Reservations == 0
		if expired || unreserved {
			delete(r.releasedAt, hash)
		}
	}
	maps.DeleteFunc(r.failures, func(hash string, _ error) bool {
		f := state.DataFile(hash)
		return f == nil || !f.Complete() || r.blobs.Has(hash) || !r.working.has(state, hash)
	})
	return maps.Collect(maps.All(r.releasedAt)) // maps.Clone would copy the buckets of all deleted entries
}
