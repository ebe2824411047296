// Package pairing matches the features of two versions of a layer, and reports how they differ.
//
// Most real files have no ids, or row numbers, and exports rewrite whole columns and round differently each time. So
// features are paired by what they hold. A poor choice of pairs makes the differences larger, but never hides one: each pair
// is compared in full afterwards.
//
// Memory grows with the number of features, not with their size, and time does not grow with its square, even if all
// features lie on one point. Equal inputs give equal results.
//
// # What a plan counts
//
// Features do not need ids. They are matched by location, values and unique columns, or by id if that yields no more
// differences. Rows and columns that the layer hides are ignored.
//
// A moved feature has a different geometry. A changed feature differs only in its values. Differences below a millionth
// of a degree, and reversed rings, count as rounded. So do numbers with a fraction that agree to 14 significant digits.
// Distances are measured between the centres of bounding boxes.
// A GeometryChange tells these cases apart for people, and measures a reshape by how far its outline moves.
//
// Exports often rewrite a whole column, such as a timestamp. If a column differs in 90% of at least 20 features, the
// plan mentions it just once.
package pairing

import (
	"context"
	"hash/maphash"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// Table gives access to features by their rows. Results are valid, compact JSON; they are empty or null if the feature
// lacks that part.
type Table interface {
	// ID returns the id under which readers get the feature. It may use scratch for the result.
	ID(row int, scratch []byte) []byte
	// Geometry returns GeoJSON in longitude and latitude.
	Geometry(row int) []byte
	Properties(row int) []byte
}

// BoundedTable is a Table that stores the box of each row.
type BoundedTable interface{ Bound(row int) orb.Bound }

// Side is what a layer publishes of a table. Other rows and columns take no part in pairing. The zero value is empty.
type Side struct {
	Table   Table
	Rows    []int32
	Columns []model.Property
	// HasIDs is false if the ids are only positions in the file.
	HasIDs bool
	// IDColumn is the column from which the layer takes the ids, or "".
	IDColumn string
}

// storedBound returns the box of a row if the table stores it, as an index does. That saves parsing the geometry.
func (s Side) storedBound(row int32) (box orb.Bound, ok bool) {
	table, ok := s.Table.(BoundedTable)
	if ok {
		box = table.Bound(int(row))
	}
	return box, ok && !box.IsEmpty()
}

func encloses(outer, inner orb.Bound) bool {
	return outer.Contains(inner.Min) && outer.Contains(inner.Max)
}

// Result is a finished comparison. It reads the tables, and belongs to one goroutine.
type Result struct {
	Change datachange.Summary

	matcher   *matcher
	rewritten []bool // by column
	tally     *tally
	// described and movements have what is known about the geometries of a pair, by its new feature.
	described []description
	movements map[int32]*Movement
}

// Trim frees the geometries that were read last, which may be huge. Call it before a result is kept.
func (r *Result) Trim() {
	for _, s := range []*side{r.matcher.old, r.matcher.next} {
		s.shape = shape{}
		s.shapeOf = none
	}
}

// Size estimates the memory that a trimmed result needs at most, in bytes.
func (r *Result) Size() int {
	const (
		featureBytes  = 36
		columnBytes   = 512
		movementBytes = 160
	)
	features := len(r.matcher.old.Rows) + len(r.matcher.next.Rows)
	size := features*featureBytes + min(r.Change.Moved, maxMovements)*movementBytes
	for _, column := range r.tally.columns {
		size += columnBytes + 4*(cap(column.sample.features)+cap(column.unpadded))
	}
	return size
}

// Compare pairs the features of two sides, and counts their differences. It fails only if the context ends.
func Compare(ctx context.Context, before, after Side) (*Result, error) {
	columns := datachange.DiffColumns(before.Columns, after.Columns)
	seed := maphash.MakeSeed() // nobody can prepare two values with one hash
	renames := renames{before, after, &columns, seed}
	renames.fromValues()
	m := match(ctx, before, after, columns.Renamed, seed)
	if ctx.Err() == nil && renames.fromPairs(m) {
		m = match(ctx, before, after, columns.Renamed, seed)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r := &Result{matcher: m, movements: map[int32]*Movement{}, Change: datachange.Summary{
		Before: new(len(before.Rows)), After: new(len(after.Rows)), Compared: true, Columns: &columns, MatchedBy: m.by,
	}}
	r.tally = r.count(ctx)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return r, nil
}

// Assess returns the signs of a broken export, and adds a stable id column to the change if most ids change. It leaves
// out signs if the context ends.
func (r *Result) Assess(ctx context.Context) []Evidence {
	m := r.matcher
	if 2*r.Change.Renumbered > r.kept() && m.old.IDColumn == m.next.IDColumn {
		r.Change.StableIDColumn, r.Change.StableIDGaps = r.stableIDColumn(r.tally)
	}
	return r.findSigns(ctx, r.tally)
}
