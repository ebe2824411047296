package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// ReasonCaptureFailed is the finding of a table that cannot be read, and the reason code of a deployment whose capture
	// failed.
	ReasonCaptureFailed = "capture_failed"
	// captureDay is how long a capture that awaits approval is safe from scheduled reads, in milliseconds.
	captureDay = 24 * 60 * 60 * 1000
)

// requestCapture requests that the leader read tables. Value is the number that CapturedTable.Answered reaches afterwards.
func (c *change) requestCapture(command *pb.RequestCapture) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	names := command.GetTables()
	if len(names) == 0 {
		for t := range c.capturedTables.all(env.Name + "\x00") {
			if t.Use != nil || slices.Contains(env.Waiting, t.RefusedFor) {
				names = append(names, t.Name)
			}
		}
	}
	if len(names) == 0 {
		return Result{}, refuse(ClassPrecondition, CodeNotCaptured, "environment %q has no captured tables", env.Name)
	}
	for _, name := range names {
		known := c.capturedTables.get(join(env.Name, name))
		if known == nil {
			return Result{}, refuse(ClassNotFound, CodeNotCaptured, "environment %q does not capture table %s", env.Name, name)
		}
		t := *known
		c.requestRead(&t)
		c.capturedTables.put(&t) // the sequence stays, so that a read under way is not wasted
	}
	c.touchByName(env.Name)
	c.audit("capture.take", env.Name, env.Name, "", shorten(strings.Join(command.GetTables(), " ")))
	return Result{Environment: env.Name, Value: c.entry.Index}, nil
}

func (c *change) requestRead(t *CapturedTable) {
	t.Requested = c.entry.Index
	if c.meta.Format >= format.RestoredIndexes { // a restore by 0.7.0 has kept the indexes of another log
		t.Answered = min(t.Answered, c.entry.Index-1)
	}
	if !slices.Contains(t.Requesters, c.actor()) {
		t.Requesters = append(slices.Clip(t.Requesters), c.actor())
	}
}

// recordRead records a read that failed, or that found rows which are on record already.
func (c *change) recordRead(command *pb.RecordRead) (Result, error) {
	_, t, err := c.fencedTable(command.GetFence())
	if err != nil {
		return Result{}, err
	}
	switch {
	case command.GetPassesChecksOf() != "":
		t.CheckedFor = command.GetPassesChecksOf()
	case command.GetLocked():
		t.LockedSince = cmp.Or(t.LockedSince, c.now())
	case command.GetError() != "":
		t.recordResponse(command.GetRequest(), command.GetCaptureId(), command.GetError())
		t.LockedSince = 0
		if command.GetRepeated() {
			c.raiseReadFailure(t, command.GetError())
		}
	default:
		c.recordKnownRows(t, command)
	}
	c.decideTable(t)
	return Result{Environment: t.Environment}, nil
}

func (c *change) recordKnownRows(t *CapturedTable, command *pb.RecordRead) {
	t.recordResponse(command.GetRequest(), command.GetCaptureId(), "")
	t.RefusedFor = cmp.Or(command.GetRefusedFor(), t.RefusedFor)
	c.noteRead(t, command.GetCaptureId())
	if command.GetCaptureId() != t.Failed {
		t.Failed = ""
	}
	if c.captures.get(t.Waiting).Scheduled() && command.GetCaptureId() == t.Published() {
		c.endCapture(t, CaptureSuperseded, "the table has the published rows again")
	}
	if command.GetCaptureId() == t.Published() {
		c.noteReturnOfRows(t, c.captures.get(t.Published()))
		c.renewCapture(t, command)
		c.amendCapture(t, command)
	}
}

