package dataset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// errMatch ends a search at its first match.
var errMatch = errors.New("a row matches")

// CaptureHasRow reports whether a filter in CQL2 text selects any row of a capture, whichever rows its layers hide. The filter
// may be personal data, so no error quotes it. The search builds no index, which would be one more copy of the rows.
func CaptureHasRow(ctx context.Context, file io.WriterTo, filter string) (bool, error) {
	var row *capturedRow
	visit := func(h *capturefile.Header, cells [][]byte) (err error) {
		if row == nil {
			row, err = newCapturedRow(h, cells, filter)
			if err != nil {
				return err
			}
		}
		row.cells = cells
		if row.filter.Holds(row) {
			return errMatch
		}
		return ctx.Err()
	}
	err := capturefile.Stream(file, func(from io.Reader) error { return capturefile.Scan(from, visit) })
	if errors.Is(err, errMatch) {
		return true, nil
	}
	return false, err
}

// capturedRow is the cql.Feature for one row of a capture after the other. It has no geometry.
type capturedRow struct {
	filter    *cql.Filter
	positions map[string]int // of the cells, by the column's name
	cells     [][]byte
}

// newCapturedRow parses a filter for a capture. The header has no type for an id, so that is taken from the first row.
func newCapturedRow(h *capturefile.Header, first [][]byte, filter string) (*capturedRow, error) {
	row := &capturedRow{positions: searchableColumns(h)}
	schema := cql.Schema{EPSG: geo.WGS84}
	var usable, padded []string
	for at, c := range h.Columns {
		if chosen, found := row.positions[c.Name]; !found || chosen != at {
			continue
		}
		if c.Type == capturefile.TypeID {
			c.Type = idType(c, first[at])
		}
		if c.Padded {
			padded = append(padded, c.Name)
		}
		schema.Properties = append(schema.Properties, model.Property{Name: c.Name, Type: c.Type})
		usable = append(usable, c.Name+" ("+c.Type+")")
	}
	parsed, err := cql.ParseText(filter, schema)
	if err != nil {
		place := ""
		if syntax, ok := errors.AsType[*cql.Error](err); ok {
			place = fmt.Sprintf(" at character %d", syntax.Character)
		}
		return nil, fmt.Errorf("the filter is invalid%s: write CQL2 with strings in single quotes, and use only the columns %s",
			place, strings.Join(usable, ", "))
	}
	row.filter = parsed.TrimPadding(padded)
	return row, nil
}

// searchableColumns returns the position of each column that a filter can test. Of a column that is stored several times, it
// prefers the type that the database has.
func searchableColumns(h *capturefile.Header) map[string]int {
	positions := map[string]int{}
	for at, c := range h.Columns {
		_, found := positions[c.Name]
		searchable := c.Type == capturefile.TypeID || (c.IsProperty() && c.Type != "json")
		if searchable && (!found || c.Natural) {
			positions[c.Name] = at
		}
	}
	return positions
}

func idType(c capturefile.Column, value []byte) string {
	switch {
	case c.UUID:
		return "uuid"
	case rawjson.IsNumber(value):
		return "number"
	}
	return "string"
}

func (r *capturedRow) Value(name string) any { return index.Scalar(r.cells[r.positions[name]]) }
func (*capturedRow) HasGeometry() bool       { return false }
func (*capturedRow) Meets(*planar.Area) bool { return false }
