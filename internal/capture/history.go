package capture

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// recentLoads is the number of published captures on which suggested change limits are based.
const recentLoads = 30

// History returns what each recent published capture changed in a layer, as input for suggesting change limits. It
// omits captures that were rolled back. `captures` must be sorted newest first, and the result has the same order.
// `header` describes the table's current columns.
func History(captures []*fsm.Capture, layer *model.Layer, header *capturefile.Header) (records []changelimit.Record) {
	// Keep only the columns that the layer publishes now, because a suggested limit on any other column would fail the deployment.
	columns := append(model.PropertyNames(header.Published(layer)), cmp.Or(layer.IDColumn, header.Key))
	isGone := func(c changelimit.ColumnCount) bool { return !slices.Contains(columns, c.Name) }
	returnsTo := "" // after a rollback, the loop skips captures until it reaches the one with this id
	for _, c := range captures {
		if c.PublishedAt == 0 || (returnsTo != "" && c.ID != returnsTo) {
			continue
		}
		returnsTo = c.RollbackTo
		if c.RollbackTo != "" || c.State != fsm.CapturePublished {
			continue
		}
		counts, found := CountsOf(c)[strings.ToLower(layer.ID)]
		if !found {
			continue
		}
		counts.Columns = slices.DeleteFunc(counts.Columns, isGone)
		if !slices.Contains(columns, counts.IDColumn) {
			counts.IDs = 0
		}
		records = append(records, changelimit.Record{Counts: counts, Reasons: reasonCodes(c, layer.ID)})
		if len(records) == recentLoads {
			break
		}
	}
	return records
}

// reasonCodes returns the codes of the risk reasons that capture c has for one layer. The state stores each reason as a string
// that starts with the layer's id and the code.
func reasonCodes(c *fsm.Capture, layerID string) (codes []string) {
	for _, sign := range c.Comparison.Signs {
		if words := strings.Fields(sign); len(words) > 1 && strings.EqualFold(words[0], layerID) {
			codes = append(codes, words[1])
		}
	}
	return codes
}
