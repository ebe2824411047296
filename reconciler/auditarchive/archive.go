// Package auditarchive is the control loop with which every node saves audit records to its disk, before the replicated
// state drops them (I16).
//
// The archive is a directory of segments. A segment is an immutable file with consecutive records, named after the
// first and the last of them. It is a gzipped ListArchivedAuditRecordsResponse, so gzip's checksum detects damage.
// A node that skips records, because it joins late or installs a snapshot, has a gap between two segments.
//
// Segments of another history, such as that of a lost cluster, are never served; see history.go.
package auditarchive

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// MaxBytes is the size limit of a node's archive. It has room for several million records.
const MaxBytes = 256 << 20

const (
	// backlog is the number of unarchived records at which a segment is written. Half of what the state retains leaves
	// time for a slow disk, and a quiet cluster writes nothing.
	backlog = fsm.MaxAuditRecords / 2
	// warnPercent is how full the archive is, in percent of its size limit, when status starts to warn.
	warnPercent = 80
	// minPause lets a burst of log entries cause one reconciliation.
	minPause = 100 * time.Millisecond
	// rescanInterval is the time after which a failed write is repeated, and deleted segments are noticed.
	rescanInterval = 30 * time.Second
)

// Store is the node's copy of the replicated state.
type Store interface {
	State() *fsm.State
	// Changed returns a channel that is closed at the next change.
	Changed() <-chan struct{}
}

// Config is what an Archive needs. All fields are required.
type Config struct {
	// Directory is created with the first segment.
	Directory string
	// MaxBytes limits the size of all segments. The oldest are deleted to stay within it.
	MaxBytes int64
	Store    Store
	// CaughtUp reports whether the state has been current at some time since the start.
	CaughtUp func() bool
	// Page returns the next retained records after a sequence number, as many as fit in one response.
	Page   func(state *fsm.State, after uint64) *pb.ListArchivedAuditRecordsResponse
	Logger *slog.Logger
}

// Validate returns an error if a field is missing.
func (c Config) Validate() error {
	if c.Directory == "" || c.MaxBytes <= 0 || c.Store == nil || c.CaughtUp == nil || c.Page == nil || c.Logger == nil {
		return errors.New("auditarchive: incomplete configuration")
	}
	return nil
}

// Archive is the archive of one node. Its methods are safe for concurrent use.
type Archive struct {
	config   Config
	warnings atomic.Pointer[[]string]
	scrubber scrubber
}

// New returns the archive in a directory. Run fills it.
func New(config Config) (*Archive, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	a := &Archive{config: config}
	a.warnings.Store(new([]string))
	return a, nil
}

// Warnings says if records cannot be saved or read, or if the size limit is near.
func (a *Archive) Warnings() []string {
	return slices.Concat(*a.warnings.Load(), a.scrubber.warnings())
}

// Run archives records until the context ends.
func (a *Archive) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		archived, err := a.reconcile(ctx)
		if err != nil {
			a.config.Logger.ErrorContext(ctx, "audit records cannot be archived", "error", err)
			a.warnings.Store(&[]string{health.AuditNotArchived.With(err.Error()).String()})
			clock.Sleep(ctx, rescanInterval)
			continue
		}
		a.scrubber.step(a.config.Directory)
		a.awaitBacklog(ctx, archived)
	}
	return nil
}

// awaitBacklog returns when a segment is due, or the directory should be read again.
func (a *Archive) awaitBacklog(ctx context.Context, archived uint64) {
	ctx, cancel := context.WithTimeout(ctx, rescanInterval)
	defer cancel()
	for {
		changed := a.config.Store.Changed()
		if isDue(a.config.Store.State(), archived) || !clock.Sleep(ctx, minPause) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

func isDue(state *fsm.State, archived uint64) bool {
	return state.Meta().AuditSequence >= archived+backlog
}

// reconcile writes the segments that are due, and deletes those beyond the size limit. It returns the sequence number
// of the newest archived record.
func (a *Archive) reconcile(ctx context.Context) (archived uint64, err error) {
	all, err := listSegments(a.config.Directory)
	if err != nil {
		return 0, err
	}
	state := a.config.Store.State()
	own, foreign := a.splitByHistory(state, all)
	archived = lastOf(own)
	if len(foreign) > 0 && !a.config.CaughtUp() { // the state may yet reach them
		return max(lastOf(all), state.Meta().AuditSequence), a.limitSize(ctx, all)
	}
	if isDue(state, archived) { // no earlier: a restore may still bring back the history of these segments
		if err := a.beginHistory(ctx, state, foreign); err != nil {
			return 0, err
		}
		all = own
	}
	for isDue(state, archived) && ctx.Err() == nil {
		written, err := writeSegment(a.config.Directory, a.config.Page(state, archived))
		if err != nil {
			return 0, err
		}
		all = append(all, written)
		archived = written.last
	}
	return archived, a.limitSize(ctx, all)
}

// limitSize deletes the oldest segments until the others fit, and updates the warnings. The newest always stays,
// because it says where to continue.
func (a *Archive) limitSize(ctx context.Context, all []segment) error {
	var size int64
	for _, s := range all {
		size += s.size
	}
	var warnings []string
	if size*100 >= a.config.MaxBytes*warnPercent {
		warnings = append(warnings, health.AuditArchiveFull.With(quantity.Bytes(a.config.MaxBytes)).String())
	}
	a.warnings.Store(&warnings)

	for size > a.config.MaxBytes && len(all) > 1 {
		oldest := all[0]
		if err := os.Remove(oldest.path); err != nil {
			return err
		}
		a.config.Logger.WarnContext(ctx, "archived audit records deleted", "first", oldest.first, "last", oldest.last)
		size -= oldest.size
		all = all[1:]
	}
	return nil
}

// Segment returns the oldest readable segment that has records after a sequence number, or nil if there is none. It
// skips damaged segments, which another node may have.
func (a *Archive) Segment(after uint64) (*pb.ListArchivedAuditRecordsResponse, error) {
	all, err := listSegments(a.config.Directory)
	own, _ := a.splitByHistory(a.config.Store.State(), all)
	for _, s := range own {
		if s.last <= after {
			continue
		}
		page, err := s.read()
		if err == nil {
			return page, nil
		}
		a.config.Logger.Error("archived audit records cannot be read", "file", s.path, "error", err)
	}
	return nil, err
}
