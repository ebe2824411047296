package captures

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	// defaultMaxFileBytes is the default of GitOps.Limits.MaxDataFileBytes.
	defaultMaxFileBytes = 512 << 20
	// indexFactor is the limit of a capture's index, as a multiple of that of its file.
	indexFactor = 8
)

// errMisfit discards the file of a table that does not fit its layers.
var errMisfit = errors.New("the table does not fit its layers")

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
	request := on.request(state)
	if on.limitsIndex(state) {
		request.MaxIndexBytes = indexFactor * limit
	}
	rows := rowSet{taken: t.config.ClusterTime()}
	var result capturefile.Result
	write := func(to io.Writer) (err error) {
		result, err = layers[on.Layers[0].ID].Capture(ctx, request, &limitedWriter{to: to, limit: limit})
		if err == nil && len(result.Misfits) > 0 {
			return errMisfit
		}
		return err
	}
	hash, size, err := lease.Write(write)
	if err == nil && result.Rows == 0 {
		// A read that had to wait for a TRUNCATE behind a foreign table or a function finds no rows, even if the same
		// transaction has refilled the table. A new transaction sees them.
		hash, size, err = lease.Write(write)
	}
	for relax(&request, err) {
		if request.OmitStorageGeometry {
			t.config.Logger.WarnContext(ctx, "a table is read again without its own coordinates",
				"environment", on.environment, "table", on.Name, "error", err)
		}
		hash, size, err = lease.Write(write)
	}
	switch {
	case errors.Is(err, errMisfit):
		for _, layer := range on.Layers {
			for _, finding := range result.Misfits[layer.ID] {
				rows.misfits = append(rows.misfits, "layer "+layer.ID+": "+finding.Message)
			}
		}
		return rows, nil
	case errors.Is(err, capturefile.ErrTooLarge):
		return rows, fmt.Errorf("%w; raise GitOps.Limits.MaxDataFileBytes (%d), capture a view with fewer rows or columns, "+
			"or serve the table live from a second data source", err, limit)
	}
	rows.file = capture.File{SHA256: hash, Size: size}
	rows.count = result.Rows
	rows.Read = capture.Read{Header: result.Header, Definition: result.Definition, IndexLimited: request.MaxIndexBytes > 0}
	rows.source = result.Source
	rows.Referenced = result.Source.Referenced
	return rows, err
}

// relax changes a request so that it may succeed after an error, or returns false. The storage geometries are the last to go:
// without them, every table fits that 0.7.0 could capture.
func relax(request *capturefile.Request, err error) bool {
	unconvertible := errors.Is(err, capturefile.ErrUnconvertible)
	isProjected := func(layer *model.Layer) bool { return layer.SRID != geo.WGS84 }
	canOmit := !request.OmitStorageGeometry && slices.ContainsFunc(request.Layers, isProjected)
	switch {
	case unconvertible && !request.SkipUnconvertible:
		request.SkipUnconvertible = true
	case canOmit && (unconvertible || errors.Is(err, capturefile.ErrTooLarge)):
		request.OmitStorageGeometry = true
	default:
		return false
	}
	return true
}

// request says what to read. The ids keep their column, also that of a layer that was live. A deployment's capture also has
// the columns of the filters that are active, so that the comparison can leave out the rows which those hide.
func (t *target) request(state *fsm.State) capturefile.Request {
	request := capturefile.Request{Layers: t.Layers, Key: capture.ScopeOf(state.Capture(t.record(state).Published())).Header.Key}
	request.IDProperties = t.StoresIDProperties()
	request.Known = capture.ScopeOf(t.lastPublished(state)).Definition
	// Two hashes detect a change to a view: SQL is the hash of the view's text, and SystemCatalog is the hash of its system
	// catalog entries. Getting the text can block on a lock, so the read may normally skip the text and rely on
	// SystemCatalog. But a capture from 0.8.0 has only the SQL hash. To compare with such a capture, the read must wait for
	// the lock.
	request.SkipLockedSQL = request.Known.SQL == "" || request.Known.SystemCatalog != ""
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

// limitsIndex reports whether the size of the table's index is limited. A table that was first captured without that limit
// never gets it, so that an upgrade stops no updates.
func (t *target) limitsIndex(state *fsm.State) bool {
	for _, name := range append(t.Predecessors(t.active), t.Name) {
		published := state.Capture(state.CapturedTable(t.environment, name).Published())
		if published != nil && !capture.ScopeOf(published).IndexLimited {
			return false
		}
	}
	return true
}

// limitedWriter refuses a capture that is larger than a data file may be.
type limitedWriter struct {
	to             io.Writer
	written, limit int64
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	w.written += int64(len(p))
	if w.written > w.limit {
		return 0, capturefile.ErrTooLarge
	}
	return w.to.Write(p)
}
