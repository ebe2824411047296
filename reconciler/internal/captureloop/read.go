package captureloop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// defaultMaxFileBytes is the default of GitOps.Limits.MaxDataFileBytes.
const defaultMaxFileBytes = 512 << 20

// rowSet is the result of one read of a table.
type rowSet struct {
	file   capture.File
	header capturefile.Header
	count  uint64
	taken  time.Time
	// definition is as in capturefile.Result.
	definition string
	// misfits say why the table does not fit its layers. There is no file then.
	misfits []string
}

// rowsOf returns the rows of a retained capture.
func rowsOf(c *fsm.Capture) rowSet {
	scope := capture.ScopeOf(c)
	return rowSet{file: capture.FileOf(c), header: scope.Header, definition: scope.Definition, count: c.Rows}
}

// errMisfit discards the file of a table that does not fit its layers.
var errMisfit = errors.New("the table does not fit its layers")

// errUnrested means that a scheduled read would need a person, and that the table may still be loading.
var errUnrested = errors.New("the table has not rested")

// read reads a table, and records the result. It returns a settling if that has to be confirmed by another read.
// It cancels a read that does not count as one, so that the next step decides anew.
func (t *tenure) read(ctx context.Context, r *reading) (*settling, error) {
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
	case refusal != nil && refusal.Reason == fsm.ReasonErased:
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
func (t *tenure) unsettled(r *reading, rows rowSet) *settling {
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
	if waiting := state.Capture(record.Waiting); waiting != nil && waiting.SHA256 == rows.file.SHA256 {
		return nil
	}
	switch {
	case r.target.Limited():
		return r.settling.rest(rows, t.config.Now())
	case len(rows.misfits) > 0:
		return r.settling.settle(-1, t.config.Now())
	}
	return r.settling.settle(int64(rows.count), t.config.Now())
}

// needsRest reports whether rows that would need a person have to wait for another read.
func (r *reading) needsRest(rows rowSet, now time.Time) bool {
	scheduled := r.request == 0 && r.target.owner == ""
	return scheduled && r.target.Limited() && r.settling.rest(rows, now) != nil
}

// copyTable writes the rows of a table to this node's disk, where the lease keeps them.
func (t *tenure) copyTable(ctx context.Context, on *target, lease *blobstore.Lease) (rowSet, error) {
	endTurn, err := t.awaitTurn(ctx, on.Source.ConnectionString)
	if err != nil {
		return rowSet{}, err
	}
	defer endTurn()
	live := on.Live(on.environment)
	layers, release := compare.Bind(ctx, t.config.Comparer.Registry, live, live.Services[0].Layers)
	defer release()

	state := t.config.Store.State()
	limit := cmp.Or(state.Settings().MaxDataFileBytes, defaultMaxFileBytes)
	rows := rowSet{taken: t.config.Now()}
	var result capturefile.Result
	request := on.request(state)
	write := func(to io.Writer) (err error) {
		result, err = layers[on.Layers[0].ID].Capture(ctx, request, &limitedWriter{to: to, limit: limit})
		if err == nil && len(result.Misfits) > 0 {
			return errMisfit
		}
		return err
	}
	hash, size, err := lease.Write(write)
	if errors.Is(err, capturefile.ErrUnconvertible) {
		request.SkipUnconvertible = true
		hash, size, err = lease.Write(write)
	}
	if errors.Is(err, errMisfit) {
		for _, layer := range on.Layers {
			for _, finding := range result.Misfits[layer.ID] {
				rows.misfits = append(rows.misfits, "layer "+layer.ID+": "+finding.Message)
			}
		}
		return rows, nil
	}
	rows.file = capture.File{SHA256: hash, Size: size}
	rows.header = result.Header
	rows.count = result.Rows
	rows.definition = result.Definition
	return rows, err
}

// request says what to read. The ids keep their column, also that of a layer that was live. A deployment's capture also has the columns of the filters that are
// active, so that the comparison can leave out the rows which those hide.
func (t *target) request(state *fsm.State) capturefile.Request {
	request := capturefile.Request{Layers: t.Layers, Key: capture.ScopeOf(state.Capture(t.record(state).Published())).Header.Key}
	request.IDProperties = t.Limited()
	for _, layer := range t.Layers {
		if live := state.LayerRows(t.environment, layer.ID); request.Key == "" && live != nil && live.KeyTable == layer.Table {
			request.Key = live.Key
		}
		if _, before := capture.TableOf(t.active, layer.ID); before != nil && t.owner != "" {
			filtered := *layer
			filtered.Filter = before.Filter
			request.Optional = append(request.Optional, geo.UnlistedInFilter(&filtered)...)
		}
	}
	return request
}

// limitedWriter refuses a capture that is larger than a data file may be.
type limitedWriter struct {
	to             io.Writer
	written, limit int64
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	w.written += int64(len(p))
	if w.written > w.limit {
		return 0, fmt.Errorf("its capture is larger than GitOps.Limits.MaxDataFileBytes (%d): capture a view with fewer rows or columns, "+
			"or serve the table live from a second data source", w.limit)
	}
	return w.to.Write(p)
}
