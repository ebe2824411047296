package fsm

import (
	"encoding/json"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// rollbackCapture proposes the rows of an earlier capture again, as a new capture. That waits like any other while the
// nodes import it, and for approvals if the policy says so. Message is its id.
func (c *change) rollbackCapture(command *pb.RollbackCaptureCommand) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	reason := trimSpace(command.GetReason())
	known := c.capturedTables.get(join(env.Name, command.GetTable()))
	from := command.GetFromId()
	switch {
	case reason == "":
		return Result{}, refuse(ClassInvalid, CodeNoReason, "a rollback needs a reason")
	case known == nil || known.Use == nil:
		return Result{}, refuse(ClassNotFound, CodeNotCaptured, "environment %q does not capture table %s", env.Name, command.GetTable())
	case from != "" && from != known.Published():
		return Result{}, refuse(ClassAborted, CodeActiveChanged, "table %s serves %s, not %s, so nothing was rolled back", known.Name, known.Published(), from)
	}
	t := *known
	if err := c.mayReplaceWaiting(env, &t); err != nil {
		return Result{}, err
	}
	target, err := c.captureRollbackTarget(&t, command.GetToId())
	if err != nil {
		return Result{}, err
	}
	capture := c.newCapture(&t, target.SHA256)
	capture.Size = target.Size
	capture.Rows = target.Rows
	capture.Content = target.Content
	capture.Relation = target.Relation
	capture.BaseTables = target.BaseTables
	capture.Scope = target.Scope
	capture.Taken = target.Taken
	capture.Serves = true
	capture.RollbackTo = target.ID
	capture.Requesters = []string{c.actor()}
	capture.Message = reason
	c.referToCapture(capture)
	c.endCapture(&t, CaptureSuperseded, "superseded by the rollback "+capture.ID)
	t.Waiting = capture.ID
	c.audit("capture.rollback", env.Name, capture.ID, reason, "table="+t.Name+" from="+t.Published()+" to="+target.ID)
	c.judgeCapture(env, &t, capture, nil)
	c.decideTable(&t)
	return captureResult(capture), nil
}

// mayReplaceWaiting refuses a rollback while another one waits, or while the nodes stage the waiting capture.
func (c *change) mayReplaceWaiting(env *Environment, t *CapturedTable) error {
	waiting := c.captures.get(t.Waiting)
	switch {
	case waiting == nil:
	case waiting.RollbackTo != "":
		return refuse(ClassAborted, CodeBusy, "table %s is being rolled back already: %s is %s", t.Name, waiting.ID, waiting.State)
	case env.Operation != nil && env.Operation.TargetID == waiting.DeploymentID:
		return refuse(ClassAborted, CodeBusy, "deployment %s is replacing the capture of table %s: wait for it, or cancel it", waiting.DeploymentID, t.Name)
	}
	return nil
}

// captureRollbackTarget returns the named capture, or else the newest one with other rows that no rollback undid or skipped.
func (c *change) captureRollbackTarget(t *CapturedTable, id string) (*Capture, error) {
	if id != "" {
		return c.namedRollbackTarget(t, id)
	}
	undone := hashesOfRows(c.captures.get(t.Published()))
	skipTo := "" // the target of a rollback: the captures between the two were skipped
	for capture := range c.capturesOf(t.Environment, t.Name) {
		if capture.ID == skipTo {
			skipTo = ""
		}
		switch {
		case capture.PublishedAt == 0:
			continue
		case capture.State == CaptureRolledBack || skipTo != "":
			undone = append(undone, hashesOfRows(capture)...)
		case capture.Retained && capture.Serves && !slices.Contains(undone, capture.SHA256) && !slices.Contains(undone, capture.Content):
			return capture, nil
		}
		if skipTo == "" {
			skipTo = capture.RollbackTo
		}
	}
	return nil, refuse(ClassPrecondition, CodeNoTarget, "table %s has no earlier capture that is retained and serves its layers", t.Name)
}

// hashesOfRows returns the hashes that identify the rows of a capture: the SHA-256 of its file, and its Content digest.
// Some captures also record, in Scope, the SHA-256 of the file that 0.7.0 would have written for the same rows. The
// result then includes that hash too. `capture` may be nil.
func hashesOfRows(capture *Capture) []string {
	if capture == nil {
		return nil
	}
	var read struct {
		Version1SHA256 string `json:"version1Sha256"`
	}
	_ = json.Unmarshal(capture.Scope, &read) // a released capture has no scope
	hashes := []string{capture.SHA256, capture.Content, read.Version1SHA256}
	return slices.DeleteFunc(hashes, func(hash string) bool { return hash == "" })
}

func (c *change) namedRollbackTarget(t *CapturedTable, id string) (*Capture, error) {
	target := c.captures.get(id)
	served := c.captures.get(t.Published())
	switch {
	case target == nil:
		return nil, refuse(ClassNotFound, CodeUnknownCapture, "there is no capture %q", id)
	case target.Environment != t.Environment || target.Table != t.Name:
		return nil, refuse(ClassPrecondition, CodeOtherTable, "capture %s is of table %s in environment %q", id, target.Table, target.Environment)
	case target.PublishedAt == 0:
		return nil, refuse(ClassPrecondition, CodeNeverPublished, "capture %s was never published", id)
	case served != nil && target.hasRows(served.SHA256, served.Content):
		return nil, refuse(ClassPrecondition, CodeActive, "capture %s has the rows that are served", id)
	case !target.Retained:
		return nil, refuse(ClassPrecondition, CodeNoContent, "the rows of capture %s are no longer retained", id)
	case !target.Serves:
		return nil, refuse(ClassPrecondition, CodeDoesNotServe,
			"capture %s lacks columns that the layers need, or was taken when they showed less: roll the environment back instead", id)
	}
	return target, nil
}