// amendCapture runs when a new read of a table finds the same rows as in the published capture. It updates the fields
// that say which database and tables the capture's rows came from: Relation, BaseTables and Scope. These fields decide
// which erasures apply to the capture. So amendCapture leaves an erased capture unchanged, or the erasure might stop
// applying to it.
func (c *change) amendCapture(t *CapturedTable, command *pb.RecordRead) {
	known := c.captures.get(t.Published())
	if known == nil || command.GetIdentity() == nil {
		return
	}
	t.noteIdentity(command.GetIdentity())
	if c.erased(known) {
		return
	}
	amended := *known
	amended.Relation = command.GetRelation()
	amended.BaseTables = union(known.BaseTables, command.GetIdentity().GetBaseTables())
	amended.Scope = command.GetScope()
	// This read may have added a table to BaseTables. If that table was erased earlier, the capture would count as
	// erased too. There are two cases:
	//   - The read began before the erasure. readTime fails, and the capture is left unchanged.
	//   - The read began after the erasure, which proves that the rows are still in the database. The capture gets the
	//     time of this read, so that it does not count as erased.
	taken, err := c.readTime(&amended, command.GetTakenMs(), command.GetOrdinal())
	if err != nil {
		return
	}
	if c.erased(&amended) {
		amended.Taken = taken
	}
	c.captures.put(&amended)
}

func (t *CapturedTable) recordResponse(request uint64, captureID, failure string) {
	if request <= t.Answered {
		return
	}
	t.Answered = request
	t.Answer = captureID
	t.AnswerError = failure
	if request >= t.Requested {
		t.Requesters = nil
	}
}

func (c *change) raiseReadFailure(t *CapturedTable, failure string) {
	if t.Failure == "" {
		t.FailedSince = c.now()
		reason := "table " + t.Name + " cannot be captured: " + failure
		c.audit("environment.data_alert", t.Environment, t.Environment, "", shorten(reason))
		c.emit(Event{Kind: EventDataAlert, Environment: t.Environment, Summary: t.Name, Reason: reason})
	}
	t.Failure = failure
}

// noteRead records a successful read, which clears the table's finding, and completes a request that had failed.
func (c *change) noteRead(t *CapturedTable, captureID string) {
	t.ReadAt = c.now()
	t.LockedSince = 0
	if t.AnswerError != "" {
		t.Answer = captureID
		t.AnswerError = ""
	}
	if t.Failure == "" {
		return
	}
	t.Failure = ""
	t.FailedSince = 0
	reason := "table " + t.Name + " can be captured again"
	c.audit("environment.data_cleared", t.Environment, t.Environment, "", reason)
	c.emit(Event{Kind: EventDataCleared, Environment: t.Environment, Summary: t.Name, Reason: reason})
}

// Scheduled reports whether a capture was read for the active version, on schedule or on request. c may be nil.
func (c *Capture) Scheduled() bool { return c != nil && c.DeploymentID == "" && c.RollbackTo == "" }

// CaptureObstacle returns the capture because of which a read must not be proposed at a time, or nil. Until the command has
// a comparison, only the rules that need none apply.
func (s *State) CaptureObstacle(command *pb.CreateCapture, now int64) *Capture {
	c := newChange(s, Entry{}, nil)
	env, t, err := c.fencedTable(command.GetFence())
	if err != nil {
		return nil // the command is refused for another reason
	}
	t.noteIdentity(command.GetIdentity())
	return c.captureObstacle(env, t, command, now)
}

