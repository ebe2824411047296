package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

const (
	// retryAfter is the backoff after a failed attempt, or the interval if that is shorter.
	retryAfter = 30 * time.Second
	// readTimeout bounds the wait for a state that holds everything acknowledged.
	readTimeout = 10 * time.Second
	// busyPause is the backoff in a directory while another node saves a backup, or there is nothing to save.
	busyPause = time.Second
	// maxSleep limits the time between two checks, because the clock can be set, and timers stop while a machine is suspended.
	maxSleep = time.Minute
)

// These errors mean that a due backup has to wait, which is no failure.
var (
	errBusy      = errors.New("it is another node's turn")
	errPostponed = errors.New("there is nothing to save yet")
	errClockSet  = errors.New("the clock was set after the backup was found to be due")
)

// errIncomplete is the failure of the schedule while no node has a data file.
var errIncomplete = errors.New("no node has one of the data files, so the backup is incomplete: see honua data list")

// errInterrupted ends the status while a backup is repeated whose node was killed or lost the leadership.
var errInterrupted = errors.New("was interrupted, and is being repeated")

// Saver makes the scheduled backups of one node in one store.
type Saver struct {
	cfg   Config
	store Store
	// lock fails with errBusy unless this node may save. statfs measures the room in the store.
	lock             func() (unlock func(), err error)
	statfs           func() (diskspace.Space, error)
	removeUnfinished func(ctx context.Context, match func(name string) bool) error
	// pause is the time between two checks while a due backup has to wait.
	pause time.Duration

	mu     sync.Mutex
	status Status
	// progressed is when the running attempt began or last wrote, or zero between attempts.
	progressed time.Time
	stalled    bool
}

// Status is the state of the backups. Counters begin with the process.
type Status struct {
	// Location is a path, or s3://BUCKET/PREFIX.
	Location string
	Interval time.Duration
	// LastSuccess is when the newest complete backup in the store was made, by whichever node; zero if there is none.
	LastSuccess time.Time
	// Err is the error of the newest attempt, or nil. That of another node counts if this one is repeating it.
	Err error
	// Saved and Failed count this process's attempts; Size is the newest file's, bytes.
	Saved, Failed uint64
	Size          int64
	// Kept is the number of complete backups in the store, and Keep the configured one.
	Kept, Keep int
	// LimitedByDisk means that there are fewer than Keep, and that the disk has no room for another.
	LimitedByDisk bool
}

// New makes a Saver; Run makes it work.
func New(cfg Config) (*Saver, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return newSaver(cfg), nil
}

func newSaver(cfg Config) *Saver {
	s := &Saver{cfg: cfg}
	if cfg.Bucket == nil {
		directory := objectstore.Directory(cfg.Directory)
		s.store = directory
		s.lock = func() (func(), error) { return lockDirectory(cfg.Directory) }
		s.statfs = func() (diskspace.Space, error) { return diskspace.Of(cfg.Directory) }
		s.removeUnfinished = directory.RemoveUnfinished
		s.pause = busyPause
	} else {
		s.store = cfg.Bucket
		s.lock = s.checkLeader
		s.statfs = func() (diskspace.Space, error) { return diskspace.Space{}, errors.ErrUnsupported }
		s.removeUnfinished = cfg.Bucket.RemoveUnfinished
		s.pause = min(cfg.Interval, retryAfter) // stores charge for each listing
	}
	s.status = Status{Location: s.store.Path(""), Interval: cfg.Interval, Keep: cfg.Keep}
	return s
}

// checkLeader is the lock of a bucket. A new leader aborts the upload of the previous one, as an unfinished one.
func (s *Saver) checkLeader() (unlock func(), err error) {
	if s.isFollower() {
		return nil, errBusy
	}
	return func() {}, nil
}

// isFollower reports whether the uploads are another node's task.
func (s *Saver) isFollower() bool { return s.cfg.Bucket != nil && !s.cfg.Leads() }

// Status returns the state of the backups. It never waits for the store.
func (s *Saver) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	if s.stalled {
		status.Err = errStalled
	}
	return status
}

