package captures

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// rowSet is the result of one read of a table.
type rowSet struct {
	capture.Read

	file  capture.File
	count uint64
	taken time.Time
	// content is a digest of the rows that does not depend on the file's format or compression. `source` lists the tables
	// and views that the rows came from.
	content string
	source  capturefile.Source
	// misfits say why the table does not fit its layers. There is no file then.
	misfits []string
}

// rowsOf returns the rows of a retained capture.
func rowsOf(c *fsm.Capture) rowSet {
	return rowSet{
		Read: capture.ScopeOf(c).Read, file: capture.FileOf(c), count: c.Rows, content: c.Content, taken: time.UnixMilli(c.Taken),
		source: capturefile.Source{BaseTables: capture.RelationNames(c.BaseTables)},
	}
}

// errUnrested means that a scheduled read would need a person, and that the table may still be loading.
var errUnrested = errors.New("the table has not rested")

// read reads a table, and records the result. It returns a settling if that has to be confirmed by another read.
// It cancels a read that does not count as one, so that the next step decides anew.
func (t *tenure) read(ctx context.Context, r *tableRead) (*settling, error) {
	kept, err := t.keepPublished(ctx, r.target)
	if kept {
		r.cancel()
	}
	if kept || err != nil {
		return nil, err
	}
	lease := t.config.Files.Blobs().Lease()
	defer lease.Release()
	rows, err := t.copyTable(ctx, r.target, lease)
	if err == nil {
		err = t.digestRows(r.target, &rows)
	}
	if err == nil {
		t.noteRead(r.target, rows.taken)
		if next := t.unsettled(r, rows); next != nil {
			return next, nil
		}
		err = t.record(ctx, r, rows)
	}
	if errors.Is(err, errUnrested) {
		return r.settling.restart(rows, t.config.Now()), nil
	}
	refusal := fsm.AsRefusal(err)
	switch {
	case err == nil || ctx.Err() != nil:
	case refusal != nil && refusal.Reason == fsm.CodeErased:
		r.cancel()
	case errors.Is(err, registry.ErrLocked) && !r.failLock:
		t.recordLock(ctx, r)
	default:
		t.recordFailure(ctx, r, err)
	}
	return nil, err
}

func (t *tenure) noteRead(on *target, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastRead[tableKey{on.environment, on.Name}] = at
}

// unsettled returns the state of the wait if a scheduled read may have met a load halfway, and otherwise nil.
func (t *tenure) unsettled(r *tableRead, rows rowSet) *settling {
	state := t.config.Store.State()
	record := r.target.record(state)
	published := state.Capture(record.Published())
	if r.request != 0 || r.target.owner != "" || published == nil {
		return nil
	}
	served := cmp.Or(servedBeforeRollback(state, r.target), published)
	if rows.count >= served.Rows && len(rows.misfits) == 0 {
		return nil
	}
	if rows.areThoseOf(state.Capture(record.Waiting)) {
		return nil
	}
	return r.settling.rest(rows, t.config.Now())
}

// needsRest reports whether rows that would need a person have to wait for another read.
func (r *tableRead) needsRest(rows rowSet, now time.Time) bool {
	scheduled := r.request == 0 && r.target.owner == ""
	return scheduled && r.settling.rest(rows, now) != nil
}
