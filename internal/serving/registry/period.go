package registry

import (
	"context"
	"encoding/json"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// period is the time that the features of a layer cover. A zero end is open.
type period struct{ from, to time.Time }

// Period returns the temporal extent of the features that the layer shows, in UTC. A zero time is an open end. Both are zero
// if the layer names no time columns, or Catalog.Locate has not found their values.
func (l *Layer) Period() (from, to time.Time) {
	if found := l.extent.period.Load(); found != nil {
		return found.from, found.to
	}
	return from, to
}

// needsPeriod reports whether the temporal extent has to be read from the data.
func (l *Layer) needsPeriod() bool {
	if l.definition.Time == nil || len(l.definition.Intervals()) > 0 {
		return false
	}
	return !l.Committed() || l.extent.period.Load() == nil
}

// lookForPeriod updates the temporal extent of a layer. It queries the layer as a client does, so hidden rows do not count.
func (e *extents) lookForPeriod(ctx context.Context, l *Layer) error {
	ctx, cancel := context.WithTimeout(ctx, extentLimit)
	defer cancel()
	description, err := l.Describe(ctx)
	if err != nil {
		return err
	}
	columns := geo.TimeColumns(l.definition, description.Properties)
	var found period
	found.from, err = l.periodEnd(ctx, geo.Sort{Property: columns.Start}, columns.End)
	if err != nil {
		return err
	}
	found.to, err = l.periodEnd(ctx, geo.Sort{Property: columns.End, Descending: true}, columns.Start)
	if err != nil {
		return err
	}
	if old := l.extent.period.Swap(&found); old == nil || !old.from.Equal(found.from) || !old.to.Equal(found.to) {
		e.version.Add(1)
	}
	return nil
}

// periodEnd returns the first time of a column in an order. It is zero if a feature is open on this side: it has a value only
// in the opposite column.
func (l *Layer) periodEnd(ctx context.Context, order geo.Sort, opposite string) (time.Time, error) {
	if order.Property == "" {
		return time.Time{}, nil
	}
	if opposite != "" && opposite != order.Property {
		open, err := l.firstProperties(ctx, cql.All{&cql.Presence{Property: order.Property}, &cql.Presence{Property: opposite, Not: true}})
		if err != nil || open != nil {
			return time.Time{}, err
		}
	}
	values, err := l.firstProperties(ctx, &cql.Presence{Property: order.Property, Not: true}, order)
	text, _ := values[order.Property].(string)
	first, last, isTime := instant.Parse(text)
	switch {
	case err != nil || !isTime:
		return time.Time{}, err
	case order.Descending: // a date lasts until the end of its day
		return last.UTC().Truncate(time.Microsecond), nil
	}
	return first.UTC(), nil
}

// firstProperties returns the properties of the first feature that meets a condition, or nil if there is none.
func (l *Layer) firstProperties(ctx context.Context, where cql.Node, order ...geo.Sort) (map[string]any, error) {
	var first struct {
		Properties map[string]any `json:"properties"`
	}
	q := geo.Query{Limit: 1, Where: &cql.Filter{Root: where, EPSG: geo.WGS84}, Sort: order}
	_, err := l.Query(ctx, q, func(feature []byte) error { return json.Unmarshal(feature, &first) })
	return first.Properties, err
}
