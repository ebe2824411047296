package capture

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// maxCountedColumns is how many columns of each layer the record of a capture has counts for.
const maxCountedColumns = 10

// StoresIDProperties reports whether the table's captures also store their id columns as properties. Those of a version
// that 0.7.0 deployed do not, because the cluster recognises the rows that were rejected then only by their file's hash.
func (t *Table) StoresIDProperties() bool {
	return slices.ContainsFunc(t.Layers, func(layer *model.Layer) bool { return layer.ChangeLimits != nil || len(layer.RetainedLimits) > 0 })
}

// UnknownLimitColumns returns a message for each limit on a column that a capture does not give its layer.
func (t *Table) UnknownLimitColumns(header *capturefile.Header) (messages []string) {
	for _, layer := range t.Layers {
		if layer.ChangeLimits == nil || len(layer.ChangeLimits.Columns) == 0 {
			continue
		}
		for _, message := range layer.UnknownLimitColumns(header.Published(layer), header.Key) {
			messages = append(messages, "layer "+layer.ID+": changeLimits: "+message)
		}
	}
	return messages
}

// EncodeCounts returns the value for CaptureComparison.Counts: a JSON object that maps each layer id in `changes` to the
// layer's counts.
func EncodeCounts(changes []plans.LayerData) []byte {
	byLayer := map[string]changelimit.Counts{}
	for _, c := range changes {
		if c.Counts == nil {
			continue
		}
		byLayer[strings.ToLower(c.Layer.ID)] = c.Counts.Trimmed(maxCountedColumns)
	}
	if len(byLayer) == 0 {
		return nil
	}
	encoded, _ := json.Marshal(byLayer) // this could fail only for NaN or infinity
	return encoded
}

// CountsOf returns what a capture changes, by the layer's id in lower case. It lacks a layer that had nothing to compare with.
func CountsOf(c *fsm.Capture) map[string]changelimit.Counts {
	byLayer := map[string]changelimit.Counts{}
	if json.Unmarshal(c.Comparison.Counts, &byLayer) == nil {
		return byLayer
	}
	// Before format 8, only the plan of a retained capture has figures.
	plan, _ := plans.Decode(c.Comparison.Plan)
	header := ScopeOf(c).Header
	for _, line := range plan.Modified {
		if data := line.Data; c.Base != "" && data != nil && data.Before != nil && data.After != nil {
			byLayer[strings.ToLower(line.ID)] = estimateCounts(data, &header)
		}
	}
	return byLayer
}

// estimateCounts takes every changed date for one that moves forward, which a plan does not tell.
func estimateCounts(data *datachange.Summary, header *capturefile.Header) changelimit.Counts {
	counts := changelimit.Counts{
		Before: *data.Before, After: *data.After, Compared: data.Compared, IDs: data.Renumbered,
		Removed: data.Removed + data.LostGeometry, Added: data.Added, Moved: data.Moved - data.LostGeometry,
	}
	if at := slices.IndexFunc(header.Columns, func(c capturefile.Column) bool { return c.Type == capturefile.TypeID }); at >= 0 {
		counts.IDColumn = header.Columns[at].Name
	}
	if data.Columns == nil {
		return counts
	}
	for _, name := range slices.Sorted(maps.Keys(data.Columns.Changed)) {
		column := changelimit.ColumnCount{Name: name, Changed: data.Columns.Changed[name]}
		isDate := func(c capturefile.Column) bool { return c.Name == name && (c.Type == "date" || c.Type == "datetime") }
		if slices.ContainsFunc(header.Columns, isDate) {
			column.Routine = column.Changed
		}
		counts.Columns = append(counts.Columns, column)
	}
	return counts
}
