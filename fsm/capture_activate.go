package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// activateCaptures gives every table of an environment the capture that serves the version which is being activated (I27).
// Only the leader can read versions, so the command carries its choice.
func (c *change) activateCaptures(env *Environment, op *Operation, command *pb.Activate) error {
	if c.meta.Format < format.Captures {
		return nil
	}
	for _, use := range command.GetCaptures() {
		var err error
		if use.GetCaptureId() == "" && op.Kind == Rollback && c.meta.Format >= format.RollbackWithoutCapture {
			err = c.requestMissingCapture(env, use)
		} else {
			err = c.checkCaptureUse(env, op, use, command.GetVoters())
		}
		if err != nil {
			return err
		}
	}
	next := newSuccession(c.base, command.GetCaptures())
	var own []*Capture
	for known := range c.capturedTables.all(env.Name + "\x00") {
		use := next.uses[known.Name]
		t := c.succeed(next, *known)
		if t.Waiting != "" && use.GetCaptureId() == t.Waiting {
			capture := *c.captures.get(t.Waiting)
			c.audit("capture.publish", env.Name, capture.ID, "", capture.auditDetail()+" deployment="+op.TargetID)
			c.markPublished(&t, &capture)
			own = append(own, &capture)
		}
		published := c.captures.get(t.Published())
		if op.Automatic && published != nil && published.DeploymentID == op.DeploymentID && published.ID != use.GetCaptureId() {
			c.undoCapture(published.ID, "deployment "+op.DeploymentID+" was rolled back")
		}
		c.useTable(&t, use)
	}
	for _, capture := range own { // last, because only now is it known which names are out of use
		c.settleFormerNames(c.capturedTables.get(join(env.Name, capture.Table)), capture)
	}
	c.trimDormantTables(env.Name)
	return nil
}

// requestMissingCapture requests a read of a table for which a rollback found no capture. The rollback does not wait
// for the database: unavailable layers are better than keeping the version that it withdraws.
func (c *change) requestMissingCapture(env *Environment, use *pb.CaptureUse) error {
	_, t, err := c.fencedTable(&pb.CaptureFence{
		Environment: env.Name, Table: use.GetTable(), Sequence: use.GetSequence(), Activation: env.LastActivation,
	})
	if err != nil {
		return err
	}
	c.requestRead(t)
	c.capturedTables.put(t)
	return nil
}

func (c *change) checkCaptureUse(env *Environment, op *Operation, use *pb.CaptureUse, voters []string) error {
	t := c.capturedTables.get(join(env.Name, use.GetTable()))
	capture := c.captures.get(use.GetCaptureId())
	if t == nil || capture == nil || !capture.Retained || capture.Environment != env.Name || capture.Table != t.Name {
		return refuse(ClassAborted, CodeNoCapture, "table %s has no capture %q", use.GetTable(), use.GetCaptureId())
	}
	switch {
	case t.Sequence != use.GetSequence():
		return staleTable(t)
	case capture.State == CapturePublished:
		return nil
	case capture.State != CapturePending || capture.DeploymentID != op.TargetID:
		return refuse(ClassPrecondition, CodeNotApproved, "capture %s is %s", capture.ID, capture.State)
	case !c.captureCurrent(capture, capture.Comparison.Definition):
		return refuse(ClassAborted, CodeCaptureOutdated, "capture %s has to be compared again", capture.ID)
	case !c.replicated(capture.SHA256, voters):
		return refuse(ClassPrecondition, CodeDataMissing, "no majority of the voters has the file of capture %s", capture.ID)
	}
	return nil
}

// useTable records how the newly activated version reads table t. `use` is nil if t is not a captured table in that
// version. The cluster stops retaining the table's capture files once neither the new version nor the previous one
// needs them.
func (c *change) useTable(t *CapturedTable, use *pb.CaptureUse) {
	t.Previous = t.Use
	t.Use = nil
	if use != nil {
		t.Use = &TableUse{CaptureID: use.GetCaptureId(), Every: use.GetEveryMs(), ApproveAlways: use.GetApproveAlways()}
	} else {
		t.Failed = ""
		t.Failure = ""
		t.FailedSince = 0
		t.LockedSince = 0
		t.recordResponse(t.Requested, "", "the table is no longer captured")
	}
	for known := range c.capturesOf(t.Environment, t.Name) {
		if serves := slices.Contains(use.GetServing(), known.ID); serves != known.Serves {
			capture := *known
			capture.Serves = serves
			c.captures.put(&capture)
		}
	}
	if waiting := c.captures.get(t.Waiting); waiting != nil && waiting.DeploymentID == "" && !waiting.Serves {
		c.endCapture(t, CaptureSuperseded, "it does not serve the new version")
	}
	switch {
	case t.Use != nil || t.Previous != nil || t.Waiting != "":
		c.decideTable(t)
	case c.meta.Format >= format.TableIdentities:
		c.retireTable(t)
	default:
		c.moveHistory(t)
		c.dropTable(t)
	}
}

func (c *change) dropTable(t *CapturedTable) {
	for capture := range c.capturesOf(t.Environment, t.Name) {
		c.releaseCapture(capture)
		c.captures.drop(capture.ID)
	}
	c.capturedTables.drop(join(t.Environment, t.Name))
}
