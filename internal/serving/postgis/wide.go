package postgis

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// wide lists the columns of a table that have numbers beyond 2^53, which most programs would round. It is valid until the
// given time.
type wide struct {
	columns []string
	until   time.Time
}

// wideLimit is how long reading the first rows of a table may take. A view may have to calculate all of its rows for
// that.
const wideLimit = time.Second

// bigColumns returns the columns that can have such numbers.
func (t *table) bigColumns() []*column {
	var all []*column
	for i := range t.columns {
		if t.columns[i].hasType("int8") {
			all = append(all, &t.columns[i])
		}
	}
	return all
}

// knownWide returns the known columns with large numbers. It returns false if they must be searched again.
func (ts *tables) knownWide(t *table) ([]string, bool) {
	if len(t.bigColumns()) == 0 {
		return nil, true
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	known := ts.wide[t.quoted]
	return known.columns, time.Now().Before(known.until)
}

// wideOf returns the columns with large numbers. It reads the first rows if they are unknown or old.
func (ts *tables) wideOf(ctx context.Context, q rowQuerier, t *table) ([]string, error) {
	known, recent := ts.knownWide(t)
	if recent {
		return known, nil
	}
	begun := time.Now()
	ts.keepWide(t, wide{known, begun.Add(ts.refresh)}) // only one request searches; the others use the old result meanwhile
	found, err := t.lookForWide(ctx, q)
	if err != nil {
		ts.keepWide(t, wide{columns: known})
		return nil, err
	}
	ts.keepWide(t, wide{found, time.Now().Add(max(ts.refresh, factShare*time.Since(begun)))})
	return found, nil
}

func (ts *tables) keepWide(t *table, w wide) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.wide[t.quoted] = w
}

func (t *table) lookForWide(ctx context.Context, q rowQuerier) ([]string, error) {
	var names, tests []string
	columns := t.bigColumns()
	found := make([]bool, len(columns))
	into := make([]any, len(columns))
	for i, c := range columns {
		names = append(names, c.quoted)
		tests = append(tests, "coalesce(bool_or("+c.quoted+" NOT BETWEEN -9007199254740992 AND 9007199254740992), false)")
		into[i] = &found[i]
	}
	bounded, cancel := context.WithTimeout(ctx, wideLimit)
	defer cancel()
	err := q.QueryRow(bounded, "SELECT "+strings.Join(tests, ", ")+" FROM (SELECT "+strings.Join(names, ", ")+" FROM "+t.quoted+" AS t LIMIT $1) AS t", sampleRows).Scan(into...)
	switch {
	case err == nil:
	case ctx.Err() == nil && bounded.Err() != nil, isRefused(err):
		return nil, nil // the result stays unknown
	default:
		return nil, err
	}
	var large []string
	for i, c := range columns {
		if found[i] {
			large = append(large, c.name)
		}
	}
	return large, nil
}

// describe returns what a layer's features look like, given the columns with large numbers.
func (p *mapping) describe(large []string) *geo.Description {
	description := &geo.Description{Key: p.key(), TextIDs: !p.id.hasType("int2", "int4", "int8")}
	description.MultiColumn = geo.IsMultiType(p.geometry.geometry)
	for _, shown := range p.properties {
		name := shown.column.name
		description.Properties = append(description.Properties, model.Property{Name: name, Type: shown.declared})
		switch {
		case shown.column.lacksZone(shown.declared):
			description.Zoneless = append(description.Zoneless, name)
		case shown.declared == "integer" && shown.column.hasType("int2", "int4"):
			description.NeedBits(name, 32)
		case shown.declared == "integer" && (slices.Contains(large, name) || shown.column.digits > 15):
			description.NeedBits(name, 64)
		case shown.declared == "json" && shown.column.hasType("_text", "_varchar", "_bpchar"):
			description.TextLists = append(description.TextLists, name)
		}
	}
	description.Filterable = slices.Clip(description.Properties)
	for _, c := range p.unlisted {
		description.Filterable = append(description.Filterable, model.Property{Name: c.name, Type: c.natural()})
	}
	return description
}
