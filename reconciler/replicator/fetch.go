package replicator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// ErrNoHolder means that a node lacks a file, and knows of no other node that has it.
var ErrNoHolder = errors.New("no node has it")

// FetchRetained gets the files of all versions that the cluster keeps, or the working set of an ephemeral replica. That
// includes those that 0.3.0 stored in the state, so that they can leave it.
func (r *Replicator) FetchRetained(ctx context.Context) error {
	pending := r.pendingWork()
	state := pending.state
	var missing []string
	for _, hash := range pending.unsettled {
		if state.DataFile(hash).Reservations == 0 && !r.blobs.Has(hash) && r.working.has(state, hash) {
			missing = append(missing, hash)
		}
	}
	return exceptNoHolder(r.Ensure(ctx, missing, nil))
}

// exceptNoHolder drops the error that only a change of the state can end.
func exceptNoHolder(err error) error {
	if errors.Is(err, ErrNoHolder) {
		return nil
	}
	return err
}

// Ensure tries once to get some files safely onto this node's disk, and passes over removed ones. It goes on after a
// failure, and returns ErrNoHolder only if nothing else failed. task may be nil.
func (r *Replicator) Ensure(ctx context.Context, hashes []string, task *Task) error {
	if len(hashes) == 0 {
		return nil
	}
	state := r.config.Store.State()
	var done, total int64
	files := make([]*fsm.DataFile, len(hashes))
	for i, hash := range hashes {
		files[i] = cmp.Or(state.DataFile(hash), &fsm.DataFile{SHA256: hash, Path: hash})
		total += files[i].Size
		r.working.borrow(state, hash, r.config.Now())
	}
	var failed error
	bases := r.newBaseFinder(state)
	for _, f := range files {
		task.show(fsm.StepTransfer, done, total)
		err := r.ensure(ctx, f.SHA256, bases, func(have int64) {
			task.show(fsm.StepTransfer, done+have, total)
			r.progress.advanced.Store(true)
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		r.noteOutcome(f, err)
		if err == nil {
			done += f.Size
		} else if failed == nil || errors.Is(failed, ErrNoHolder) {
			failed = fmt.Errorf("data file %s: %w", f.Path, err)
		}
	}
	return cmp.Or(r.blobs.Sync(), failed)
}

// Fetch is like Ensure, but waits for files that another goroutine receives.
func (r *Replicator) Fetch(ctx context.Context, hashes []string, task *Task) error {
	for {
		if err := r.Ensure(ctx, hashes, task); !errors.Is(err, blobstore.ErrBusy) || !clock.Sleep(ctx, maxPause/4) {
			return err
		}
	}
}

func (r *Replicator) ensure(ctx context.Context, hash string, bases baseFinder, advanced func(have int64)) error {
	if err := r.noteDamage(r.blobs.Verify(hash)); err == nil || errors.Is(err, blobstore.ErrBanned) {
		return nil
	} else if r.blobs.Has(hash) {
		return err // it is there, and cannot be opened just now
	}
	err := r.receive(ctx, hash, bases, advanced)
	if errors.Is(err, blobstore.ErrNoRoom) && r.prune(0) == nil {
		err = r.receive(ctx, hash, bases, advanced)
	}
	return err
}

// receive gets a file from the state, or from the first holder that has it whole.
func (r *Replicator) receive(ctx context.Context, hash string, bases baseFinder, advanced func(have int64)) error {
	state := r.config.Store.State()
	f := state.DataFile(hash)
	if f == nil || !f.Complete() {
		return ErrNoHolder
	}
	if !f.Detached {
		return r.blobs.Receive(hash, f.Size, func(w io.Writer, offset int64) error {
			_, err := f.WriteTo(&skipWriter{to: w, skip: offset})
			return err
		})
	}
	err := ErrNoHolder
	for _, holder := range r.sources(state, f) {
		how := encoding{compressed: true, base: bases.find(f)}
		if r.lastFailureIs(hash, errStalled) { // the holder's disk may hang on the base
			how = encoding{}
		}
		err = r.receiveFrom(ctx, holder, f, how, advanced)
		if how.mayHaveCaused(err) {
			r.config.Logger.InfoContext(ctx, "a data file could not be rebuilt, and is fetched whole",
				"path", f.Path, "from", holder, "base_sha256", how.base, "error", err)
			err = r.receiveFrom(ctx, holder, f, encoding{}, advanced)
		}
		if err == nil || errors.Is(err, blobstore.ErrBusy) || errors.Is(err, blobstore.ErrNoRoom) || errors.Is(err, ErrNoHolder) {
			return err
		}
		err = fmt.Errorf("from node %s: %w", holder, err)
	}
	return err
}

// receiveFrom stores the part of a file that this node still lacks.
func (r *Replicator) receiveFrom(ctx context.Context, holder string, f *fsm.DataFile, how encoding, advanced func(have int64)) error {
	return r.blobs.Receive(f.SHA256, f.Size, func(w io.Writer, offset int64) error {
		have := offset
		watched := meter{w, func(n int) error {
			have += int64(n)
			advanced(have)
			if now := r.config.Store.State().DataFile(f.SHA256); now == nil || !now.Complete() {
				return ErrNoHolder // nobody wants it any more
			}
			return nil
		}}
		return r.download(ctx, watched, holder, how.request(f.SHA256, offset))
	})
}

// sources returns the other nodes that have a file, the available ones first.
func (r *Replicator) sources(state *fsm.State, f *fsm.DataFile) []string {
	if r.config.Cluster == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.attempts++
	var available, others []string
	holders := state.Holders(f)
	for i := range holders {
		id := holders[(i+r.attempts)%len(holders)]
		switch {
		case id == r.config.NodeID:
		case state.Node(id).Available:
			available = append(available, id)
		default:
			others = append(others, id)
		}
	}
	return slices.Concat(available, others)
}

// noteOutcome remembers why a file is missing, and logs the first of a series of failures.
func (r *Replicator) noteOutcome(f *fsm.DataFile, err error) {
	if errors.Is(err, blobstore.ErrBusy) {
		return
	}
	defer r.noteDiskChanged()
	r.mu.Lock()
	defer r.mu.Unlock()
	if exceptNoHolder(err) == nil {
		delete(r.failures, f.SHA256)
		return
	}
	if len(r.failures) == 0 {
		r.config.Logger.Warn("a data file cannot be fetched; this node keeps trying", "path", f.Path, "sha256", f.SHA256, "error", err)
	}
	r.failures[f.SHA256] = err
}

// File returns a file on this node's disk, after fetching it if need be, or nil if that fails.
func (r *Replicator) File(ctx context.Context, hash string) io.WriterTo {
	if r.Removed(hash) || r.Fetch(ctx, []string{hash}, nil) != nil {
		return nil
	}
	return r.blobs.File(hash)
}

// Copy writes a whole file, and checks it. A node without room for the file passes on that of a holder.
func (r *Replicator) Copy(ctx context.Context, w io.Writer, f *fsm.DataFile) error {
	// What was written cannot be taken back, so damage has to be found before.
	r.Check(ctx, []string{f.SHA256})
	err := r.Fetch(ctx, []string{f.SHA256}, nil)
	if err == nil {
		return r.noteDamage(r.blobs.Copy(meter{w, func(int) error { return ctx.Err() }}, f.SHA256, 0))
	}
	sum := sha256.New()
	have := int64(0)
	counted := meter{io.MultiWriter(w, sum), func(n int) error {
		have += int64(n)
		return nil
	}}
	for _, holder := range r.sources(r.config.Store.State(), f) {
		// Plain, because there is no second attempt after wrong bytes.
		if err = r.download(ctx, counted, holder, encoding{}.request(f.SHA256, have)); err == nil {
			break
		}
	}
	if err == nil && hex.EncodeToString(sum.Sum(nil)) != f.SHA256 {
		return blobstore.ErrDamaged
	}
	return err
}

// WriteBackup writes a state with its data files. Deployments that happen meanwhile delete none of them.
func (r *Replicator) WriteBackup(ctx context.Context, w io.Writer, state *fsm.State) error {
	lease := r.blobs.Lease()
	defer lease.Release()
	for f := range state.DataFiles() {
		lease.Add(f.SHA256)
		if state.DataLost(f) {
			r.config.Logger.WarnContext(ctx, "the backup lacks a data file that no node has", "path", f.Path, "sha256", f.SHA256)
		}
	}
	return fsm.WriteBackup(w, state, func(w io.Writer, f *fsm.DataFile) error { return r.Copy(ctx, w, f) })
}

// skipWriter drops the first bytes.
type skipWriter struct {
	to   io.Writer
	skip int64
}

func (w *skipWriter) Write(p []byte) (int, error) {
	skipped := min(w.skip, int64(len(p)))
	w.skip -= skipped
	n, err := w.to.Write(p[skipped:])
	return int(skipped) + n, err
}
