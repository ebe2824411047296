package sim

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// transition is one committed command, with the states before and after it.
type transition struct {
	b          *book
	index      uint64
	entry      *logEntry
	header     fsm.Header
	payload    *pb.Payload
	prev, next *fsm.State
	result     fsm.Result
}

// observe checks what a command did. It runs once, when the first node executes
// the command.
func (b *book) observe(index uint64, entry *logEntry, prev, next *fsm.State, result fsm.Result) {
	p := entry.proposal
	t := &transition{
		b: b, index: index, entry: entry, header: p.header, payload: p.payload,
		prev: prev, next: next, result: result,
	}
	if p.attempt != nil && p.attempt.denied {
		t.broken("I3", "an attempt that was called not executed is executed")
	}
	if t.unobserved() && prev.Now() > 0 {
		b.w.count("gates: a minute without a leader")
		b.layers.observed = next.Now()
	}
	t.fences()
	t.requestOnce()
	if t.result.Refusal != nil || t.result.Replayed {
		t.unchanged()
		return
	}
	t.b.w.count(kindOf(p.payload))
	t.told()
	t.noVeto()
	if p.payload.GetRestoreBackup() != nil {
		t.restored()
		return
	}
	if m := p.payload.GetRemoveEnvironment(); m != nil {
		t.removed(m.GetEnvironment())
		return
	}
	if p.payload.GetCorrectTime() != nil {
		t.corrected()
		return
	}
	t.votes()
	t.tried()
	t.notePass()
	for _, name := range environmentNames {
		if was := prev.Environment(name); was != nil {
			t.noteLayers(was, next.Environment(name))
		}
	}
	t.expired()
	t.rollbackExpired()
	t.outlastsTrial()
	for _, name := range environmentNames {
		was := prev.Environment(name)
		is := next.Environment(name)
		if was != is && is != nil {
			if was == nil {
				was = &fsm.Environment{Name: name}
			}
			t.environment(was, is)
		}
	}
	t.policiesMatch()
	t.undoesExpected()
	t.counted()
	t.record()
	t.filesOnMajority()
	t.rewritten()
	t.audited()
}

func (t *transition) broken(promise, format string, args ...any) {
	args = append([]any{t.index, describe(t.entry.proposal)}, args...)
	t.b.w.broken(promise, "entry %d, %s: "+format, args...)
}

// fences checks that a leader's decision is executed only in its own term and
// at the sequence that it expects (I10).
func (t *transition) fences() {
	nodeReport := t.payload.GetRecordData() != nil || t.payload.GetRecordProgress() != nil // that is no decision
	if t.header.RequestID != "" || t.result.Refusal != nil || nodeReport {
		return
	}
	if t.header.Term != t.entry.term {
		t.broken("I10", "decided in term %d and executed in term %d", t.header.Term, t.entry.term)
	}
	name, sequence, fenced := fenceOf(t.payload)
	if !fenced {
		return
	}
	if env := t.prev.Environment(name); env == nil || env.Sequence != sequence {
		t.broken("I10", "decided at sequence %d and executed at another", sequence)
	}
}

// fenceOf returns the sequence that a leader's decision expects.
func fenceOf(p *pb.Payload) (environment string, sequence uint64, fenced bool) {
	type decision interface {
		GetEnvironment() string
		GetExpectedSequence() uint64
	}
	var m decision
	switch c := p.GetCommand().(type) {
	case *pb.Payload_CreateDeployment:
		m = c.CreateDeployment
	case *pb.Payload_BeginStaging:
		m = c.BeginStaging
	case *pb.Payload_RecordStaging:
		m = c.RecordStaging
	case *pb.Payload_Activate:
		m = c.Activate
	case *pb.Payload_FinishDeployment:
		m = c.FinishDeployment
	case *pb.Payload_ExpireApproval:
		m = c.ExpireApproval
	default:
		return "", 0, false
	}
	return m.GetEnvironment(), m.GetExpectedSequence(), true
}

