package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	// retryAfter is the backoff after a failed attempt, or the interval if that is shorter.
	retryAfter = 30 * time.Second
	// readTimeout bounds the wait for a state that holds everything acknowledged.
	readTimeout = 10 * time.Second
	// busyPause is the backoff while another node saves a backup, or there is nothing to save.
	busyPause = time.Second
	// maxSleep limits the time between two checks, because the clock can be set, and timers stop while a machine is suspended.
	maxSleep = time.Minute
)

// errBusy: another process is saving to the directory just now.
var errBusy = errors.New("another process is saving to the directory")

// errPostponed means that the backup would be empty.
var errPostponed = errors.New("there is nothing to save yet")

// errClockSet means that the clock was set after a backup was found to be due.
var errClockSet = errors.New("the clock was set")

// Saver makes the backups of one node.
type Saver struct {
	cfg    Config
	statfs func(directory string) (diskspace.Space, error)

	mu     sync.Mutex
	status Status
}

// Status is the state of the backups. Counters begin with the process.
type Status struct {
	Directory string
	Interval  time.Duration
	// LastSuccess is when the newest backup in the directory was made, by whichever
	// node; zero if there is none.
	LastSuccess time.Time
	// Err is the error of the newest attempt, or nil.
	Err error
	// Saved and Failed count this process's attempts; Size is the newest file's, bytes.
	Saved, Failed uint64
	Size          int64
	// Kept is the number of backups in the directory, and Keep the configured one.
	Kept, Keep int
	// LimitedByDisk means that there are fewer than Keep, and that the disk has no room for another.
	LimitedByDisk bool
}

// Overdue reports whether a second backup should have been made since the newest one.
func (s Status) Overdue(now time.Time) bool {
	return !s.LastSuccess.IsZero() && now.Sub(s.LastSuccess) > 2*s.Interval
}

// New makes a Saver; Run makes it work.
func New(cfg Config) (*Saver, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Write == nil {
		cfg.Write = func(_ context.Context, w io.Writer, state *fsm.State) error {
			return fsm.WriteBackup(w, state, func(io.Writer, *fsm.DataFile) error { return fsm.ErrDetached })
		}
	}
	return &Saver{cfg: cfg, statfs: diskspace.Of, status: Status{Directory: cfg.Directory, Interval: cfg.Interval, Keep: cfg.Keep}}, nil
}

// Status returns the state of the backups.
func (s *Saver) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// Run saves a backup whenever one is due, until the context ends. It logs and
// counts failures, and tries again soon.
func (s *Saver) Run(ctx context.Context) error {
	for {
		wait, err := s.once(ctx)
		if err != nil && ctx.Err() == nil {
			s.cfg.Logger.ErrorContext(ctx, "backup failed", "directory", s.cfg.Directory, "retry_in", wait.String(), "error", err)
		}
		if !clock.Sleep(ctx, min(wait, maxSleep)) {
			return nil
		}
	}
}

// once saves a backup if one is due, and returns the time until the next check.
func (s *Saver) once(ctx context.Context) (time.Duration, error) {
	at, size, err := s.saveIfDue(ctx)
	if ctx.Err() != nil {
		return 0, err
	}
	if errors.Is(err, errBusy) || errors.Is(err, errClockSet) {
		return busyPause, nil
	}
	if errors.Is(err, errPostponed) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.status.Err = nil // the directory is usable
		return busyPause, nil
	}
	kept, limited := s.retention()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Err = err
	s.status.Kept = kept
	s.status.LimitedByDisk = limited
	if !at.IsZero() {
		s.status.LastSuccess = at
	}
	if err != nil {
		s.status.Failed++
		return min(s.cfg.Interval, retryAfter), err
	}
	if size > 0 {
		s.status.Saved++
		s.status.Size = size
	}
	return clock.UntilDue(at, s.cfg.Interval, s.cfg.Now()), nil
}

