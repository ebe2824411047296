package reviewpage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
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
func newLayer(ctx context.Context, id string, review *compare.Review, room int) (l layer, size int) {
	l.ID = id
	if review.Withheld {
		l.Notes = append(l.Notes, "Rows and columns that are hidden before or after this change are left out.")
	}
	sample := review.Sample(ctx)
	size = l.addChanges(ctx, sample, room*3/4)
	if len(sample.Features) == 0 || review.Change.Added == *review.Change.After {
		return l, size
	}
	geometries, all := review.Surroundings(sample.Features, maxSurroundings)
	limit := geometryLimit(geometries, room-size)
	for _, geometry := range geometries {
		geometry = simplified(ctx, geometry, limit)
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

func (l *layer) addChanges(ctx context.Context, sample compare.Differences, room int) (size int) {
	l.Changes = &changes{
		Numbers: sample.Numbers, Signs: sample.Signs, NameColumn: sample.NameColumn,
	}
	size = l.addColumns(sample, room/10)
	var versions [][]byte
	for _, d := range sample.Features {
		versions = append(versions, d.Feature, d.Before)
	}
	limit := geometryLimit(versions, room*9/10) // the rest is for the members that describe each change
	rewritten := setOf(sample.Rewritten)
	isEdit := func(d compare.Difference) bool {
		return d.Change != compare.Changed || slices.ContainsFunc(d.Columns, func(column string) bool { return !rewritten[column] })
	}
	edits := 0
	coarse := false
	chosen := make([]json.RawMessage, len(sample.Features))
	for _, i := range byPriority(sample.Features, isEdit) {
		d := sample.Features[i]
		exact := len(d.Feature) + len(d.Before)
		d.Feature = withSimplifiedGeometry(ctx, d.Feature, limit)
		d.Before = withSimplifiedGeometry(ctx, d.Before, limit)
		var escaped bytes.Buffer
		json.HTMLEscape(&escaped, d.GeoJSON())
		needed := sizeOnPage(escaped.Bytes()) + len(",")
		if size+needed > room {
			continue
		}
		chosen[i] = escaped.Bytes()
		size += needed
		coarse = coarse || len(d.Feature)+len(d.Before) != exact
		if isEdit(d) {
			edits++
		}
	}
	l.Changes.Features = slices.DeleteFunc(chosen, func(feature json.RawMessage) bool { return feature == nil })
	if edits < sample.Total() {
		l.Notes = append(l.Notes, fmt.Sprintf("This page shows only %s of %s changed features; honua diff -o geojson has all.",
			quantity.Number(edits), quantity.Number(sample.Total())))
	}
	if coarse {
		l.Notes = append(l.Notes, "Large geometries are simplified, so small changes of their shapes may not show.")
	}
	return size
}

// addColumns lists the columns that change most often, as far as they fit into some bytes, and returns their size.
func (l *layer) addColumns(sample compare.Differences, room int) (size int) {
	rewritten := setOf(sample.Rewritten)
	names := slices.SortedFunc(maps.Keys(sample.Columns), func(a, b string) int {
		return cmp.Or(sample.Columns[b]-sample.Columns[a], cmp.Compare(a, b))
	})
	l.Changes.Columns = map[string]int{}
	for i, name := range names {
		needed := 2*sizeOnPage(rawjson.Quote(name)) + len(":1000000,,")
		if size+needed > room {
			l.Notes = append(l.Notes, fmt.Sprintf("This page lists only %s of %s changed columns.", quantity.Number(i), quantity.Number(len(names))))
			break
		}
		size += needed
		l.Changes.Columns[name] = sample.Columns[name]
		if rewritten[name] {
			l.Changes.Rewritten = append(l.Changes.Rewritten, name)
		}
	}
	return size
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

// sizeOnPage returns the size of JSON once it is escaped to ASCII.
func sizeOnPage(text []byte) (size int) {
	for _, r := range string(text) {
		if r < utf8.RuneSelf {
			size++
		} else {
			size += utf16.RuneLen(r) * len(`\u0000`)
		}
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