// unchanged checks that a command changes nothing if it is refused or was
// executed before (I3).
func (t *transition) unchanged() {
	for _, name := range environmentNames {
		// Any entry moves the clock, and may so restart the time at a gate.
		was := t.prev.Environment(name)
		is := t.next.Environment(name)
		if was != is && (!t.unobserved() || was.Changed != is.Changed) {
			t.broken("I3", "it was refused or repeated, and environment %s changed", name)
		}
	}
	before, _, _ := t.prev.Counts()
	after, _, _ := t.next.Counts()
	if before != after || t.prev.Meta().AuditSequence != t.next.Meta().AuditSequence || t.prev.Settings() != t.next.Settings() {
		t.broken("I3", "it was refused or repeated, and the state changed")
	}
}

// environment checks how one environment changed.
func (t *transition) environment(was, is *fsm.Environment) {
	if is.LastActivation < was.LastActivation || is.Sequence < was.Sequence || is.PollDone < was.PollDone || is.LastPoll < was.LastPoll {
		t.broken("I4", "a number of %s went back", is.Name)
	}
	switch {
	case is.LastActivation != was.LastActivation:
		t.activation(was, is)
	case is.Active != was.Active:
		t.broken("I4", "what is active in %s changed without an activation", is.Name)
	}
	if op := is.Operation; op != nil && op.Kind == fsm.Deploy && (was.Operation == nil || was.Operation.ID != op.ID) {
		t.begins(was, op)
	}
	if is.Sequence != was.Sequence && t.next.Meta().AuditSequence == t.prev.Meta().AuditSequence {
		switch t.payload.GetCommand().(type) {
		case *pb.Payload_BeginStaging, *pb.Payload_RecordStaging, *pb.Payload_FinishDeployment, *pb.Payload_Approve, *pb.Payload_SetSettings:
			// These commands collect answers without deciding anything yet, or
			// follow what an approver decided before.
		default:
			t.broken("I16", "a decision about %s without an audit record", is.Name)
		}
	}
	if t.payload.GetObservePoll() == nil && t.payload.GetObserveNode() == nil {
		t.b.polls[is.Branch] = 0
	}
	t.polled(was, is)
	t.retainedVersions(is)
	for _, id := range ids(was, is) {
		t.deployment(id)
	}
}

// ids returns the deployments that may have changed together with an
// environment.
func ids(was, is *fsm.Environment) []string {
	list := append(append([]string{was.CurrentID, is.CurrentID}, was.Waiting...), is.Waiting...)
	for _, op := range []*fsm.Operation{was.Operation, is.Operation} {
		if op != nil {
			list = append(list, op.DeploymentID, op.TargetID)
		}
	}
	return list
}

// polled checks that a failed poll changes nothing except what the state says
// of polling (I17).
func (t *transition) polled(was, is *fsm.Environment) {
	if p := t.payload.GetObservePoll(); p != nil && p.GetErrorCode() != "" {
		if is.LatestCommit != was.LatestCommit || is.LatestDigest != was.LatestDigest || is.Sequence != was.Sequence || is.Operation != was.Operation {
			t.broken("I17", "a failed poll changed %s", is.Name)
		}
	}
	if was.Active != nil && is.Active == nil {
		t.broken("I17", "%s serves nothing any more", is.Name)
	}
}

// retainedVersions checks that the state keeps every version that is active, being
// applied or waiting (I7).
func (t *transition) retainedVersions(is *fsm.Environment) {
	if is.Active != nil && t.next.Version(is.Active.Digest) == nil {
		t.broken("I7", "the active content of %s is gone", is.Name)
	}
	if is.Operation != nil && t.next.Version(is.Operation.Digest) == nil {
		t.broken("I7", "the content that %s applies is gone", is.Name)
	}
	for _, id := range is.Waiting {
		d := t.next.Deployment(id)
		if d == nil || !d.State.Waiting() {
			t.broken("states", "%s waits for deployment %s, which does not wait", is.Name, id)
		}
		if t.next.Version(d.Digest) == nil {
			t.broken("I7", "the content of %s, which waits, is gone", id)
		}
	}
}

