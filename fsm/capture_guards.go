package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// guards holds the flags of a captured table that force a review. While any guard is set, every capture that changes
// the table's rows needs approval, even within the change limits. A table gets a guard when a capture is rejected,
// rolled back or removed. The setting "approval: always" is a guard too.
type guards struct {
	rejection, rollback, removal, approveAlways bool
}

func (t *CapturedTable) guards() guards {
	return guards{
		rejection:     t.Rejected != "",
		rollback:      t.AfterRollback,
		removal:       t.AfterRemoval,
		approveAlways: t.AfterApproveAlways || (t.Use != nil && t.Use.ApproveAlways),
	}
}

func (g guards) with(other guards) guards {
	return guards{
		rejection:     g.rejection || other.rejection,
		rollback:      g.rollback || other.rollback,
		removal:       g.removal || other.removal,
		approveAlways: g.approveAlways || other.approveAlways,
	}
}

// guardsAgainst returns the guards of t that apply to the capture. It omits the rejection and rollback guards if two
// conditions hold: the capture has the rows that were being served when the guard was set, and publishing the capture
// would not change the features that clients get.
func (t *CapturedTable) guardsAgainst(capture *Capture) guards {
	g := t.guards()
	if t.accepts(capture.Content) && capture.Comparison.effect() != pb.CaptureEffect_CAPTURE_EFFECT_CHANGED {
		g.rejection = false
		g.rollback = false
	}
	return g
}

// accepts reports whether `content` is the digest of the rows that were being served when the table's rejection or
// rollback guard was set.
func (t *CapturedTable) accepts(content string) bool {
	return content != "" && content == t.AcceptedContent
}

// guardsOf returns the guards that apply to a capture of table t. They include the guards of related tables (see
// TableHistory), such as the same database table under another name.
func (c *change) guardsOf(t *CapturedTable, capture *Capture) guards {
	if c.meta.Format < format.TableIdentities {
		protected := c.base.withProtection(*t, capture.Comparison.Predecessors)
		return protected.guards()
	}
	g := t.guardsAgainst(capture)
	if capture.DeploymentID == "" {
		return g // an active table has its own copy of its relatives' guards: see spreadGuard
	}
	if !c.hasGuards(t.Environment) { // a shortcut: the leader calls this per table at each step of a deployment
		return g
	}
	relatives := c.relativesOf(t)
	for _, other := range relatives.Records() {
		g = g.with(other.guardsAgainst(capture))
	}
	if t.Use != nil {
		return g // a table that is already served is not held back by others (I28)
	}
	for _, other := range relatives.sharing { // otherwise a new view could publish the refused rows of its table
		shared := other.guards()
		g = g.with(guards{rejection: shared.rejection, rollback: shared.rollback})
	}
	return g
}

// hasGuards reports whether any table of an environment has a guard.
func (t *tables) hasGuards(environment string) bool {
	for record := range t.capturedTables.all(environment + "\x00") {
		if record.guards() != (guards{}) {
			return true
		}
	}
	return false
}

// withProtection returns a table with the rollbacks and rejections of the tables whose layers it takes over. Otherwise,
// renaming a data source would publish the rows that somebody has just refused.
func (s *State) withProtection(t CapturedTable, predecessors []string) CapturedTable {
	for _, name := range predecessors {
		if former := s.CapturedTable(t.Environment, name); former != nil {
			t.inheritGuards(former)
		}
	}
	return t
}

func (t *CapturedTable) inheritGuards(former *CapturedTable) {
	unguarded := t.Rejected == "" && !t.AfterRollback
	if unguarded || (t.AcceptedContent == "" && t.Rejected == former.Rejected) {
		t.AcceptedContent = former.AcceptedContent
	}
	t.AfterRollback = t.AfterRollback || former.AfterRollback
	t.AfterRemoval = t.AfterRemoval || former.AfterRemoval
	t.AfterApproveAlways = t.AfterApproveAlways || former.AfterApproveAlways
	if t.Rejected == "" {
		t.Rejected = former.Rejected
		t.RejectedAt = former.RejectedAt
	}
}

// spreadGuard sets a guard on t, so that the table's next captures need approval. The callback `begin` sets the guard
// on one CapturedTable.
//
// spreadGuard also sets the guard on each related table that the active version uses, such as the same database table
// under another name. Otherwise the same rows could be published through the related table. A related table that is not
// in use inherits the guard later, when a version starts to use it.
//
// spreadGuard writes the related tables to the state, but the caller must write t.
func (c *change) spreadGuard(t *CapturedTable, begin func(*CapturedTable)) {
	guard := func(record *CapturedTable) {
		if last := c.lastPublished(record); last != nil && record.Rejected == "" && !record.AfterRollback {
			record.AcceptedContent = last.Content
		}
		begin(record)
	}
	guard(t)
	for _, known := range c.relativesOf(t).Records() {
		if known.Use != nil {
			other := *known
			guard(&other)
			c.decideTable(&other)
		}
	}
}