// saveIfDue returns when the newest backup was made, and the size of the one
// that it made itself.
func (s *Saver) saveIfDue(ctx context.Context) (newest time.Time, size int64, err error) {
	if err := os.MkdirAll(s.cfg.Directory, 0o700); err != nil {
		return newest, 0, err
	}
	unlock, err := lock(s.cfg.Directory)
	if err != nil {
		return newest, 0, err
	}
	defer unlock()
	kept, err := list(s.cfg.Directory, s.cfg.ClusterName)
	if err != nil {
		return newest, 0, err
	}
	now := s.cfg.Now()
	kept = byRecency(kept, now)
	if len(kept) > 0 && !clock.InFuture(kept[0].at, now) {
		newest = kept[0].at
	}
	if newest.IsZero() && s.postponed() { // without a read, so that a new cluster without a quorum reports no failure
		return newest, 0, errPostponed
	}
	if !newest.IsZero() && clock.UntilDue(newest, s.cfg.Interval, now) > 0 {
		return newest, 0, nil
	}
	leftoverErr := removeLeftovers(s.cfg.Directory, prefix(s.cfg.ClusterName)) // first, because they take room
	size, err = s.save(ctx, now, kept)
	if err != nil {
		return newest, 0, err
	}
	if err := errors.Join(leftoverErr, s.retain(now)); err != nil {
		return now, size, fmt.Errorf("the backup was saved, but older files were not deleted: %w", err)
	}
	return now, size, nil
}

func (s *Saver) postponed() bool { return s.cfg.Postpone != nil && s.cfg.Postpone() }

// save writes a backup of the newest state.
func (s *Saver) save(ctx context.Context, now time.Time, earlier []backupFile) (size int64, err error) {
	bounded, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	state, err := s.cfg.Read(bounded)
	if err != nil {
		return 0, fmt.Errorf("the state is not known to be the newest: %w", err)
	}
	// A cluster that was rebuilt after a loss finds the backups of its predecessor, and must not displace them.
	if s.postponed() {
		return 0, errPostponed
	}
	// A node that has just started learns the cluster's time only from a leader, for which Read has waited.
	if s.cfg.Now().Sub(now).Abs() > clock.Tolerance {
		return 0, errClockSet
	}
	path := filepath.Join(s.cfg.Directory, fileName(s.cfg.ClusterName, s.cfg.NodeID, now, state.Index()))
	size, err = s.write(ctx, path, state, earlier)
	if err != nil {
		return 0, err
	}
	s.cfg.Logger.InfoContext(ctx, "backup saved", "file", path, "index", state.Index(), "bytes", size)
	return size, nil
}

// SaveAs saves one backup outside the schedule. It deletes no other, and leaves Raft its reserve on the disk. write is
// as Config.Write.
func SaveAs(ctx context.Context, path string, state *fsm.State, write func(context.Context, io.Writer, *fsm.State) error) error {
	s := &Saver{cfg: Config{Directory: filepath.Dir(path), Write: write}, statfs: diskspace.Of}
	if err := removeLeftovers(s.cfg.Directory, filepath.Base(path)); err != nil {
		return err
	}
	_, err := s.write(ctx, path, state, nil)
	return err
}

// Delete deletes a backup of SaveAs, also an unfinished one. It succeeds if there is none.
func Delete(path string) error {
	return errors.Join(removeLeftovers(filepath.Dir(path), filepath.Base(path)), durable.RemoveIfPresent(path))
}

// write writes a backup to a temporary file, reads it back, and renames it. It deletes some of the earlier ones if it
// needs their room.
func (s *Saver) write(ctx context.Context, path string, state *fsm.State, earlier []backupFile) (size int64, err error) {
	err = durable.Write(path, func(file durable.File) error {
		w := &spaceWriter{saver: s, to: file, budget: s.budget(), backups: earlier}
		if err := s.cfg.Write(ctx, w, state); err != nil {
			return err
		}
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return err
		}
		info, err := fsm.ReadSnapshotInfo(file)
		if err == nil && info.StateHash != state.Hash() {
			err = fmt.Errorf("%w: it holds another state", fsm.ErrSnapshotDamaged)
		}
		size = info.Size
		return err
	})
	return size, err
}

// retain removes the oldest backups that exceed Keep or the disk's budget. It keeps the one that was made at now: that is
// the first by recency, because a later one would have kept it from being due.
func (s *Saver) retain(now time.Time) error {
	all, err := list(s.cfg.Directory, s.cfg.ClusterName)
	if err != nil {
		return err
	}
	all = byRecency(all, now)
	budget := s.budget()
	keep := min(s.cfg.Keep, len(all))
	for _, old := range all[keep:] {
		if err := os.Remove(old.path); err != nil {
			return err
		}
		budget += old.size
	}
	_, _, err = s.evict(budget, all[:keep])
	return err
}

// retention counts the backups, and reports whether the disk keeps them below the configured number. It derives that from
// the directory, so that restarted nodes and those that share it agree.
func (s *Saver) retention() (kept int, limitedByDisk bool) {
	all, _ := list(s.cfg.Directory, s.cfg.ClusterName) // the attempt has reported a directory that cannot be read
	if len(all) == 0 || len(all) >= s.cfg.Keep {
		return len(all), false
	}
	return len(all), s.budget() < all[0].size
}