// transitions are the allowed changes of a deployment's state, as the
// manual describes them.
var transitions = map[fsm.DeploymentState][]fsm.DeploymentState{
	fsm.StateNone:        {fsm.Pending, fsm.AwaitingApproval, fsm.Failed},
	fsm.Pending:          {fsm.AwaitingApproval, fsm.Applying, fsm.Superseded, fsm.Failed},
	fsm.AwaitingApproval: {fsm.Pending, fsm.Superseded, fsm.Failed},
	fsm.Applying:         {fsm.Completed, fsm.Failed, fsm.RolledBack, fsm.Pending},
	fsm.Completed:        {fsm.RolledBack, fsm.Pending, fsm.AwaitingApproval},
	fsm.Failed:           {fsm.Pending, fsm.AwaitingApproval, fsm.RolledBack, fsm.Completed},
	fsm.RolledBack:       {fsm.Pending, fsm.AwaitingApproval, fsm.Completed},
	fsm.Superseded:       {fsm.Completed, fsm.Pending, fsm.AwaitingApproval, fsm.RolledBack},
}

// deployment checks how one deployment changed.
func (t *transition) deployment(id string) {
	was := t.prev.Deployment(id)
	is := t.next.Deployment(id)
	if is == nil || was == is {
		return
	}
	t.keptAtGate(was, is)
	before := fsm.StateNone
	if was != nil {
		before = was.State
	}
	if is.State == fsm.Completed {
		t.b.completed[id] = true
	}
	if before == is.State {
		return
	}
	if before >= fsm.Completed && is.State.Waiting() {
		delete(t.b.votes, id)
		t.again(id)
	}
	if before == fsm.Applying && supersededAfterReturning(is) {
		return
	}
	if slices.Contains(transitions[before], is.State) {
		return
	}
	t.broken("states", "deployment %s went from %s to %s", id, before, is.State)
}

// supersededAfterReturning reports whether a deployment last went from Applying back to Pending, and was superseded there.
// One entry does both if it ends a dry run of files that are served already.
func supersededAfterReturning(d *fsm.Deployment) bool {
	if d.State != fsm.Superseded || len(d.History) < 2 {
		return false
	}
	returned := d.History[len(d.History)-2]
	last := d.History[len(d.History)-1]
	return returned.From == fsm.Applying && returned.To == fsm.Pending && last.From == fsm.Pending
}

// again forgets that a deployment was overridden, when it begins again: an
// override counts only once.
func (t *transition) again(id string) {
	if !t.payload.GetRetry().GetOverride() {
		delete(t.b.overrides, id)
	}
}

// record checks that there is only one deployment for an environment, commit
// and version (I12).
func (t *transition) record() {
	if t.payload.GetCreateDeployment() == nil {
		return
	}
	d := t.next.Deployment(t.result.DeploymentID)
	if d == nil {
		return
	}
	key := d.Environment + "/" + d.Commit + "/" + d.Digest
	if other, known := t.b.records[key]; known && other != d.ID && t.next.Deployment(other) != nil {
		t.broken("I12", "deployments %s and %s are the same", other, d.ID)
	}
	t.b.records[key] = d.ID
}

// audited checks that the new audit records belong to this change and follow
// each other without a gap (I16).
func (t *transition) audited() {
	for sequence := t.prev.Meta().AuditSequence + 1; sequence <= t.next.Meta().AuditSequence; sequence++ {
		for r := range t.next.Audit(sequence) {
			if r.Sequence != sequence || r.Index != t.index || r.RequestID != t.header.RequestID {
				t.broken("I16", "audit record %d is not of this change", sequence)
			}
			break
		}
	}
}
