package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// Profiler is a Source that can summarise the rows of its tables. Its methods only read, do not wait for locks, and ignore
// the layer's own filter.
type Profiler interface {
	// Table describes a layer's table without reading its rows.
	Table(ctx context.Context, layer *model.Layer) (Table, error)
	// Profile reads all rows that a filter selects. A nil filter selects every row.
	Profile(ctx context.Context, layer *model.Layer, where *cql.Filter) (Profile, error)
	// Estimate returns what the source's statistics say about the whole table, or an error that wraps
	// errors.ErrUnsupported if there are none.
	Estimate(ctx context.Context, layer *model.Layer) (Profile, error)
	// HasRows reports whether a filter selects any row.
	HasRows(ctx context.Context, layer *model.Layer, where *cql.Filter) (bool, error)
	// CountViolations counts all rows, and in the same snapshot those that break a rule.
	CountViolations(ctx context.Context, layer *model.Layer, rule RowRule) (RowCounts, error)
}

// Table describes the table of a layer.
type Table struct {
	// Columns are all that features can show, whichever the layer lists.
	Columns []model.Property
	// Key is the column of the feature ids: the layer's idColumn, or else the primary key.
	Key model.Property
	// KeyGenerated means that the database fills that column itself.
	KeyGenerated bool
	// CreateIndex is the statement that creates the missing spatial index. It is empty if the table has one, or cannot.
	CreateIndex string
	// Bytes is the size of the rows, or -1 if it is not known.
	Bytes int64
	// RowSecurity says that row-level security applies to the user.
	RowSecurity bool
}

// Profile summarises rows.
type Profile struct {
	Rows int
	// Geometries counts the rows that have a geometry, and NonNull those with a value in each published column.
	Geometries int
	NonNull    map[string]int
	// Extent is in degrees. It is nil if there are no geometries, or if some have no valid position.
	Extent *geo.BBox
	// Estimated means that Rows and Extent come from statistics, and that the other counts are not known.
	Estimated bool
}

// RowRule is what each row must satisfy. At most one field is set; no row breaks the zero value.
type RowRule struct {
	// Every must be true for the row.
	Every *cql.Filter
	// Unique are the columns whose values the row must share with no other. A row with a null in one of them passes.
	Unique []string
}

// RowCounts is the result of a RowRule.
type RowCounts struct{ Rows, Violations int }

// smallTableBytes is the size up to which a table is scanned in the quick lane.
const smallTableBytes = 16 << 20

// tinyTableBytes is the size up to which a table is read as fast without a spatial index.
const tinyTableBytes = 64 << 10

// Published returns the columns that a layer shows of the table.
func (t Table) Published(layer *model.Layer) []model.Property {
	if len(layer.Properties) > 0 {
		return layer.Properties
	}
	return slices.DeleteFunc(slices.Clone(t.Columns), func(p model.Property) bool { return !layer.ShowsColumn(p.Name) })
}

// Warnings names a missing spatial index, and a key whose values are published although the layer does not list it.
func (t Table) Warnings(layer *model.Layer) []geo.Finding {
	var warnings []geo.Finding
	isTiny := t.Bytes >= 0 && t.Bytes <= tinyTableBytes
	if t.CreateIndex != "" && !isTiny {
		warnings = append(warnings, geo.Finding{Field: "geometryColumn", Code: geo.CodeGeometry, Warning: true, Message: fmt.Sprintf(
			"column %q has no spatial index, so each map request reads the whole table; create it with: %s",
			layer.GeometryColumn, t.CreateIndex)})
	}
	return append(warnings, t.PublicID(layer)...)
}

// PublicID reports a key whose values are published although the layer does not list it.
func (t Table) PublicID(layer *model.Layer) []geo.Finding {
	return geo.PublicID(layer, model.IDColumn{Name: t.Key.Name, Type: t.Key.Type, Generated: t.KeyGenerated})
}

func hasProperty(properties []model.Property, name string) bool {
	return slices.ContainsFunc(properties, func(p model.Property) bool { return p.Name == name })
}

// Rows reads totals of a layer's table. It is valid as long as the caller holds the catalog.
//
// One source runs one such query at a time. Small tables have a queue of their own, so that a huge one delays none of them.
type Rows struct {
	Table

	layer    *Layer
	open     *opened
	profiler Profiler
}

// InDatabase reports whether the layer reads a table outside the repository.
func (l *Layer) InDatabase() bool { return l.binding.spec.IsDatabase() }

