package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// ErrMany means that an area has too many features.
var ErrMany = errors.New("too many features to compare")

const (
	// InIndex is the largest number of features in an area that are compared at a reasonable cost, if they are in an
	// index, of which only hashes get into memory.
	InIndex = 1_000_000
	// InDatabase is that number if they are elsewhere.
	InDatabase = 20_000
	// maxDifferences is the largest number of features that Finder.Find returns.
	maxDifferences = 2000
)

// The ways in which a feature changes.
const (
	Added   = "added"
	Removed = "removed"
	Moved   = "moved"   // it has another geometry, and maybe other properties
	Changed = "changed" // it has other properties only
)

// Difference is a feature that changes.
type Difference struct {
	Change string
	// Feature is the feature as it will be, or as it was if it is removed.
	Feature json.RawMessage
	// Before is the feature as it was, if it is moved or changed. It has only properties that the layer goes on showing,
	// under their new names.
	Before json.RawMessage
	// Columns are those whose values change.
	Columns []string
	// Movement is set if the feature is moved, and has a geometry both before and after.
	Movement *Movement
	// Geometry says what happens to that of a moved feature.
	Geometry pairing.GeometryChange
	// Row is its place in the new file, such as "line 12". It is set if Options.Sign is.
	Row string
	// Signs are the codes of the signs that it raises. Only Review.Sample sets them, together with Row.
	Signs []string
}

// GeoJSON returns Feature with the other fields as foreign members.
func (d Difference) GeoJSON() []byte {
	members, err := json.Marshal(struct {
		Change   string          `json:"change"`
		Before   json.RawMessage `json:"before,omitempty"`
		Columns  []string        `json:"columns,omitempty"`
		Movement *Movement       `json:"movement,omitempty"`
		Row      string          `json:"row,omitempty"`
		Signs    []string        `json:"signs,omitempty"`
	}{d.Change, d.Before, d.Columns, d.Movement, d.Row, d.Signs})
	if err != nil { // coordinates that are too large to measure
		members = []byte(`{"change":"` + d.Change + `"}`)
	}
	return slices.Concat(bytes.TrimSuffix(d.Feature, []byte("}")), []byte(","), members[1:])
}

// Movement says how far a geometry moves, and how its size changes.
type Movement = pairing.Movement

// Differences are the features that change in an area.
type Differences struct {
	// Features are all of them, or maxDifferences at most. Then each kind of change has some, and so has each place: see sample.
	Features []Difference
	// Numbers says of each kind how many there are, also of those that Features leaves out.
	Numbers map[string]int
	// Columns has for each column the number of features in which it changes, among all that were compared. Rewritten are
	// those columns that change nearly everywhere.
	Columns   map[string]int
	Rewritten []string
	// NameColumn is the column by which people can tell the features apart, or "".
	NameColumn string
	// Signs has the number of features that raise each sign. Only Review.Sample sets it.
	Signs map[string]int
}

// Total is the number of features that change.
func (d Differences) Total() (total int) {
	for _, number := range d.Numbers {
		total += number
	}
	return total
}

// Options select differences.
type Options struct {
	// Box is nil for everywhere.
	Box *geo.BBox
	// Limit is the most features that are compared on each side.
	Limit int
	// Edited leaves out the features that change only in rewritten columns.
	Edited bool
	// Column selects the features in which this column changes, instead.
	Column string
	// Sign selects the features that raise the sign with this code, instead. Those that do not differ count as Changed.
	// It needs a file on both sides, within the limit.
	Sign string
}

func (o Options) selects(d pairing.Difference) bool {
	if o.Sign != "" {
		return true
	}
	if o.Column != "" {
		return slices.Contains(d.Columns, o.Column)
	}
	return d.Edited || (!o.Edited && len(d.Columns) > 0)
}

// affectedBy yields the visible features that raise the sign with a code.
func affectedBy(code string, signs []pairing.Evidence, result *pairing.Result) iter.Seq[pairing.Difference] {
	return func(yield func(pairing.Difference) bool) {
		at := slices.IndexFunc(signs, func(e pairing.Evidence) bool { return e.Code == code })
		if at < 0 {
			return
		}
		for row := range signs[at].Rows {
			if d, visible := result.DifferenceAt(row); visible && !yield(d) {
				return
			}
		}
	}
}

// selection says which features of a comparison are returned.
type selection struct {
	candidates iter.Seq[pairing.Difference]
	accepts    func(pairing.Difference) bool
	// origins is the new index if the rows are to be named.
	origins *index.Index
	// flagged has the codes of the signs that some new rows raise. These come first.
	flagged map[int][]string
}

