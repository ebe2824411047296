package replicator

import (
	"cmp"
	"context"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
)

// bulkBytes is the ReservationFetcher.BulkBytes of a node.
const bulkBytes = 4 << 20

// ReservationFetcher gets the files for which a commit or a restore waits. It starts no goroutine and no timer, so that
// deterministic tests can schedule the same steps as Run.
type ReservationFetcher struct {
	Replicator *Replicator
	// BulkBytes is the size above which the missing files of a reservation are fetched in the background, so that other
	// environments do not wait for them (I22).
	BulkBytes int64
	// Background starts a loop that repeats a transfer until it is done, and does not wait for it.
	Background func(BulkTransfer)

	inBackground sync.Map // of reservationKey
}

// BulkTransfer tries once to get the files of one reservation. done reports that the reservation has ended.
type BulkTransfer func(ctx context.Context) (done bool, err error)

type reservationKey struct{ environment, digest string }

// Step deletes the files that nothing needs, fetches small reservations, and starts the transfers of large ones. An
// ephemeral replica leaves reservations to the voters. Calls must not overlap.
func (f *ReservationFetcher) Step(ctx context.Context) error {
	r := f.Replicator
	failed := r.Prune()
	if r.config.Ephemeral {
		return failed
	}
	for reservation := range r.config.Store.State().Reservations() {
		if reservation.Granted() {
			err := f.fetch(ctx, reservation)
			failed = cmp.Or(failed, err)
		}
	}
	return failed
}

func (f *ReservationFetcher) fetch(ctx context.Context, reservation *fsm.Reservation) error {
	r := f.Replicator
	key := reservationKey{reservation.Environment, reservation.Digest}
	if _, running := f.inBackground.Load(key); running {
		return nil
	}
	if _, size := r.missingOf(reservation); size <= f.BulkBytes {
		return r.fetchMissing(ctx, reservation)
	}
	f.inBackground.Store(key, true)
	f.Background(func(ctx context.Context) (bool, error) {
		current := r.config.Store.State().Reservation(key.environment)
		if !current.Granted() || current.Digest != key.digest {
			f.inBackground.Delete(key)
			return true, nil
		}
		return false, r.fetchMissing(ctx, current)
	})
	return nil
}

// followReservations runs a ReservationFetcher until ctx ends.
func (r *Replicator) followReservations(ctx context.Context) {
	var transfers sync.WaitGroup
	defer transfers.Wait()
	fetcher := ReservationFetcher{Replicator: r, BulkBytes: bulkBytes, Background: func(transfer BulkTransfer) {
		transfers.Go(func() { r.repeatTransfer(ctx, transfer) })
	}}
	r.repeat(ctx, fetcher.Step, nil)
}

func (r *Replicator) repeatTransfer(ctx context.Context, transfer BulkTransfer) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	r.repeat(ctx, func(ctx context.Context) error {
		done, err := transfer(ctx)
		if done {
			stop()
		}
		return err
	}, nil)
}

func (r *Replicator) missingOf(reservation *fsm.Reservation) (hashes []string, size int64) {
	for _, f := range reservation.Files {
		if !r.blobs.Has(f.SHA256) {
			hashes = append(hashes, f.SHA256)
			size += f.Size
		}
	}
	return hashes, size
}

func (r *Replicator) fetchMissing(ctx context.Context, reservation *fsm.Reservation) error {
	missing, _ := r.missingOf(reservation)
	if len(missing) == 0 {
		return nil
	}
	var task *Task
	if !reservation.ForCapture() { // progress is recorded for environments
		task = r.Track(reservation.Environment, 0)
	}
	defer task.End()
	return exceptNoHolder(r.Ensure(ctx, missing, task))
}
