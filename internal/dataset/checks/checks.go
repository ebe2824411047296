// Package checks evaluates the checks of a layer on all rows of its index, hidden ones included.
//
// Results are stored in the cluster and sent in notifications. So they have counts and row numbers, and never a value.
package checks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// cancelInterval is the number of rows after which a scan looks at its context.
const cancelInterval = 4096

// Failure is a check that does not hold, or that cannot be evaluated.
type Failure struct {
	// Summary says what fails in how many rows.
	Summary string
	// Problem adds the position of the check, and the first failing rows.
	Problem model.Problem
	// Advisory means that the failure raises no risk.
	Advisory bool
}

// Run evaluates the checks of a layer. path names the data in messages, unless the index has several files.
func Run(ctx context.Context, x *index.Index, layer *model.Layer, path string) (failures []Failure) {
	for i, check := range layer.Checks {
		if check.Fresh != nil {
			failures = append(failures, freshMistake(x, layer, i)...)
			continue
		}
		if check.Count != nil {
			if !check.Count.Contains(x.Len()) {
				failures = append(failures, countFailure(layer, i, x.Len(), path))
			}
			continue
		}
		var failed failedRows
		var where string
		err := x.Guard(func() (err error) {
			failed, err = evaluate(ctx, x, layer, check)
			where = failed.describe(x, layer, path)
			return err
		})
		switch {
		case err != nil:
			failures = append(failures, NotEvaluated(layer, i, err))
		case failed.count > 0:
			failures = append(failures, rowFailure(layer, i, x.Len(), failed.count, ": "+where))
		}
	}
	return failures
}

// JudgeTable returns the failure of a check that a database has evaluated, or false if the check holds.
func JudgeTable(layer *model.Layer, check, rows, violations int) (Failure, bool) {
	if layer.Checks[check].Fresh != nil {
		return Stale(layer, check), violations > 0
	}
	if count := layer.Checks[check].Count; count != nil {
		return countFailure(layer, check, rows, layer.Table), !count.Contains(rows)
	}
	return rowFailure(layer, check, rows, violations, " of "+layer.Table), violations > 0
}

func countFailure(layer *model.Layer, check, rows int, data string) Failure {
	c := layer.Checks[check]
	summary := fmt.Sprintf("the check %s fails with %s", c.Name(), english.Plural(rows, "row", "rows"))
	return newFailure(layer, check, summary, fmt.Sprintf(" in %s; expected %s", data, c.Count))
}

func rowFailure(layer *model.Layer, check, rows, failed int, details string) Failure {
	summary := fmt.Sprintf("the check %s fails in %s of %s",
		layer.Checks[check].Name(), quantity.Number(failed), english.Plural(rows, "row", "rows"))
	return newFailure(layer, check, summary, details)
}

// NotEvaluated returns the failure of a check that has a mistake, or whose data cannot be read. It is an error whatever the
// check's severity.
func NotEvaluated(layer *model.Layer, check int, err error) Failure {
	f := newFailure(layer, check, fmt.Sprintf("the check %s cannot be evaluated", layer.Checks[check].Name()), ": "+err.Error())
	f.Problem.Severity = model.Error
	return f
}

// Field returns the field of the problems of a layer's check.
func Field(check int) string { return fmt.Sprintf("checks[%d]", check) }

func newFailure(layer *model.Layer, check int, summary, details string) Failure {
	return Failure{Summary: summary, Problem: model.Problem{
		Position: layer.Checks[check].Pos, Field: Field(check), Code: model.CodeCheckFailed,
		Severity: layer.Checks[check].Severity, Message: "layer " + layer.ID + ": " + summary + details,
	}}
}

func evaluate(ctx context.Context, x *index.Index, layer *model.Layer, check model.Check) (failedRows, error) {
	known := columnNames(x, layer)
	unknown := func(name string) bool { return !slices.Contains(known, name) }
	// An empty GeoJSON file has no columns, and no row that could fail.
	if x.Len() == 0 && slices.ContainsFunc(slices.Concat(check.Unique, cql.PropertyNames(check.Every)), unknown) {
		return failedRows{}, nil
	}
	if len(check.Unique) == 0 {
		return every(ctx, x, layer, check.Every)
	}
	if i := slices.IndexFunc(check.Unique, unknown); i >= 0 {
		return failedRows{}, fmt.Errorf("there is no column %q%s", check.Unique[i], spelling.Suggest(check.Unique[i], known))
	}
	return unique(ctx, x, check.Unique)
}

func columnNames(x *index.Index, layer *model.Layer) (names []string) {
	for _, column := range slices.Concat(x.Columns(), layer.Properties) {
		names = append(names, column.Name)
	}
	return names
}

// every finds the rows for which a condition is false or null.
func every(ctx context.Context, x *index.Index, layer *model.Layer, condition string) (failedRows, error) {
	holds, err := x.Predicate(ctx, layer, condition)
	if err != nil {
		return failedRows{}, err
	}
	return scan(ctx, x, func(row int) bool { return !holds(row) })
}

// failedRows counts the rows that fail a check, and has the first few.
type failedRows struct {
	count int
	first []int
}

func scan(ctx context.Context, x *index.Index, fails func(row int) bool) (failed failedRows, err error) {
	for row := range x.Len() {
		if row%cancelInterval == 0 && ctx.Err() != nil {
			break
		}
		if !fails(row) {
			continue
		}
		failed.count++
		if len(failed.first) < index.MaxNamedRows {
			failed.first = append(failed.first, row)
		}
	}
	return failed, context.Cause(ctx)
}

// describe returns a text such as "lines 12, 17, 40 of data/stops.csv", or for a capture "ids 12, 17 of gis:stops".
func (f failedRows) describe(x *index.Index, layer *model.Layer, path string) string {
	var ids, parts []string
	var origins []index.Origin
	for _, row := range f.first {
		if id := publicID(x, layer, row); id != "" {
			ids = append(ids, id)
		} else {
			origins = append(origins, x.Origin(row))
		}
	}
	switch {
	case len(ids) == 1:
		parts = append(parts, "id "+ids[0]+" of "+path)
	case len(ids) > 1:
		parts = append(parts, "ids "+strings.Join(ids, ", ")+" of "+path)
	}
	if len(origins) > 0 {
		parts = append(parts, index.DescribeOrigins(origins, path))
	}
	text := strings.Join(parts, "; ")
	if more := f.count - len(f.first); more > 0 {
		text += ", and " + quantity.Number(more) + " more"
	}
	return text
}

// publicID returns the id of a capture's row as JSON, or "". Messages reach notifications and every viewer, so they never have
// the id of a private or hidden row.
func publicID(x *index.Index, layer *model.Layer, row int) string {
	const maxIDBytes = 64
	if !x.IsCapture() || layer.Private {
		return ""
	}
	visible, err := x.Visible(layer)
	if err != nil || !visible(row) {
		return ""
	}
	return excerpt.Bytes(string(x.GivenID("", row)), maxIDBytes)
}