// Run saves a backup whenever one is due, until the context ends, and then returns even if the store hangs. It logs and
// counts failures, and tries again soon.
func (s *Saver) Run(ctx context.Context) error {
	var watchdog sync.WaitGroup
	defer watchdog.Wait()
	watchdog.Go(func() { s.watchForStalls(ctx) })
	for {
		wasFollower := s.isFollower()
		wait, err := Interruptible(ctx, func() (time.Duration, error) { return s.once(ctx) })
		if err != nil && ctx.Err() == nil {
			s.cfg.Logger.ErrorContext(ctx, "backup failed", "directory", s.store.Path(""), "retry_in", wait.String(), "error", err)
		}
		if !s.sleep(ctx, min(wait, maxSleep), wasFollower) {
			return nil
		}
	}
}

// sleep is clock.Sleep, but ends early if a follower becomes the leader, whose predecessor may have died during an upload.
func (s *Saver) sleep(ctx context.Context, wait time.Duration, wasFollower bool) bool {
	if !wasFollower {
		return clock.Sleep(ctx, wait)
	}
	for ; wait > 0 && s.isFollower(); wait -= busyPause {
		if !clock.Sleep(ctx, min(wait, busyPause)) {
			return false
		}
	}
	return ctx.Err() == nil
}

// once saves a backup if one is due, and returns the time until the next check.
func (s *Saver) once(ctx context.Context) (time.Duration, error) {
	s.noteProgress()
	defer s.noteIdle()
	wait, err := s.saveIfDue(ctx)
	if ctx.Err() != nil {
		return 0, err
	}
	if errors.Is(err, errBusy) || errors.Is(err, errPostponed) || errors.Is(err, errClockSet) {
		wait = s.pause
		err = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Err = err
	if err != nil {
		s.status.Failed++
		return min(s.cfg.Interval, retryAfter), err
	}
	return wait, nil
}

// saveIfDue returns the time until the next backup is due.
func (s *Saver) saveIfDue(ctx context.Context) (time.Duration, error) {
	earlier, wait, err := s.survey(ctx, s.cfg.Now())
	if err != nil || wait > 0 {
		return wait, err
	}
	if len(earlier.complete) == 0 && s.postponed() { // without a read, so that a new cluster without a quorum reports no failure
		return 0, errPostponed
	}
	unlock, err := s.lock()
	if err != nil {
		return 0, err
	}
	defer unlock()
	now := s.cfg.Now()
	state, err := s.read(ctx, now)
	if err != nil {
		return 0, err
	}
	// Unfinished backups go first, because they take room, and so that none is finished after the second survey.
	leftoverErr := s.removeUnfinished(ctx, func(name string) bool {
		b, scheduled := parseScheduledName(name)
		isOwn := scheduled && (b.ClusterID == "" || b.ClusterID == state.Meta().ClusterID)
		if isOwn {
			s.noteInterrupted(ctx, b)
		}
		return isOwn
	})
	earlier, wait, err = s.survey(ctx, now) // another node may have had its turn meanwhile
	if err != nil || wait > 0 {
		return wait, err
	}
	saved, err := s.save(ctx, state, now, earlier)
	if err == nil {
		if cleanupErr := errors.Join(leftoverErr, s.retain(ctx, saved, now)); cleanupErr != nil {
			err = fmt.Errorf("the backup was saved, but older files were not deleted: %w", cleanupErr)
		}
	}
	if saved.Incomplete {
		err = errors.Join(errIncomplete, err)
	}
	_, _, _ = s.survey(ctx, now) // for the status; the next check reports a store that cannot be listed
	return clock.UntilDue(now, s.cfg.Interval, s.cfg.Now()), err
}

// noteInterrupted reports a backup that was never finished, until the running attempt ends. A killed node cannot report it.
func (s *Saver) noteInterrupted(ctx context.Context, b Backup) {
	s.mu.Lock()
	// If the last attempt has failed, its error says more than what it left.
	isNews := s.status.Err == nil && b.Time.After(s.status.LastSuccess)
	err := fmt.Errorf("the backup that %s began at %s %w", b.node, b.Time.Format("2006-01-02 15:04:05Z"), errInterrupted)
	if isNews {
		s.status.Err = err
		s.status.Failed++
	}
	s.mu.Unlock()
	if isNews {
		s.cfg.Logger.ErrorContext(ctx, "backup failed", "directory", s.store.Path(""), "error", err)
	}
}

// survey lists the cluster's backups, and returns the time until a complete one is due. It derives the status from the
// listing, so that restarted nodes and those that share the store agree.
func (s *Saver) survey(ctx context.Context, now time.Time) (h history, untilDue time.Duration, err error) {
	own, err := listScheduled(ctx, s.store, s.cfg.ClusterID())
	if err != nil {
		return history{}, 0, err
	}
	h = historyOf(own, now)
	newest := latest(h.complete, now)
	kept := len(h.complete)
	limitedByDisk := kept > 0 && kept < s.cfg.Keep && s.budget() < h.complete[0].Size
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.LastSuccess = newest
	s.status.Kept = kept
	s.status.LimitedByDisk = limitedByDisk
	return h, clock.UntilDue(newest, s.cfg.Interval, now), nil
}

func (s *Saver) postponed() bool { return s.cfg.Postpone != nil && s.cfg.Postpone() }

// read returns the state for a backup that is dated now.
func (s *Saver) read(ctx context.Context, now time.Time) (*fsm.State, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	state, err := s.cfg.Read(ctx)
	if err != nil {
		return nil, fmt.Errorf("the state is not known to be the newest: %w", err)
	}
	if s.postponed() {
		return nil, errPostponed
	}
	// A node that has just started learns the cluster's time only from a leader, for which Read has waited.
	if s.cfg.Now().Sub(now).Abs() > clock.Tolerance {
		return nil, errClockSet
	}
	return state, nil
}

// save writes a backup of a state. A complete one deletes some of the earlier ones if it needs their room.
func (s *Saver) save(ctx context.Context, state *fsm.State, now time.Time, earlier history) (Backup, error) {
	b := Backup{Name: scheduledName(s.cfg.ClusterName, state.Meta().ClusterID, s.cfg.NodeID, now, state.Index()), Incomplete: lacksData(state)}
	evictable := earlier.evictable()
	if b.Incomplete {
		// A complete backup stays due, and is saved as soon as the file is back. Until then, one in each interval is enough.
		if clock.UntilDue(latest(earlier.incomplete, now), s.cfg.Interval, now) > 0 {
			return Backup{}, errIncomplete
		}
		b.Name += IncompleteSuffix
		evictable = nil
	}
	size, err := s.write(ctx, b.Name, state, evictable)
	if err != nil {
		return Backup{}, err
	}
	b.Size = size
	s.cfg.Logger.InfoContext(ctx, "backup saved", "file", s.store.Path(b.Name), "index", state.Index(), "bytes", size)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Size = size
	if !b.Incomplete {
		s.status.Saved++
	}
	return b, nil
}

// lacksData reports whether the backup of a state is incomplete.
func lacksData(state *fsm.State) bool {
	return slices.ContainsFunc(slices.Collect(state.DataFiles()), state.DataLost)
}

func (s *Saver) write(ctx context.Context, name string, state *fsm.State, evictable []Backup) (size int64, err error) {
	summary, err := put(ctx, s.store, name, lacksData(state), func(to io.Writer) error {
		budget := s.budget()
		return s.cfg.Write(ctx, writerFunc(func(p []byte) (n int, err error) {
			defer s.noteProgress()
			budget, evictable, err = s.makeRoom(ctx, int64(len(p)), budget, evictable)
			if err != nil {
				return 0, err
			}
			return to.Write(p)
		}), state)
	})
	return summary.Size, err
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// retain deletes the backups that a new one displaces, and then the oldest that exceed the disk's budget.
func (s *Saver) retain(ctx context.Context, saved Backup, now time.Time) error {
	own, err := listScheduled(ctx, s.store, s.cfg.ClusterID()) // again, because some may have made room
	if err != nil {
		return err
	}
	earlier := slices.DeleteFunc(own, func(b Backup) bool { return b.Name == saved.Name })
	displaced, kept := historyOf(earlier, now).displacedBy(saved, s.cfg.Keep)
	budget := s.budget()
	for _, old := range displaced {
		if err := s.store.Remove(ctx, old.Name); err != nil {
			return err
		}
		s.noteProgress()
		budget += old.Size
	}
	if saved.Incomplete {
		return nil
	}
	_, _, err = s.evict(ctx, budget, kept)
	return err
}
