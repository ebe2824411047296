package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// recordCaptureImports records that a node can serve some waiting captures.
func (c *change) recordCaptureImports(command *pb.RecordCaptureImports) (Result, error) {
	if err := c.checkIncarnation(command.GetNodeId(), command.GetIncarnation()); err != nil {
		return Result{}, err
	}
	for _, id := range command.GetCaptureIds() {
		known := c.captures.get(id)
		if known == nil || !known.State.Waiting() || slices.Contains(known.Imports, command.GetIncarnation()) {
			continue
		}
		capture := *known
		capture.Imports = append(slices.Clip(known.Imports), command.GetIncarnation())
		c.captures.put(&capture)
		c.touchByName(capture.Environment)
	}
	return Result{}, nil
}

// CaptureCurrent reports whether the comparison of a waiting capture is still up to date. It is out of date if another
// capture has been published since, or if the policy, the table's guards or the layer definitions have changed.
// `definition` identifies the current layer definitions.
func (s *State) CaptureCurrent(capture *Capture, definition string) bool {
	return newChange(s, Entry{}, nil).captureCurrent(capture, definition)
}

func (c *change) captureCurrent(capture *Capture, definition string) bool {
	t := c.capturedTables.get(join(capture.Environment, capture.Table))
	policy := effectivePolicy(c.meta.Settings, c.environments.get(capture.Environment), capture.Environment)
	return capture.Base == t.Published() && capture.PolicyDigest == policy.Digest() &&
		capture.Comparison.Definition == definition && !c.missesGuard(t, capture)
}

// missesGuard reports whether the capture needs approval for a reason that is missing from its ApprovalReasons. That
// happens if t got a guard after those reasons were recorded. For example, two data sources read the same database
// table, and someone has since rejected a capture of the other data source.
func (c *change) missesGuard(t *CapturedTable, capture *Capture) bool {
	if c.meta.Format < format.TableIdentities {
		return false
	}
	isNew := func(reason string) bool { return !slices.Contains(capture.ApprovalReasons, reason) }
	return slices.ContainsFunc(c.captureApprovalReasons(t, capture), isNew)
}

// rollbackImportMs is how long the rollback of a capture waits for a minority of the voters (I34).
const rollbackImportMs = 1500

// ImportDeadline returns the time from which a capture is published without the voters that have not imported it.
func (s *State) ImportDeadline(capture *Capture) int64 {
	isUrgent := capture.RollbackTo != "" && s.FormatEnabled(format.SkipSickVoters)
	if isUrgent && 2*len(capture.Imports) > newChange(s, Entry{}, nil).voters() {
		return capture.Created + rollbackImportMs
	}
	return capture.Created + PolicyInForce(s, capture.Environment).stagingTimeout()
}

// MayPublishCapture returns nil if a command would publish its capture at a time, or else the refusal.
func (s *State) MayPublishCapture(command *pb.PublishCapture, now int64) *Refusal {
	_, _, err := newChange(s, Entry{}, nil).publishable(command, now)
	return AsRefusal(err)
}

func (c *change) publishable(command *pb.PublishCapture, now int64) (*Capture, *CapturedTable, error) {
	_, fenced, err := c.fencedTable(command.GetFence())
	if err != nil {
		return nil, nil, err
	}
	capture, t, env, err := c.waitingCapture(fenced.Waiting)
	if err != nil {
		return nil, nil, err
	}
	paused := env.Pause != nil || c.meta.Freeze != nil
	isRollback := capture.RollbackTo != ""
	switch {
	case capture.DeploymentID != "" || !capture.Serves:
		err = refuse(ClassPrecondition, CodeOtherVersion, "capture %s is not for the active version", capture.ID)
	case !c.captureCurrent(capture, command.GetDefinition()):
		err = refuse(ClassAborted, CodeCaptureOutdated, "capture %s has to be compared again", capture.ID)
	case !capture.approved():
		err = refuse(ClassPrecondition, CodeNotApproved, "capture %s has %d of %d approvals", capture.ID, len(capture.Approvals), capture.Required)
	case paused && !isRollback && !capture.Overridden:
		err = refuse(ClassPrecondition, CodePaused, "environment %q is paused", env.Name)
	case c.meta.Settings.DryRun && !isRollback:
		err = refuse(ClassPrecondition, CodeDryRun, "GitOps.DryRun is on: nothing is published")
	case !c.replicated(capture.SHA256, command.GetVoters()):
		err = refuse(ClassPrecondition, CodeDataMissing, "no majority of the voters has the file of capture %s", capture.ID)
	case now < c.base.ImportDeadline(capture):
		err = c.checkImports(capture, command.GetVoters())
	}
	return capture, t, err
}

