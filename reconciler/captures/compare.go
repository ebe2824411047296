package captures

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// These keep a comparison within the size of a command.
const (
	maxTexts     = 20
	maxTextBytes = 1000
)

// reasonsWithoutColumns lists the codes of risk reasons that are not about any particular column, such as
// "features-removed". topicOf returns no hash for these codes. Notifications therefore treat two loads with the same code
// as the same problem, even if the loads changed different columns.
var reasonsWithoutColumns = []string{
	model.ReasonFeaturesRemoved, model.SignCountDropped, model.SignDuplicates, model.SignMostMoved, model.SignMostReplaced,
	model.SignOutliers, model.SignHiddenRowsAppear, model.SignNotCompared, model.SignDefinitionChanged, model.ReasonRefusedRows,
}

// compare judges new rows of a table by what its layers serve now. An error is trouble of this machine, and no verdict.
func (t *tenure) compare(ctx context.Context, state *fsm.State, on *target, rows rowSet) (*pb.CaptureComparison, error) {
	misfits := rows.misfits
	if len(misfits) == 0 {
		misfits = on.UnknownLimitColumns(&rows.Header)
	}
	if len(misfits) > 0 {
		definition := on.definition[pinned.Current]
		return &pb.CaptureComparison{Definition: definition, Problems: bounded(misfits), Signs: bounded(misfits)}, nil
	}
	ctx = scheduler.WithRequester(ctx, scheduler.Requester{Environment: on.environment, Priority: scheduler.Staging})
	table := &tableComparison{tenure: t, state: state, on: on, rows: rows, last: on.lastPublished(state)}
	var changes []plans.LayerData
	for _, layer := range on.Layers {
		compared := table.compareLayer(ctx, layer)
		if compared.change.ImportError != nil {
			return nil, compared.change.ImportError
		}
		table.layers = append(table.layers, compared)
		changes = append(changes, compared.change)
		changes = append(changes, compared.returned...) // a plan has the reasons of all, and the figures of the last
	}
	plan, problems := planning.Capture(state, on.environment, changes)
	table.losesCoordinates = noteMissingCoordinates(&plan, on, rows, state.Capture(on.record(state).Published()))
	plan.Warnings = slices.Concat(table.explainDefinition(plan), plan.Warnings, table.foreignKeyWarnings())
	table.plan = plan
	encoded, err := plans.Encode(plan)
	if err != nil {
		return nil, err
	}
	m := &pb.CaptureComparison{
		Risk: uint32(plan.Risk), Plan: encoded, Definition: on.definition[pinned.Current],
		ApproveAlways: on.Settings.ApproveAlways,
		Limited:       true,
	}
	describe(m, plan, problems, changes)
	table.summarize(m)
	m.Effect = table.effect()
	m.Predecessors = on.replacedTables(state)
	m.Counts = capture.EncodeCounts(changes)
	m.Advice = t.advice(ctx, state, on, rows, changes, m)
	return m, ctx.Err()
}

// tableComparison holds the working state while the rows just read from a table are compared with the published capture.
type tableComparison struct {
	*tenure

	state *fsm.State
	on    *target
	rows  rowSet
	// last is the table's most recently published capture, or nil; see target.lastPublished.
	last *fsm.Capture

	layers           []*layerComparison
	plan             plans.Plan
	losesCoordinates bool
	// held means that a layer has a sign that no exemption may skip.
	held bool
}

// effect classifies how publishing the new rows would affect readers. The order of the cases matters.
func (c *tableComparison) effect() pb.CaptureEffect {
	compared := slices.DeleteFunc(slices.Clone(c.layers), func(l *layerComparison) bool { return l.base == nil })
	signWithoutBase := slices.ContainsFunc(c.layers, func(l *layerComparison) bool { return l.base == nil && l.isSuspicious() })
	// `unseen` is true if a layer that is not served now may show rows or columns that readers never had. Its commit was
	// reviewed for that, but the table's guards still apply.
	unseen := slices.ContainsFunc(c.layers, func(l *layerComparison) bool { return l.base == nil || l.showsMoreThanBase() })
	widens := slices.ContainsFunc(c.layers, func(l *layerComparison) bool {
		return l.servedBy != nil && c.on.ShowsMoreThan(l.servedBy)
	})
	returnsChanged := slices.ContainsFunc(c.layers, func(l *layerComparison) bool { return len(l.returned) > 0 })
	switch {
	case c.held || signWithoutBase || returnsChanged:
		return pb.CaptureEffect_CAPTURE_EFFECT_CHANGED
	case len(compared) > 0 && !c.readersNoticeNothing(compared):
		return pb.CaptureEffect_CAPTURE_EFFECT_CHANGED
	case len(compared) == 0 && c.last == nil:
		return pb.CaptureEffect_CAPTURE_EFFECT_FIRST
	case unseen && !c.rows.areThoseOf(c.last):
		return pb.CaptureEffect_CAPTURE_EFFECT_UNCOMPARED
	case unseen || widens:
		return pb.CaptureEffect_CAPTURE_EFFECT_WIDENED
	}
	return pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED
}

