package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/profile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// scanWithin is how long the rows of a layer are read. It ends before a database's default statement timeout does, so
	// that a huge table gets an answer about its first rows.
	scanWithin = 25 * time.Second
	// columnsWithin limits a whole request, including its wait for other scans.
	columnsWithin = 55 * time.Second
)

// gainedColumns describes the columns of a layer that its audience gains.
type gainedColumns struct {
	// Audience is the service whose readers gain them, or empty for the public.
	Audience string         `json:"audience,omitempty"`
	Columns  []gainedColumn `json:"columns"`
	// Rows counts the rows that were read. Partial means that the time was up before the last one.
	Rows    int64 `json:"rows"`
	Partial bool  `json:"partial,omitempty"`
	// Unread names the table that has the values, if nothing was read because the request lacks read=true.
	Unread string `json:"unread,omitempty"`
}

// gainedColumn has the fields of profile.Summary.
type gainedColumn struct {
	Name string `json:"name"`
	// IsID means that readers get the values as feature ids, and not as a property.
	IsID bool `json:"isId,omitempty"`
	// MoreRows means that the audience can read the column already, but under another filter.
	MoreRows     bool     `json:"moreRows,omitempty"`
	Values       int64    `json:"values"`
	Distinct     int      `json:"distinct"`
	MoreDistinct bool     `json:"moreDistinct,omitempty"`
	Examples     []string `json:"examples,omitempty"`
	// Emails and Phones are left out if none was found, because that does not show that there are none.
	Emails matches `json:"emails,omitzero"`
	Phones matches `json:"phones,omitzero"`
}

type matches struct {
	Count    int64    `json:"count"`
	Examples []string `json:"examples"`
}

// columns answers which columns the audience of a layer gains, with their values. It reads the layer as the preview serves
// it, so rows and columns that stay hidden have no part in the answer.
func (h *Handler) columns(w http.ResponseWriter, r *http.Request) {
	v, ok := h.versionsOf(w, r)
	if !ok {
		return
	}
	defer v.release()
	ctx, cancel := context.WithTimeout(r.Context(), columnsWithin)
	defer cancel()
	gained, err := h.describeGain(ctx, v, r.URL.Query().Get("read") == "true")
	switch {
	case r.Context().Err() != nil: // nobody waits any more
	case ctx.Err() != nil:
		fail(w, http.StatusServiceUnavailable, "Reading the values takes too long.")
	case err != nil:
		h.config.Logger.WarnContext(ctx, "the values of a layer cannot be read", "layer", r.PathValue("layer"), "error", err)
		fail(w, http.StatusServiceUnavailable, "The values cannot be read at the moment.")
	default:
		answer(w, http.StatusOK, gained)
	}
}

func (h *Handler) describeGain(ctx context.Context, v versions, mayReadTable bool) (gainedColumns, error) {
	gained := gainedColumns{Columns: []gainedColumn{}}
	if v.after == nil {
		return gained, nil
	}
	if !v.after.InMemory() && !mayReadTable {
		if g := gainOf(ctx, v, nil); len(g.columns) > 0 {
			gained.Audience = g.audience
			gained.Unread = v.after.Origin()
		}
		return gained, nil
	}
	description, err := v.after.Describe(ctx)
	if err != nil {
		return gained, err
	}
	g := gainOf(ctx, v, description)
	gained.Audience = g.audience
	gained.Columns = append(gained.Columns, listColumns(g, v.after.Definition().IDColumn, description)...)
	if len(gained.Columns) == 0 {
		return gained, nil
	}
	select {
	case h.scanning <- struct{}{}:
		defer func() { <-h.scanning }()
	case <-ctx.Done():
		return gained, ctx.Err()
	}
	err = gained.scan(ctx, v.after, time.Now().Add(scanWithin))
	return gained, err
}

// listColumns returns the gained properties in the layer's order, and then the feature ids unless they are one of them.
func listColumns(g gain, idColumn string, description *geo.Description) (columns []gainedColumn) {
	for _, p := range description.Properties {
		if g.columns.Contains(p.Name) {
			columns = append(columns, gainedColumn{Name: p.Name, MoreRows: !g.hidden.Contains(p.Name)})
		}
	}
	key := cmp.Or(idColumn, description.Key)
	isListed := !description.OwnIDs && slices.ContainsFunc(columns, func(c gainedColumn) bool { return c.Name == key })
	if ids := cmp.Or(idColumn, exposure.FeatureIDs); g.columns.Contains(ids) && !isListed {
		columns = append(columns, gainedColumn{Name: cmp.Or(key, "id"), IsID: true, MoreRows: !g.hidden.Contains(ids)})
	}
	return columns
}

var errTimeUp = errors.New("the time for reading is up")

// scan fills in the values of the columns. It streams the rows, so its memory does not grow with their number.
func (g *gainedColumns) scan(ctx context.Context, layer *registry.Layer, deadline time.Time) error {
	const rowsPerClockRead = 256
	var properties []string
	for _, c := range g.Columns {
		if !c.IsID {
			properties = append(properties, c.Name)
		}
	}
	picker := rawjson.NewPicker(properties)
	values := make([][]byte, len(g.Columns))
	profiles := make([]profile.Column, len(g.Columns))
	for i, c := range g.Columns {
		profiles[i].Detector = profile.DetectorFor(c.Name)
	}
	var compact bytes.Buffer
	_, err := layer.Query(ctx, geo.Query{Limit: math.MaxInt32}, func(feature []byte) error {
		if g.Rows > 0 && g.Rows%rowsPerClockRead == 0 && time.Now().After(deadline) {
			return errTimeUp
		}
		if !layer.InMemory() { // rawjson needs compact text, and a database keeps the spaces in its JSON columns
			compact.Reset()
			if err := json.Compact(&compact, feature); err != nil {
				return fmt.Errorf("a feature is not JSON: %w", err)
			}
			feature = compact.Bytes()
		}
		picker.Pick(rawjson.Member(feature, "properties"), values[:len(properties)])
		if len(values) > len(properties) {
			values[len(properties)] = rawjson.Member(feature, "id")
		}
		for i, value := range values {
			profiles[i].AddJSON(value)
		}
		g.Rows++
		return nil
	})
	g.Partial = errors.Is(err, errTimeUp)
	if err != nil && !g.Partial {
		return err
	}
	for i := range g.Columns {
		g.Columns[i].fill(profiles[i].Summary())
	}
	return nil
}

func (c *gainedColumn) fill(s profile.Summary) {
	c.Values = s.Values
	c.Distinct = s.Distinct
	c.MoreDistinct = s.MoreDistinct
	c.Examples = s.Examples
	c.Emails = matches(s.Emails)
	c.Phones = matches(s.Phones)
}