func (c *change) checkImports(capture *Capture, voters []string) error {
	for _, id := range voters {
		if n := c.nodes.get(id); n != nil && n.Available && !slices.Contains(capture.Imports, n.Incarnation) {
			return refuse(ClassPrecondition, CodeImporting, "node %q is importing capture %s", id, capture.ID)
		}
	}
	return nil
}

// publishCapture makes the waiting capture the one that readers get (I27). Only a publication that a person decided has an
// audit record: hourly reads of many tables would push the decisions out of the log.
func (c *change) publishCapture(command *pb.PublishCapture) (Result, error) {
	capture, t, err := c.publishable(command, c.now())
	if err != nil {
		return Result{}, err
	}
	switch {
	case capture.RollbackTo != "":
		c.undoCapture(t.Published(), "rolled back to "+capture.RollbackTo+": "+capture.Message)
		c.noteRollback(t, capture)
		c.noteWithdrawal()
		c.audit("capture.publish", t.Environment, capture.ID, capture.Message, capture.auditDetail())
		c.emitCapture(capture, Event{Kind: EventRolledBack, Actor: capture.Requesters[0], Reason: capture.Message})
	case capture.Required > 0 || capture.Overridden:
		c.audit("capture.publish", t.Environment, capture.ID, "", capture.auditDetail())
		c.emitCapture(capture, Event{Kind: EventCompleted, Reason: capture.Comparison.Summary})
	default:
		c.emitCapture(capture, Event{Kind: EventCaptured, Reason: capture.Comparison.Summary})
	}
	if scope := command.GetScope(); len(scope) > 0 && c.meta.Format >= format.PublishedScopes {
		capture.Scope = scope
	}
	c.markPublished(t, capture)
	c.settleFormerNames(t, capture)
	c.supersedeEarlierReads(capture)
	use := *t.Use
	use.CaptureID = capture.ID
	t.Use = &use
	c.decideTable(t)
	return captureResult(capture), nil
}

// supersedeEarlierReads drops the capture of a deployment that reads the same database table under another name, if that was read
// before a capture which is published now. It may have rows that were deleted in between (I30). The deployment reads again.
func (c *change) supersedeEarlierReads(published *Capture) {
	if c.meta.Format < format.FreshCaptures {
		return
	}
	for known := range c.capturedTables.all(published.Environment + "\x00") {
		waiting := c.captures.get(known.Waiting)
		if waiting == nil || !slices.Contains(waiting.Comparison.Predecessors, published.Table) {
			continue
		}
		if waiting.Taken <= published.Taken && waiting.SameOrigin(published) {
			successor := *known
			c.endCapture(&successor, CaptureSuperseded, "superseded by "+published.ID)
			c.decideTable(&successor)
		}
	}
}

// markPublished ends the wait of a capture that is about to replace the published one.
func (c *change) markPublished(t *CapturedTable, capture *Capture) {
	capture.State = CapturePublished
	capture.PublishedAt = c.now()
	capture.ChangedAt = c.now()
	capture.Imports = nil
	if before := c.captures.get(t.Published()); before != nil && capture.Comparison.keepsFeatures() {
		capture.ChangedAt = before.ChangedAt
	}
	c.settleGuards(t, capture)
	t.endRefreshWait()
	t.Waiting = ""
	c.captures.put(capture)
}

// undoCapture marks a published capture as rolled back, so that no rollback chooses it by default.
func (c *change) undoCapture(id, message string) {
	if known := c.captures.get(id); known != nil {
		capture := *known
		capture.State = CaptureRolledBack
		capture.Message = message
		c.captures.put(&capture)
	}
}