func (c *change) captureObstacle(env *Environment, t *CapturedTable, command *pb.CreateCapture, now int64) *Capture {
	requested := command.GetRequest() > t.Answered
	owner := command.GetDeploymentId()
	waiting := c.captures.get(t.Waiting)
	if waiting != nil && waiting.RollbackTo != "" {
		return waiting
	}
	if waiting != nil && waiting.hasRows(command.GetSha256(), command.GetContent()) && waiting.DeploymentID == owner {
		return waiting
	}
	// Otherwise other reads could starve a commit that may start only at night.
	ofDeployment := waiting != nil && waiting.DeploymentID != "" && owner == "" && c.meta.Format >= format.FreshCaptures
	if requested && !ofDeployment {
		return nil
	}
	if refused := c.refusedCapture(t, command); refused != nil && !requested {
		return refused
	}
	if waiting == nil || command.GetComparison() == nil {
		return nil
	}
	undecided := waiting.Required > 0 && waiting.DeploymentID == owner && now < waiting.Created+captureDay
	if !undecided && !ofDeployment {
		return nil
	}
	proposed := &Capture{Comparison: comparisonOf(command.GetComparison()), DeploymentID: owner, Content: command.GetContent()}
	needsApproval := len(c.captureApprovalReasons(t, proposed)) > 0
	failed := len(proposed.Comparison.Problems) > 0
	paused := env.Pause != nil || c.meta.Freeze != nil || c.meta.Settings.DryRun
	switch {
	case undecided && (needsApproval || failed):
		return waiting
	case ofDeployment && !failed && (needsApproval || paused): // a failed capture displaces nothing
		return waiting
	}
	return nil
}

// refusedCapture returns the capture with the same rows that was rejected, or that has just failed in the same way.
func (c *change) refusedCapture(t *CapturedTable, command *pb.CreateCapture) *Capture {
	if failed := c.captures.get(t.Failed); failed != nil && command.GetDeploymentId() == "" {
		if slices.Equal(failed.Comparison.Problems, command.GetComparison().GetProblems()) {
			return failed
		}
	}
	for earlier := range c.capturesOf(t.Environment, t.Name) {
		switch {
		case !earlier.hasRows(command.GetSha256(), command.GetContent()) || earlier.RollbackTo != "":
		case earlier.State == CaptureRejected:
			return earlier
		case earlier.PublishedAt != 0:
			return nil // somebody has accepted these rows since
		}
	}
	return nil
}

// createCapture records new rows of a table. They wait, or have failed. Message is the id of the capture.
func (c *change) createCapture(command *pb.CreateCapture) (Result, error) {
	env, t, err := c.fencedTable(command.GetFence())
	if err != nil {
		return Result{}, err
	}
	t.noteIdentity(command.GetIdentity())
	if err := c.mayCreateCapture(env, t, command); err != nil {
		return Result{}, err
	}
	source := Capture{
		Table: t.Name, Scope: command.GetScope(),
		Relation: command.GetRelation(), BaseTables: union(command.GetIdentity().GetBaseTables()),
	}
	taken, err := c.readTime(&source, command.GetTakenMs(), command.GetOrdinal())
	if err != nil {
		return Result{}, err
	}
	c.noteOrigin(t, command.GetScope())
	capture := c.newCapture(t, command.GetSha256())
	capture.Size = command.GetSize()
	capture.Rows = command.GetRows()
	capture.Content = command.GetContent()
	capture.Relation = source.Relation
	capture.BaseTables = source.BaseTables
	capture.Scope = source.Scope
	capture.Taken = taken
	capture.DeploymentID = command.GetDeploymentId()
	capture.Serves = capture.DeploymentID == ""
	capture.Comparison = comparisonOf(command.GetComparison())
	if command.GetRequest() > t.Answered {
		capture.Requesters = t.Requesters
	}
	t.recordResponse(command.GetRequest(), capture.ID, "")
	c.noteRead(t, capture.ID)
	if capture.DeploymentID != "" {
		t.RefusedFor = ""
	}

	announced := c.captures.get(t.Waiting)
	if len(capture.Comparison.Problems) == 0 {
		c.referToCapture(capture)
		c.endCapture(t, CaptureSuperseded, "superseded by "+capture.ID)
		t.Waiting = capture.ID
		t.Failed = ""
	}
	c.release(CaptureReservation(env.Name, t.Name))
	c.judgeCapture(env, t, capture, announced)
	c.decideTable(t)
	return captureResult(capture), c.failCaptureOwner(env, capture)
}