// Rows looks up the layer's table. The error wraps errors.ErrUnsupported if its source is no Profiler.
func (l *Layer) Rows(ctx context.Context) (*Rows, error) {
	open, err := l.openShaped(ctx)
	if err != nil {
		return nil, err
	}
	profiler, ok := open.entry.source.(Profiler)
	if !ok {
		return nil, fmt.Errorf("profile layer %q: %w", l.definition.ID, errors.ErrUnsupported)
	}
	table, err := profiler.Table(ctx, l.shaped())
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	l.noteSecurity(table)
	return &Rows{Table: table, layer: l, open: open, profiler: profiler}, nil
}

// filter returns the layer's fixed filter, which can take a query for the table's columns.
func (r *Rows) filter(ctx context.Context) (*cql.Filter, error) {
	return r.layer.fixedFilter(admission.WithControl(ctx))
}

// Profile summarises the rows that the layer's filter selects, or all rows if wholeTable is set.
func (r *Rows) Profile(ctx context.Context, wholeTable bool) (Profile, error) {
	var where *cql.Filter
	if !wholeTable {
		var err error
		where, err = r.filter(ctx)
		if err != nil {
			return Profile{}, err
		}
	}
	return scan(ctx, r, func() (Profile, error) { return r.profiler.Profile(ctx, r.layer.shaped(), where) })
}

// Estimate returns what the source's statistics say about the whole table.
func (r *Rows) Estimate(ctx context.Context) (Profile, error) {
	profile, err := r.profiler.Estimate(ctx, r.layer.shaped())
	if err != nil {
		return Profile{}, r.layer.binding.fail(r.open, err)
	}
	return profile, nil
}

// HasFeatures reports whether the layer's filter selects any row.
func (r *Rows) HasFeatures(ctx context.Context) (bool, error) {
	where, err := r.filter(ctx)
	if err != nil {
		return false, err
	}
	return scan(ctx, r, func() (bool, error) { return r.profiler.HasRows(ctx, r.layer.shaped(), where) })
}

// Evaluate runs a check over all rows and columns of the table, hidden ones included. A freshness check counts no rows, and
// has one violation if they are stale.
func (r *Rows) Evaluate(ctx context.Context, check model.Check) (RowCounts, error) {
	whole := *r.layer.shaped()
	whole.Filter = ""
	whole.Properties = slices.Clone(whole.Properties)
	var names []string
	for _, column := range r.Columns {
		names = append(names, column.Name)
		if !hasProperty(whole.Properties, column.Name) {
			whole.Properties = append(whole.Properties, column)
		}
	}
	if check.Fresh != nil {
		return r.evaluateFresh(ctx, &whole, check.Fresh)
	}
	rule := RowRule{Unique: check.Unique}
	for _, name := range check.Unique {
		if !hasProperty(whole.Properties, name) {
			return RowCounts{}, fmt.Errorf("there is no column %q%s", name, spelling.Suggest(name, names))
		}
	}
	if check.Every != "" {
		var err error
		rule.Every, err = cql.ParseCheck(check.Every, whole.Properties, whole.GeometryColumn)
		if err != nil {
			return RowCounts{}, err
		}
	}
	return scan(ctx, r, func() (RowCounts, error) { return r.profiler.CountViolations(ctx, &whole, rule) })
}

func (r *Rows) evaluateFresh(ctx context.Context, whole *model.Layer, fresh *model.Freshness) (RowCounts, error) {
	condition, err := checks.FreshCondition(fresh, whole.Properties, r.layer.binding.registry.config.ClusterTime())
	if err != nil {
		return RowCounts{}, err
	}
	recent, err := cql.ParseCheck(condition, whole.Properties, whole.GeometryColumn)
	if err != nil {
		return RowCounts{}, err
	}
	found, err := scan(ctx, r, func() (bool, error) { return r.profiler.HasRows(ctx, whole, recent) })
	if err != nil || found {
		return RowCounts{}, err
	}
	return RowCounts{Violations: 1}, nil
}

// scan runs a query when it is the table's turn, and removes secrets from its error.
func scan[T any](ctx context.Context, r *Rows, query func() (T, error)) (T, error) {
	var zero T
	release, err := r.open.entry.scans.acquire(ctx, r.Bytes < 0 || r.Bytes > smallTableBytes)
	if err != nil {
		return zero, fmt.Errorf("%w: other tables are being read: %w", ErrBusy, err)
	}
	defer release()
	result, err := query()
	if err != nil {
		return zero, r.layer.binding.fail(r.open, err)
	}
	return result, nil
}