// noteRejection sets a guard, so that a capture that changes the table's rows needs approval. Otherwise a load with
// almost the same damage as the rejected one, but just within the change limits, would be published without review.
func (c *change) noteRejection(t *CapturedTable, capture *Capture) {
	reject := func(record *CapturedTable) {
		record.Rejected = capture.ID
		record.RejectedAt = c.now()
	}
	if c.meta.Format >= format.TableIdentities {
		c.spreadGuard(t, reject)
		return
	}
	reject(t)
	c.rejectInPredecessors(t, capture)
}

// noteRollback runs when a rollback of a capture is published. It sets a guard, so that a capture that changes the
// table's rows needs approval.
func (c *change) noteRollback(t *CapturedTable, rollback *Capture) {
	if c.meta.Format < format.TableIdentities {
		t.AfterRollback = true
		return
	}
	c.spreadGuard(t, func(record *CapturedTable) { record.AfterRollback = true })
	t.AcceptedContent = rollback.Content
}

// settleGuards runs when a capture of t is published, and clears the guards that t no longer needs. For example, an
// approved capture clears the guards from earlier rejections, rollbacks and removals.
func (c *change) settleGuards(t *CapturedTable, capture *Capture) {
	switch {
	case capture.reviewed():
		t.endGuards()
	case capture.RollbackTo != "":
		t.forgetRejection() // the guard of the rollback takes its place
	case capture.DeploymentID == "":
		c.noteReturnOfRows(t, capture)
	}
}

// reviewed reports whether the capture needed approval, and is not a rollback.
func (c *Capture) reviewed() bool { return c.Required > 0 && c.RollbackTo == "" }

// noteReturnOfRows clears the rejection guard of t if the database table again has the rows that were served before the
// rejection. The caller has found that the table's current rows are those of the capture `published`. Before state
// format 9 (0.9.0), the rows are not compared, and every call clears the guard.
func (c *change) noteReturnOfRows(t *CapturedTable, published *Capture) {
	if c.meta.Format < format.TableIdentities {
		t.forgetRejection()
		return
	}
	// Compare the digests of the rows, not what clients see. If a commit hides the column that has the rejected values,
	// clients see the old features again. But the values are still in the table, and a later commit could publish them.
	if t.Rejected == "" || !t.accepts(published.Content) {
		return
	}
	for _, known := range c.relativesOf(t).Same {
		if known.Use == nil && known.Rejected == t.Rejected && known.accepts(published.Content) {
			other := *known
			other.forgetRejection()
			c.decideTable(&other)
		}
	}
	t.forgetRejection()
}

// settleFormerNames runs when an approved capture of t is published. The same database table may also have
// CapturedTable records under names that no layer uses any more, for example after a data source was renamed.
//
// settleFormerNames clears the guards of such a record only if they made this capture need approval. Any other record
// may belong to a different database role or layer, so its guards may concern columns that the approvers did not see.
func (c *change) settleFormerNames(t *CapturedTable, capture *Capture) {
	if c.meta.Format < format.TableIdentities || !capture.reviewed() {
		return
	}
	for _, known := range c.relativesOf(t).Same {
		madeItWait := capture.DeploymentID != "" || slices.Contains(t.Predecessors, known.Name) ||
			(known.Rejected != "" && len(known.Layers) == 0)
		if known.Use == nil && known.guards() != (guards{}) && madeItWait {
			other := *known
			other.endGuards()
			c.decideTable(&other)
		}
	}
}

func (t *CapturedTable) endGuards() {
	t.AfterRollback = false
	t.AfterRemoval = false
	t.AfterApproveAlways = false
	t.forgetRejection()
}

func (t *CapturedTable) forgetRejection() {
	t.Rejected = ""
	t.RejectedAt = 0
	if !t.AfterRollback {
		t.AcceptedContent = ""
	}
}

// effect returns how publishing the capture would affect clients, such as CHANGED, UNCHANGED or FIRST (the table's
// first capture). Before state format 9 (0.9.0), a comparison has no Effect, so the result is derived from the flags
// Covered and Invisible.
func (c *CaptureComparison) effect() pb.CaptureEffect {
	effect := pb.CaptureEffect_CAPTURE_EFFECT_CHANGED
	switch {
	case c.Covered:
		effect = pb.CaptureEffect_CAPTURE_EFFECT_FIRST
	case c.Invisible:
		effect = pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED
	}
	return cmp.Or(pb.CaptureEffect(c.Effect), effect)
}

// keepsFeatures reports whether the capture leaves unchanged everything that clients could already read. That includes
// the effect WIDENED, where the capture's deployment only publishes more, such as another column.
func (c *CaptureComparison) keepsFeatures() bool {
	effect := c.effect()
	return c.Invisible || effect == pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED || effect == pb.CaptureEffect_CAPTURE_EFFECT_WIDENED
}
