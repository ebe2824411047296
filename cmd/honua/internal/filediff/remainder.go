package filediff

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// This file compares what is left of a file once its features are taken out.

// OtherChange is a change outside the geometries and properties of the features.
type OtherChange struct {
	// Name is the name of the changed JSON key, column or table, or a description of the changed lines.
	Name string `json:"name"`
	// Features counts the features that have this change. It is 0 for a value that belongs to no feature.
	Features int `json:"features,omitempty"`
	// Before and After show an example: the first value that changes, in the old and the new version. Each is omitted if
	// that version lacks the value, or if the value is too long.
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`

	// isKnown means that neither Before nor After was omitted for being too long.
	isKnown bool
}

func newOtherChange(d remainder.Difference) OtherChange {
	change := OtherChange{Name: d.Name, isKnown: true}
	if len(d.Before) > 0 {
		change.Before = d.Before[0].Value
		change.isKnown = change.Before != nil
	}
	if len(d.After) > 0 {
		change.After = d.After[0].Value
		change.isKnown = change.isKnown && change.After != nil
	}
	return change
}

// otherChanges merges changes that have the same name, and keeps them in the order of their first occurrence.
type otherChanges struct {
	list      []OtherChange
	positions map[string]int
}

func (o *otherChanges) add(change OtherChange) {
	if at, found := o.positions[change.Name]; found {
		o.list[at].Features += change.Features
		return
	}
	if o.positions == nil {
		o.positions = map[string]int{}
	}
	o.positions[change.Name] = len(o.list)
	o.list = append(o.list, change)
}

// compareLeftovers compares the parts of each feature that Honua does not serve, such as nonstandard keys of a GeoJSON
// feature. It looks only at features that exist in both versions.
func (c *comparison) compareLeftovers(review *compare.Review) []OtherChange {
	if c.before.index == nil || c.after.index == nil || len(c.options.Columns) > 0 {
		return nil
	}
	var changes otherChanges
	pairs := review.Pairs()
	for before, after := range pairs.MatchedRows() {
		differences := remainder.Diff(c.before.remainder.OfFeature(before), c.after.remainder.OfFeature(after))
		was := c.before.index.Geometry(before)
		is := c.after.index.Geometry(after)
		if len(differences) == 0 && bytes.Equal(was, is) {
			continue
		}
		reported, _ := pairs.DifferenceAt(after)
		hasOtherGeometry := reported.Moved || reported.Rounded
		if !hasOtherGeometry {
			differences = append(differences, diffCoordinates(c.seed, was, is)...)
		}
		for _, d := range differences {
			isReported := slices.Contains(reported.Columns, d.Name) || (d.IsGeometry() && hasOtherGeometry)
			if !isReported {
				change := newOtherChange(d)
				change.Features = 1
				changes.add(change)
			}
		}
	}
	return changes.list
}

// diffCoordinates compares the measures (M values) of two geometries whose x, y and z coordinates are equal. The measures
// are the numbers after the third in a GeoJSON position, which the regular comparison of features ignores.
func diffCoordinates(seed maphash.Seed, before, after []byte) []remainder.Difference {
	partsOf := func(geometry []byte) []remainder.Part {
		set := remainder.NewSet(seed)
		set.AddToFeature(0, remainder.Leftover{Name: "measures", Value: furtherNumbers(geometry)})
		return set.OfFeature(0)
	}
	return remainder.Diff(partsOf(before), partsOf(after))
}

// furtherNumbers returns a JSON array of the numbers after the third in each position of a geometry, or nil if there
// are none.
func furtherNumbers(geometry []byte) (array []byte) {
	const axes = 3
	axis := 0
	for at := 0; at < len(geometry); at++ {
		switch {
		case geometry[at] == '[':
			axis = 0
		case geometry[at] == '"':
			at = rawjson.Skip(geometry, at) - 1
		case rawjson.IsNumber(geometry[at:]):
			end := rawjson.Skip(geometry, at)
			axis++
			if axis > axes {
				array = append(append(array, ','), geometry[at:end]...)
			}
			at = end - 1
		}
	}
	if array == nil {
		return nil
	}
	array[0] = '['
	return append(array, ']')
}

// fileRemainder collects, for the old and the new version of a file, the content that belongs to no feature.
type fileRemainder struct {
	before, after []remainder.Part
	// counts holds the old and new feature count of each table in the file, and `total` holds their sum.
	counts map[featureCounts]bool
	total  featureCounts
}

// featureCounts are the numbers of features in the old and the new version.
type featureCounts struct{ before, after int }

// addTable records a table's feature counts, and the content that the parser did not turn into features.
func (r *fileRemainder) addTable(before, after *side) {
	counts := featureCounts{before.count(), after.count()}
	if r.counts == nil {
		r.counts = map[featureCounts]bool{}
	}
	r.counts[counts] = true
	r.total.before += counts.before
	r.total.after += counts.after
	if before.index != nil && after.index != nil {
		r.add(before.remainder, after.remainder)
	}
}

func (r *fileRemainder) add(before, after *remainder.Set) {
	r.before = append(r.before, before.OfFile()...)
	r.after = append(r.after, after.OfFile()...)
}

// changes returns the differences to report. It omits those that every export causes; see exemptions.go.
func (r *fileRemainder) changes() (changes []OtherChange) {
	for _, d := range remainder.Diff(r.before, r.after) {
		if !isBoundingBox(d) && !r.isFeatureCount(d) && !isExportTime(d) {
			changes = append(changes, newOtherChange(d))
		}
	}
	return changes
}
