package reviewpage

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

const (
	// maxSurroundings limits the grey features, so that the map stays quick to move.
	maxSurroundings = 10_000
	// Geometries are simplified as far as it takes to make room for about this many features.
	wantedFeatures = 500
	// minGeometryBytes is the size below which a geometry is never simplified.
	minGeometryBytes = 1000
)

type layer struct {
	ID           string            `json:"id"`
	Changes      *changes          `json:"changes,omitempty"`
	Surroundings []json.RawMessage `json:"surroundings,omitempty"`
	Notes        []string          `json:"notes,omitempty"`
}

// changes has the fields of compare.Differences.
type changes struct {
	Features   []json.RawMessage `json:"features"`
	Numbers    map[string]int    `json:"numbers"`
	Columns    map[string]int    `json:"columns,omitempty"`
	Signs      map[string]int    `json:"signs,omitempty"`
	Rewritten  []string          `json:"rewritten,omitempty"`
	NameColumn string            `json:"nameColumn,omitempty"`
}

// newLayer returns as much of a review as fits into some bytes, and its size.
func newLayer(id string, review *compare.Review, room int) (l layer, size int) {
	l.ID = id
	if review.Withheld {
		l.Notes = append(l.Notes, "Rows and columns that are hidden before or after this change are left out.")
	}
	sample := review.Sample()
	size = l.addChanges(sample, room*3/4)
	if len(sample.Features) == 0 || review.Change.Added == *review.Change.After {
		return l, size
	}
	geometries, all := review.Surroundings(sample.Features, maxSurroundings)
	limit := geometryLimit(geometries, room-size)
	for _, geometry := range geometries {
		geometry = simplified(geometry, limit)
		if size+len(geometry) >= room {
			all = false
			break
		}
		l.Surroundings = append(l.Surroundings, bytes.Clone(geometry)) // the index is closed before the page is written
		size += len(geometry) + len(",")
	}
	if !all {
		l.Notes = append(l.Notes, "The grey surroundings are only a part of the features, mostly those near a change.")
	}
	return l, size
}

func (l *layer) addChanges(sample compare.Differences, room int) (size int) {
	l.Changes = &changes{
		Features: []json.RawMessage{}, Numbers: sample.Numbers, Signs: sample.Signs,
		Columns: sample.Columns, Rewritten: sample.Rewritten, NameColumn: sample.NameColumn,
	}
	var versions [][]byte
	for _, d := range sample.Features {
		versions = append(versions, d.Feature, d.Before)
	}
	limit := geometryLimit(versions, room*9/10) // the rest is for the members that describe each change
	isEdited := func(column string) bool { return !slices.Contains(sample.Rewritten, column) }
	edits, coarse := 0, false
	for _, d := range sample.Features {
		exact := len(d.Feature) + len(d.Before)
		d.Feature = withSimplifiedGeometry(d.Feature, limit)
		d.Before = withSimplifiedGeometry(d.Before, limit)
		var escaped bytes.Buffer
		json.HTMLEscape(&escaped, d.GeoJSON())
		if size+escaped.Len() >= room {
			continue
		}
		l.Changes.Features = append(l.Changes.Features, escaped.Bytes())
		size += escaped.Len() + len(",")
		coarse = coarse || len(d.Feature)+len(d.Before) != exact
		if d.Change != compare.Changed || slices.ContainsFunc(d.Columns, isEdited) {
			edits++
		}
	}
	if edits < sample.Total() {
		l.Notes = append(l.Notes, fmt.Sprintf("This page shows only %s of %s changed features; honua diff -o geojson has all.",
			quantity.Number(edits), quantity.Number(sample.Total())))
	}
	if coarse {
		l.Notes = append(l.Notes, "Large geometries are simplified, so small changes of their shapes may not show.")
	}
	return size
}

// geometryLimit returns the size to which the largest of some texts have to shrink for all of them to fit, or for
// wantedFeatures of them.
func geometryLimit(texts [][]byte, room int) int {
	floor := max(minGeometryBytes, room/wantedFeatures/2)
	texts = slices.SortedFunc(slices.Values(texts), func(a, b []byte) int { return len(a) - len(b) })
	for i, text := range texts {
		if share := room / (len(texts) - i); len(text) > share {
			return max(share, floor)
		}
		room -= len(text)
	}
	return math.MaxInt
}