// isSuspicious reports whether a layer with no earlier capture to compare with needs a review. A review is needed if the
// rows violate changeLimits.bounds, could not be checked, or show a sign of a broken export. Contact details need no
// review if the layer lists them in expectedChanges. An empty layer needs none if its bounds allow zero features.
func (l *layerComparison) isSuspicious() bool {
	hasReason := slices.ContainsFunc(l.plan.Reasons, func(r plans.Reason) bool {
		return r.Subject == l.layer.ID && (r.Code == model.ReasonChangeLimit || r.Code == model.ReasonComparisonFailed || model.SignDialect(r.Code) != 0)
	})
	return hasReason || slices.ContainsFunc(l.change.Change.Signs, func(sign datachange.Sign) bool {
		return !sign.IsContactDetails() && !l.layer.Limits().StatesBounds()
	})
}

// readersNoticeNothing reports whether readers of all the given layers would get exactly the same features as now.
func (c *tableComparison) readersNoticeNothing(layers []*layerComparison) bool {
	published := c.state.Capture(c.on.record(c.state).Published())
	// Suppose that capture B was rolled back to capture A. Readers get A, but the new rows are compared with B (see
	// chooseBase). So the new rows can differ from what readers get even if the comparison finds no differences.
	afterOlder := servedBeforeRollback(c.state, c.on) != nil && !c.rows.upgrades(published, c.on.Layers...)
	changes := slices.ContainsFunc(layers, func(l *layerComparison) bool { return !l.change.Change.Invisible() || len(l.returned) > 0 })
	return c.plan.Risk <= model.RiskLow && !changes && !afterOlder && !c.losesCoordinates
}

// describe adds to a comparison what the state machine and the notifications need of its plan.
func describe(m *pb.CaptureComparison, plan plans.Plan, problems []model.Problem, changes []plans.LayerData) {
	seen := map[string]int{}
	sign := func(subject, code string) { // a layer can have several reasons with one code, such as failed checks
		key := subject + " " + code
		seen[key]++
		m.Signs = append(m.Signs, fmt.Sprintf("%s %d", key, seen[key]))
	}
	for _, reason := range plan.Reasons {
		sign(reason.Subject, reason.Code+topicOf(reason, changes))
		m.Risks = append(m.Risks, reason.String())
	}
	for _, problem := range problems {
		sign(problem.Field, problem.Code)
		m.Problems = append(m.Problems, problem.Message)
	}
	m.Risks = bounded(m.GetRisks())
	m.Problems = bounded(m.GetProblems())
}

// summarize adds the figures of all layers to a comparison.
func (c *tableComparison) summarize(m *pb.CaptureComparison) {
	var summaries []string
	for _, l := range c.layers {
		m.Removed = max(m.GetRemoved(), uint64(l.change.Change.Removed))
		if len(l.returned) == 0 || !l.change.Change.Empty() {
			summaries = append(summaries, l.layer.ID+": "+l.change.Change.String())
		}
		for _, returned := range l.returned {
			summaries = append(summaries, l.layer.ID+", since its hidden data were last shown: "+returned.Change.String())
		}
	}
	m.Summary = truncate(strings.Join(summaries, "; "))
}

// topicOf returns a short hash of what a risk reason is about: the limits that were exceeded, or the columns that
// changed. For a day after a rejection, Honua sends no notification about captures with the same reasons as the rejected
// capture. The hash tells apart reasons that share a code, so that users are still notified of a different problem. The
// hash omits the feature counts, which vary between two loads with the same problem.
func topicOf(reason plans.Reason, changes []plans.LayerData) string {
	var topics []string
	found := false
	for i := range changes {
		if changes[i].Layer.ID == reason.Subject {
			found = true
			topics = append(topics, topicsIn(&changes[i], reason)...)
		}
	}
	if !found || slices.Contains(reasonsWithoutColumns, reason.Code) {
		return ""
	}
	slices.Sort(topics)
	return fmt.Sprintf(" %.4x", sha256.Sum256([]byte(strings.Join(slices.Compact(topics), "\x00"))))
}

func topicsIn(change *plans.LayerData, reason plans.Reason) (topics []string) {
	columns := change.Change.Columns
	switch {
	case reason.Code == model.SignContactDetails:
		topics = []string{reason.Message} // it names the column, and has no count
	case reason.Code == model.ReasonChangeLimit && change.Counts != nil:
		for _, usage := range change.Limits().Exceeded(*change.Counts) {
			topics = append(topics, string(usage.Measure)+" "+usage.Column)
		}
	case columns != nil:
		topics = slices.AppendSeq(slices.Clone(columns.Added), maps.Keys(columns.Changed))
	}
	return topics
}

func bounded(texts []string) (kept []string) {
	for _, text := range texts[:min(len(texts), maxTexts)] {
		kept = append(kept, truncate(text))
	}
	return kept
}

// truncate also removes invalid UTF-8, which a protobuf string must not contain.
func truncate(text string) string { return strings.ToValidUTF8(excerpt.Bytes(text, maxTextBytes), "") }