func (c *change) mayCreateCapture(env *Environment, t *CapturedTable, command *pb.CreateCapture) error {
	owner := command.GetDeploymentId()
	failed := len(command.GetComparison().GetProblems()) > 0
	switch {
	case command.GetComparison() == nil:
		return refuse(ClassInvalid, CodeNoComparison, "a capture needs a comparison")
	case owner == "" && t.Use == nil:
		return refuse(ClassPrecondition, CodeNotCaptured, "environment %q does not capture table %s", env.Name, t.Name)
	case owner != "" && !c.mayReadFor(env, owner):
		return refuse(ClassPrecondition, CodeNotApproved, "deployment %s cannot start, so no table is captured for it", owner)
	case !failed && !c.replicated(command.GetSha256(), command.GetVoters()):
		return refuse(ClassPrecondition, CodeDataMissing, "no majority of the voters has the capture of table %s yet", t.Name)
	}
	if obstacle := c.captureObstacle(env, t, command, c.now()); obstacle != nil {
		return refuse(ClassPrecondition, CodeCaptureWaits, "capture %s of table %s is %s", obstacle.ID, t.Name, obstacle.State)
	}
	return nil
}

// mayReadFor reports whether a deployment is approved and about to be activated.
func (c *change) mayReadFor(env *Environment, id string) bool {
	if op := env.Operation; op != nil && op.TargetID == id {
		return !op.Gated && op.Phase != Verifying
	}
	return slices.Contains(env.Waiting, id) && c.deployments.get(id).State == Pending
}

// newCapture names a capture. The id has a part of the hash, so that captures of two clusters differ after a restore.
func (c *change) newCapture(t *CapturedTable, hash string) *Capture {
	capture := &Capture{Environment: t.Environment, Table: t.Name, Ordinal: c.ordinal(), SHA256: hash, Created: c.now()}
	capture.ID = t.Environment + "-" + strconv.FormatUint(capture.Ordinal-importedOrdinals, 10)
	if hash != "" {
		capture.ID += "-" + hash[:min(len(hash), 7)]
	}
	return capture
}

// failCaptureOwner fails the deployment or rollback of a failed capture, as staging would for a live table.
func (c *change) failCaptureOwner(env *Environment, capture *Capture) error {
	if capture.State != CaptureFailed || capture.DeploymentID == "" {
		return nil
	}
	var err error
	if op := env.Operation; op != nil && op.TargetID == capture.DeploymentID {
		err = c.stagingFailed(env, op, ReasonCaptureFailed, capture.Comparison.Problems)
	} else {
		d := *c.deployments.get(capture.DeploymentID)
		d.Problems = capture.Comparison.Problems
		err = c.fail(env, &d, ReasonCaptureFailed, d.Problems[0])
	}
	c.retain(env)
	c.decide(env)
	return err
}

// recompareCapture judges the waiting capture by a new comparison.
func (c *change) recompareCapture(command *pb.RecompareCapture) (Result, error) {
	_, fenced, err := c.fencedTable(command.GetFence())
	if err != nil {
		return Result{}, err
	}
	capture, t, env, err := c.waitingCapture(fenced.Waiting)
	if err != nil {
		return Result{}, err
	}
	before := c.captures.get(capture.ID)
	capture.Comparison = comparisonOf(command.GetComparison())
	c.judgeCapture(env, t, capture, before)
	c.decideTable(t)
	return captureResult(capture), c.failCaptureOwner(env, capture)
}

func comparisonOf(m *pb.CaptureComparison) CaptureComparison {
	return CaptureComparison{
		Risk: Risk(min(m.GetRisk(), uint32(Critical))).known(), Plan: m.GetPlan(), Signs: m.GetSigns(), Risks: m.GetRisks(),
		Summary: m.GetSummary(), Definition: m.GetDefinition(), Invisible: m.GetInvisible(), Covered: m.GetCovered(),
		ApproveAlways: m.GetApproveAlways(), Problems: m.GetProblems(), Removed: m.GetRemoved(),
		Limited: m.GetLimited(), Counts: m.GetCounts(), Advice: m.GetAdvice(), Predecessors: m.GetPredecessors(),
		Effect: uint32(m.GetEffect()),
	}
}
