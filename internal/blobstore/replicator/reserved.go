package replicator

import (
	"cmp"
	"context"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
)

// bulkBytes is the size above which the files of a reservation are fetched in a goroutine of their own, so that other
// environments do not wait for them (I22).
const bulkBytes = 4 << 20

// FetchReserved deletes what nothing needs, and gets the files for which a commit or a restore waits. An ephemeral
// replica leaves those to the voters.
func (r *Replicator) FetchReserved(ctx context.Context) error {
	return r.eachReserved(func(reservation *fsm.Reservation) error { return r.fetchMissing(ctx, reservation) })
}

// followReservations repeats FetchReserved until ctx ends, but does not wait for bulk transfers.
func (r *Replicator) followReservations(ctx context.Context) {
	var transfers sync.WaitGroup
	defer transfers.Wait()
	var inBackground sync.Map // by environment and digest
	r.repeat(ctx, func(ctx context.Context) error {
		return r.eachReserved(func(reservation *fsm.Reservation) error {
			key := [2]string{reservation.Environment, reservation.Digest}
			if _, running := inBackground.Load(key); running {
				return nil
			}
			if _, size := r.missingOf(reservation); size <= bulkBytes {
				return r.fetchMissing(ctx, reservation)
			}
			inBackground.Store(key, true)
			transfers.Go(func() {
				defer inBackground.Delete(key)
				r.followReservation(ctx, reservation.Environment, reservation.Digest)
			})
			return nil
		})
	}, nil)
}

// followReservation gets the files of one reservation as long as that lasts.
func (r *Replicator) followReservation(ctx context.Context, environment, digest string) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	r.repeat(ctx, func(ctx context.Context) error {
		reservation := r.config.Store.State().Reservation(environment)
		if !reservation.Granted() || reservation.Digest != digest {
			stop()
			return nil
		}
		return r.fetchMissing(ctx, reservation)
	}, nil)
}

func (r *Replicator) eachReserved(fetch func(*fsm.Reservation) error) error {
	failed := r.Prune()
	if r.config.Ephemeral {
		return failed
	}
	for reservation := range r.config.Store.State().Reservations() {
		if reservation.Granted() {
			err := fetch(reservation)
			failed = cmp.Or(failed, err)
		}
	}
	return failed
}

func (r *Replicator) missingOf(reservation *fsm.Reservation) (hashes []string, size int64) {
	for _, f := range reservation.Files {
		if !r.blobs.Has(f.SHA256) {
			hashes, size = append(hashes, f.SHA256), size+f.Size
		}
	}
	return hashes, size
}

func (r *Replicator) fetchMissing(ctx context.Context, reservation *fsm.Reservation) error {
	missing, _ := r.missingOf(reservation)
	if len(missing) == 0 {
		return nil
	}
	task := r.Track(reservation.Environment, 0)
	defer task.End()
	return exceptNoHolder(r.Ensure(ctx, missing, task))
}
