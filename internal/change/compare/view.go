package compare

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// view is what a layer shows of an index. A nil view shows nothing.
type view struct {
	index    *index.Index
	indexKey string
	// fileName has no folder, because copies of a file share their comparison.
	fileName string
	layer    *model.Layer
	side     pairing.Side
	kind     viewKind
	// limited means that change limits apply to the change that leads to this view.
	limited bool
	// asOf is the commit time of the data file. For a capture, it is the time at which the table was read.
	asOf time.Time
	// coordinateColumns are the columns of a CSV file from which its geometry is read. Only a review sets them.
	coordinateColumns []string
}

// viewKind says what a view is compared for. findSigns has the few rules that depend on it.
type viewKind uint8

const (
	fileView viewKind = iota
	captureView
	reviewView
)

// indexTable is an index with the ids of one layer.
type indexTable struct {
	*index.Index
	ids *index.IDs
}

var _ pairing.BoundedTable = indexTable{}

func (t indexTable) ID(row int, scratch []byte) []byte { return t.ids.At(row, scratch) }

// newView takes over an index, and closes it if it fails.
func newView(ctx context.Context, x *index.Index, layer *model.Layer) (*view, error) {
	v := &view{index: x, layer: layer}
	err := x.Guard(func() error {
		visible, err := x.Visible(layer)
		if err != nil {
			return err
		}
		ids := x.LayerIDs(layer)
		v.side = pairing.Side{Table: indexTable{x, ids}, Rows: make([]int32, 0, x.Len()), Columns: x.Published(ctx, layer)}
		v.side.HasIDs = ids.Given()
		v.side.IDColumn = layer.IDColumn
		for row := range x.Len() {
			if visible(row) {
				v.side.Rows = append(v.side.Rows, int32(row))
			}
		}
		return nil
	})
	if err != nil {
		x.Close()
		return nil, err
	}
	return v, nil
}

// adoptIDRule makes the view assign its ids by the rule of a later layer, so that a new rule does not count as a change of the
// data. It returns the number of visible features whose id that changes.
func (v *view) adoptIDRule(later *model.Layer) (reassigned int, err error) {
	if later.Filter == "" || later.VisibleIDs == v.layer.VisibleIDs { // without a filter, the rules agree
		return 0, nil
	}
	v.layer = new(*v.layer)
	v.layer.VisibleIDs = later.VisibleIDs
	err = v.guard(func() error {
		before := v.side.Table
		v.side.Table = indexTable{v.index, v.index.LayerIDs(v.layer)}
		for _, row := range v.side.Rows {
			if !bytes.Equal(before.ID(int(row), nil), v.side.Table.ID(int(row), nil)) {
				reassigned++
			}
		}
		return nil
	})
	return reassigned, err
}

// hasUnknownColumns reports whether the layer takes its columns from its features, and has none.
func (v *view) hasUnknownColumns() bool { return v.count() == 0 && len(v.layer.Properties) == 0 }

func (v *view) close() {
	if v != nil {
		v.index.Close()
	}
}

func (v *view) shown() pairing.Side {
	if v == nil {
		return pairing.Side{}
	}
	return v.side
}

func (v *view) count() int { return len(v.shown().Rows) }

func (v *view) shows(row int) bool {
	_, found := slices.BinarySearch(v.side.Rows, int32(row))
	return found
}

// touches reports whether the box of a row meets one of some boxes. A feature without a place is in every box, as in queries, and a
// negative row in none.
func (v *view) touches(row int, boxes []geo.BBox) bool {
	if row < 0 {
		return false
	}
	b := v.index.Bound(row)
	return b.IsEmpty() || slices.ContainsFunc(boxes, func(part geo.BBox) bool {
		return b.Min[0] <= part.MaxX && b.Max[0] >= part.MinX && b.Min[1] <= part.MaxY && b.Max[1] >= part.MinY
	})
}

// guard calls a function that reads the index, see index.Index.Guard.
func (v *view) guard(read func() error) error {
	if v == nil {
		return read()
	}
	return v.index.Guard(read)
}

// key names a view by everything on which a comparison depends.
func (v *view) key() string {
	text, _ := json.Marshal([]any{v.indexKey, v.layer.IDColumn, v.layer.Filter, v.layer.VisibleIDs, v.side.Columns}) // they were read from JSON
	return string(text)
}

// dateKey returns the part of a comparison's cache key that depends on v.asOf. Change limits treat dates after v.asOf as
// future dates, so the result of a comparison can depend on that time. The key is empty if isCounted is false or the
// layer has no date column, so most cached results can be reused at any time.
func (v *view) dateKey() string {
	isDate := func(p model.Property) bool { return p.Type == "date" || p.Type == "datetime" }
	if !v.isCounted() || !slices.ContainsFunc(v.side.Columns, isDate) {
		return ""
	}
	return v.asOf.UTC().Format(time.RFC3339)
}

// isCounted reports whether a comparison of older data with v counts the changes for the change limits
// (changelimit.Counts). A capture's changes are counted even if its layer has no limits, because its history shows them.
func (v *view) isCounted() bool { return v.limited || v.kind == captureView }

// extent returns the box around the features, or nil if it is not known.
func (v *view) extent() (box []float64) {
	_ = v.guard(func() error {
		if b, ok := pairing.Extent(v.side); ok {
			box = []float64{b.Min[0], b.Min[1], b.Max[0], b.Max[1]}
		}
		return nil
	})
	return box
}

func guardBoth(old, next *view, read func() error) error {
	return old.guard(func() error { return next.guard(read) })
}

// outcome is the result of comparing two views.
type outcome struct {
	Change datachange.Summary
	// Counts is nil unless the new view is limited, or a capture.
	Counts *changelimit.Counts

	// contactColumns are the columns with contact details. contactSearch stores its results in the comparison cache, as
	// `outcome` values in which only this field is set.
	contactColumns []string
}

// unchanged is the outcome for a layer that shows the same features as before.
func unchanged(features int) outcome {
	return outcome{
		Change: datachange.Summary{Before: new(features), After: new(features), Compared: true, Columns: &datachange.ColumnChanges{}},
		Counts: &changelimit.Counts{Before: features, After: features, Compared: true},
	}
}

func compareViews(ctx context.Context, old, next *view) (found outcome, err error) {
	err = guardBoth(old, next, func() error {
		result, err := pairing.Compare(ctx, old.side, next.side)
		if err != nil {
			return err
		}
		if next.isCounted() {
			counts, err := result.LimitCounts(ctx, cmp.Or(next.layer.SRID, next.index.SRID()), next.asOf)
			if err != nil {
				return err
			}
			found.Counts = &counts
		}
		signs, err := findSigns(ctx, old, next, result)
		found.Change = result.Change
		found.Change.Signs = signsOf(signs, old, next)
		return cmp.Or(err, ctx.Err())
	})
	return found, err
}
