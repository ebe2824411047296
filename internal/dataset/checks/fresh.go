package checks

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// FreshCondition returns the condition in CQL2 text that a row is recent enough at a given time. A date stands for its whole
// day in UTC.
func FreshCondition(fresh *model.Freshness, columns []model.Property, now time.Time) (string, error) {
	at := slices.IndexFunc(columns, func(column model.Property) bool { return column.Name == fresh.Column })
	if at < 0 {
		var names []string
		for _, column := range columns {
			names = append(names, column.Name)
		}
		return "", fmt.Errorf("there is no column %q%s", fresh.Column, spelling.Suggest(fresh.Column, names))
	}
	name := `"` + strings.ReplaceAll(fresh.Column, `"`, `""`) + `"`
	oldest := now.Add(-fresh.Within).UTC()
	switch columns[at].Type {
	case "date":
		return name + " >= DATE('" + oldest.Format(time.DateOnly) + "')", nil
	case "datetime":
		return name + " >= TIMESTAMP('" + oldest.Format(time.RFC3339) + "')", nil
	}
	return "", fmt.Errorf("the column %q has the type %s; expected date or datetime", fresh.Column, columns[at].Type)
}

// IsFresh reports whether any row of an index, hidden or not, has a recent value in a check's column.
func IsFresh(ctx context.Context, x *index.Index, layer *model.Layer, fresh *model.Freshness, now time.Time) (bool, error) {
	if x.Len() == 0 { // an empty GeoJSON file has no columns
		return false, nil
	}
	condition, err := FreshCondition(fresh, slices.Concat(layer.Properties, x.Columns()), now)
	if err != nil {
		return false, err
	}
	var old failedRows
	err = x.Guard(func() (err error) {
		old, err = every(ctx, x, layer, condition)
		return err
	})
	return old.count < x.Len(), err
}

// Stale returns the failure of a freshness check.
func Stale(layer *model.Layer, check int) Failure {
	c := layer.Checks[check]
	details := ": the data have not changed for longer than that"
	if c.Fresh.Column != "" {
		details = fmt.Sprintf(": no value of %s is that recent", c.Fresh.Column)
	}
	return newFailure(layer, check, fmt.Sprintf("the check %s fails", c.Name()), details)
}

// FreshNotEvaluated is like NotEvaluated for a freshness check, which never fails a deployment.
func FreshNotEvaluated(layer *model.Layer, check int, err error) Failure {
	f := NotEvaluated(layer, check, err)
	f.Problem.Severity = model.Warning
	f.Advisory = true
	return f
}

// freshMistake reports a column that a freshness check cannot read. Whether the data are stale depends on the time, so only
// the leader's row watcher decides that.
func freshMistake(x *index.Index, layer *model.Layer, check int) []Failure {
	fresh := layer.Checks[check].Fresh
	if fresh.Column == "" || x.Len() == 0 {
		return nil
	}
	if _, err := FreshCondition(fresh, slices.Concat(layer.Properties, x.Columns()), time.Time{}); err != nil {
		return []Failure{FreshNotEvaluated(layer, check, err)}
	}
	return nil
}
