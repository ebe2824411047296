package replicator

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Pacing of the search for damaged files. With 4 GiB a round takes four minutes, and the next one begins after seven
// hours.
const (
	scrubBytesPerSecond = 16 << 20
	// scrubShare is how many times as long as a round the pause after it is, and scrubPause its minimum.
	scrubShare = 100
	scrubPause = 10 * time.Second
)

// scrub reads all files slowly, again and again, so that damage is found while other nodes have good copies.
func (r *Replicator) scrub(ctx context.Context) {
	pace := func(n int) { clock.Sleep(ctx, time.Duration(n)*time.Second/scrubBytesPerSecond) }
	for pause := scrubPause; clock.Sleep(ctx, pause); {
		begun := time.Now()
		r.check(ctx, r.blobs.Hashes(), pace)
		if r.config.ScrubDerived != nil {
			r.config.ScrubDerived(ctx, pace)
		}
		pause = max(scrubPause, scrubShare*time.Since(begun))
	}
}

// Check reads files again, and deletes the damaged ones. It reports whether one was damaged or missing.
func (r *Replicator) Check(ctx context.Context, hashes []string) bool {
	return r.check(ctx, hashes, func(int) {})
}

func (r *Replicator) check(ctx context.Context, hashes []string, pace func(bytes int)) (found bool) {
	paced := meter{io.Discard, func(n int) error {
		pace(n)
		return ctx.Err()
	}}
	for _, hash := range hashes {
		if ctx.Err() == nil && r.noteDamage(r.blobs.Copy(paced, hash, 0)) != nil && !r.blobs.Has(hash) && !r.Removed(hash) {
			found = true
			r.noteDiskChanged()
		}
	}
	return found
}

// noteDamage logs that the store has deleted a damaged file, and returns the error.
func (r *Replicator) noteDamage(err error) error {
	if errors.Is(err, blobstore.ErrDamaged) {
		r.config.Logger.Warn("a data file was damaged on this node's disk, and is fetched again", "error", err)
		r.noteDiskChanged()
	}
	return err
}