// collect adds the features to found, which is the result of describeColumns. It fails only if the context ends.
func (s selection) collect(ctx context.Context, found Differences, result *pairing.Result, old, next pairing.Side) (Differences, error) {
	found.Numbers = map[string]int{}
	samples := map[string]*sample{Removed: {}, Moved: {}, Changed: {}, Added: {}}
	for d := range until(ctx, s.candidates) {
		if s.accepts(d) {
			at := spotOfDifference(ctx, result, d, old, next)
			at.flagged = len(s.flagged[d.After]) > 0
			samples[kindOf(d)].add(d, at)
		}
	}
	for kind, one := range samples {
		found.Numbers[kind] = one.count
	}
	describer := newDescriber(result, old, next)
	chosen := share(maxDifferences, samples[Removed], samples[Moved], samples[Changed], samples[Added])
	for one := range until(ctx, slices.Values(chosen)) {
		d := describer.describe(ctx, one.Difference)
		if s.origins != nil {
			d.Row = index.DescribeOrigins([]index.Origin{s.origins.Origin(one.After)}, "")
		}
		found.Features = append(found.Features, d)
	}
	return found, ctx.Err()
}

// until yields the values of a sequence until the context ends.
func until[V any](ctx context.Context, values iter.Seq[V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for value := range values {
			if ctx.Err() != nil || !yield(value) {
				return
			}
		}
	}
}

// describeColumns returns Differences without features.
func describeColumns(result *pairing.Result, next pairing.Side) Differences {
	change := result.Change
	found := Differences{Numbers: map[string]int{}, Columns: change.Columns.Changed, NameColumn: result.NameColumn()}
	for _, column := range next.Columns {
		if datachange.Rewritten(found.Columns[column.Name], *change.Before-change.Removed) {
			found.Rewritten = append(found.Rewritten, column.Name)
		}
	}
	return found
}

// describer adds the features to the differences of a comparison.
type describer struct {
	result  *pairing.Result
	was, is featureWriter
}

func newDescriber(result *pairing.Result, old, next pairing.Side) describer {
	was, is := newFeatureWriters(old, next, result.Change.Columns)
	return describer{result: result, was: was, is: is}
}

func (w describer) describe(ctx context.Context, one pairing.Difference) Difference {
	d := Difference{Change: kindOf(one), Feature: w.is.feature(one.After), Before: w.was.feature(one.Before), Columns: one.Columns}
	switch d.Change {
	case Removed:
		d.Feature = d.Before
		d.Before = nil
	case Moved:
		d.Movement = w.result.MovementOf(ctx, one)
		d.Geometry = w.result.GeometryChangeOf(ctx, one)
	}
	return d
}

func kindOf(d pairing.Difference) string {
	switch {
	case d.Before < 0:
		return Added
	case d.After < 0:
		return Removed
	case d.Moved:
		return Moved
	}
	return Changed
}

// featureWriter writes features with some of their columns.
type featureWriter struct {
	table pairing.Table
	names map[string][]byte // to write, as JSON, by the name in the table
}

// newFeatureWriters returns the writers of both sides. The old one leaves out what a layer that stays ceases to show.
func newFeatureWriters(old, next pairing.Side, columns *datachange.ColumnChanges) (was, is featureWriter) {
	was = featureWriter{old.Table, map[string][]byte{}}
	is = featureWriter{next.Table, map[string][]byte{}}
	for _, p := range next.Columns {
		is.names[p.Name] = rawjson.Quote(p.Name)
	}
	for _, p := range old.Columns {
		if next.Table == nil || is.names[p.Name] != nil {
			was.names[p.Name] = rawjson.Quote(p.Name)
		}
	}
	for _, r := range columns.Renamed {
		was.names[r.From] = is.names[r.To]
	}
	return was, is
}

// feature returns nil for a negative row.
func (w featureWriter) feature(row int) json.RawMessage {
	if row < 0 {
		return nil
	}
	out := []byte(`{"type":"Feature"`)
	if id := w.table.ID(row, nil); len(id) > 0 {
		out = append(append(out, `,"id":`...), id...)
	}
	out = append(rawjson.AppendOrNull(append(out, `,"geometry":`...), w.table.Geometry(row)), `,"properties":{`...)
	separator := ""
	for name, value := range rawjson.Members(w.table.Properties(row)) {
		if quoted := w.names[string(name)]; quoted != nil {
			out = append(append(append(append(out, separator...), quoted...), ':'), value...)
			separator = ","
		}
	}
	return append(out, "}}"...)
}
