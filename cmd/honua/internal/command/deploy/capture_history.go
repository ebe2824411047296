package deploy

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// captureHistoryView is the answer of `capture list LAYER`.
type captureHistoryView struct {
	Captures     []*view.Capture    `json:"captures"`
	Limits       []view.LayerLimits `json:"limits"`
	Suggestions  []plans.Suggestion `json:"suggestions,omitempty"`
	AppliedIndex uint64             `json:"appliedIndex"`
}

func listCaptures(ctx context.Context, s *cli.Session, request *pb.ListCapturesRequest) error {
	answer, err := pb.NewCaptureServiceClient(s).ListCaptures(ctx, request)
	if err != nil {
		return err
	}
	shown := captureHistoryView{Captures: []*view.Capture{}, Limits: view.NewLayerLimits(answer.GetLimits()), AppliedIndex: answer.GetAppliedIndex()}
	shown.Suggestions = view.NewPlan(&pb.Plan{Suggestions: answer.GetSuggestions()}).Suggestions
	for _, c := range answer.GetCaptures() {
		shown.Captures = append(shown.Captures, view.NewCapture(c))
	}
	return s.Print(shown, func(w io.Writer) error {
		if err := printCaptureHistory(w, s, shown.Captures); err != nil {
			return err
		}
		for _, layer := range shown.layers() {
			if err := shown.printChanges(w, layer); err != nil {
				return err
			}
		}
		_, err := fmt.Fprint(w, plans.Plan{Suggestions: shown.Suggestions}.SuggestionsText())
		return err
	})
}

func printCaptureHistory(w io.Writer, s *cli.Session, captures []*view.Capture) error {
	out := cli.NewTable(w, "ID", s.Paint("STATE"), "LIVE", "RETAINED", "TAKEN", "ROWS", "RISK", "CHANGES")
	for _, c := range captures {
		out.Row(c.ID, s.Paint(c.State), cli.YesNo(c.Live), cli.YesNo(c.Retained), cli.UTC(c.TakenAt), cli.Number(c.Rows), c.Risk, s.Clip(c.Summary, 60))
	}
	return out.Flush()
}

func (h captureHistoryView) layers() (ids []string) {
	for _, limits := range h.Limits {
		ids = append(ids, limits.Layer)
	}
	return slices.Compact(ids)
}

// printChanges prints the limits of one layer, and below them what each capture changed.
func (h captureHistoryView) printChanges(w io.Writer, layer string) error {
	fmt.Fprintf(w, "\nChanges of %s (! exceeds a limit):\n", terminal.Line(layer))
	// Show the FEATURES column only if the layer's change limits include bounds (a range for the feature count, and a
	// bounding box).
	columns := 5
	if slices.ContainsFunc(h.Limits, func(l view.LayerLimits) bool { return l.Layer == layer && l.Bounds != nil }) {
		columns++
	}
	out := cli.NewTable(w, []string{"ID", "REMOVED", "ADDED", "MOVED", "CHANGED", "FEATURES"}[:columns]...)
	for _, limits := range h.Limits {
		if limits.Layer == layer {
			cells := []string{"limits", limits.Removed, limits.Added, limits.Moved, changedLimits(limits), boundsCell(limits)}
			out.Row(cells[:columns]...)
		}
	}
	for _, c := range h.Captures {
		for _, changes := range c.Changes {
			if changes.Layer == layer {
				cells := slices.Concat([]string{c.ID}, changeCells(changes), []string{loadCell(changes)})
				out.Row(cells[:columns]...)
			}
		}
	}
	return out.Flush()
}

func boundsCell(limits view.LayerLimits) string {
	b := limits.Bounds
	if b == nil {
		return "any"
	}
	return fmt.Sprintf("%s to %s in %s", cli.Number(uint64(b.Min)), cli.Number(uint64(b.Max)), b.Box)
}

// loadCell formats the FEATURES cell of a capture: its feature count, followed by the limits that it violates ("min",
// "max" or "bbox"), as in "12 ! min".
func loadCell(c view.LayerChanges) string {
	var text strings.Builder
	text.WriteString(cli.Number(c.FeaturesAfter))
	if c.Located != nil && *c.Located != c.FeaturesAfter {
		text.WriteString(" (" + cli.Number(*c.Located) + " with a geometry)")
	}
	for _, bound := range []string{"min", "max", "bbox"} {
		if slices.Contains(c.Exceeded, bound) {
			text.WriteString(" ! " + bound)
		}
	}
	return text.String()
}

func changedLimits(limits view.LayerLimits) string {
	parts := []string{limits.Changed}
	for _, name := range slices.Sorted(maps.Keys(limits.Columns)) {
		parts = append(parts, name+": "+limits.Columns[name])
	}
	return strings.Join(parts, ", ")
}

func changeCells(c view.LayerChanges) []string {
	cell := func(measure string, count uint64, column string) string {
		text := cli.Number(count)
		if count > 0 && c.Features > 0 {
			text += fmt.Sprintf(" (%.1f%%)", 100*float64(count)/float64(c.Features))
		}
		if column != "" {
			text += " in " + column
		}
		if slices.Contains(c.Exceeded, measure) {
			text += " !"
		}
		return text
	}
	cells := []string{cell("removed", c.Removed, ""), cell("added", c.Added, "")}
	if !c.Compared {
		return append(cells, "not compared", "not compared")
	}
	return append(cells, cell("moved", c.Moved, ""), cell("changed", c.Changed, c.ChangedColumn))
}
