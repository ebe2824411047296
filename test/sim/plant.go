package sim

import (
	"bytes"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// Fault is a defect that is planted in the driver, to show that the checks see it.
type Fault string

// The faults, and the promises that they break.
const (
	NoFault Fault = ""
	// ActivateTwice performs an activation again (I2).
	ActivateTwice Fault = "activate twice"
	// SkipIntent swaps without a line in the journal (I2).
	SkipIntent Fault = "skip the intent"
	// SkipSync swaps before the line is safely on disk (I2).
	SkipSync Fault = "skip the sync of the intent"
	// SkipVersionSync serves a version that is not safely on disk (I6).
	SkipVersionSync Fault = "skip the sync of a bundle"
	// SkipDirectorySync serves a version whose name is not safely on disk (I6).
	SkipDirectorySync Fault = "skip the sync of a directory"
	// SkipDataSync calls a node the holder of a data file that is not safely on disk (I20).
	SkipDataSync Fault = "skip the sync of a data file"
	// SwapStaged serves what is only staged (I1, I6).
	SwapStaged Fault = "serve what is staged"
	// ServeForeign serves a version that was never activated (I6).
	ServeForeign Fault = "serve another content"
	// ActOnOld lets a node act on old states, too (I1).
	ActOnOld Fault = "activate what came before"
	// DropAcknowledged tells a caller that a request was executed, and drops it
	// (I3).
	DropAcknowledged Fault = "acknowledge before commit"
	// ExecuteTwice removes the id of a repeated request (I3).
	ExecuteTwice Fault = "forget the request id"
	// DenyExecuted tells a caller that an attempt was not executed, although it
	// may have been (I3).
	DenyExecuted Fault = "call it not executed"
	// CountTwice takes one approval for two (I5).
	CountTwice Fault = "count an approval twice"
	// ForgeTerm lets a leader of an earlier term decide (I10).
	ForgeTerm Fault = "ignore the term"
	// ReuseIndex gives an activation index out again (I4).
	ReuseIndex Fault = "reuse an activation index"
	// RollBackAnywhere allows a rollback to a deployment that never completed
	// (I7).
	RollBackAnywhere Fault = "roll back to what failed"
	// LoseEntry skips an entry on one node (I11).
	LoseEntry Fault = "skip an entry"
	// CopyRecord makes a second record of one version (I12).
	CopyRecord Fault = "record a commit twice"
	// HideRewrite reports a rewritten branch as one that only grew (I13).
	HideRewrite Fault = "hide a rewritten branch"
	// ForgeAudit alters an audit record (I16).
	ForgeAudit Fault = "alter the audit"
	// MisreadCommit reads a version from a commit that does not hold it (I17).
	MisreadCommit Fault = "take garbage for a content"
	// ForgetFinish loses the ends of operations (liveness).
	ForgetFinish Fault = "lose the end of operations"
	// ForgetFollow lets a node stop following after a while (liveness).
	ForgetFollow Fault = "stop following"
	// ReadAnywhere lets a leader answer reads without asking whether it still
	// leads (I8).
	ReadAnywhere Fault = "read without verifying leadership"
	// ReadAtOnce answers a read with the node's present state, without waiting
	// for the current one (I8).
	ReadAtOnce Fault = "read without waiting"
	// ShowOlder shows an older state again after a newer one (I9).
	ShowOlder Fault = "show an older state"
	// OpenGate lets a deployment begin before staging has served its commit (gates).
	OpenGate Fault = "open a gate early"
	// KeepPlan lets a deployment keep its plan when another version becomes active (I18).
	KeepPlan Fault = "keep a stale plan"
	// RollBackPolicy lets every rollback restore the policy of its target, as formats before 6 do (I24).
	RollBackPolicy Fault = "roll back the policy"
	// KeepWholePolicy keeps the current policy if the target's is weaker in any field, as format 6 does (I24).
	KeepWholePolicy Fault = "keep the whole policy"
	// SkipFirstPoll lets a new leader start deployments before it has asked Git (I21).
	SkipFirstPoll Fault = "skip the first poll"
	// TrustBackup lets deployments start on the head that a backup has recorded, as format 6 does (I21).
	TrustBackup Fault = "trust the head of a backup"
	// HideBuild reports every node's build as the newest one, so that a format
	// comes into force that not all nodes know.
	HideBuild Fault = "hide an old build"
)

// Faults returns all faults that show when all nodes run the same build.
// HideBuild is not among them: it needs two builds.
func Faults() []Fault {
	return []Fault{
		ActivateTwice, SkipIntent, SkipSync, SkipVersionSync, SkipDirectorySync, SwapStaged, ServeForeign, ActOnOld, DropAcknowledged, ExecuteTwice, DenyExecuted,
		CountTwice, ForgeTerm, ReuseIndex, RollBackAnywhere, LoseEntry, CopyRecord, HideRewrite, ForgeAudit, MisreadCommit,
		ForgetFinish, ForgetFollow, ReadAnywhere, ReadAtOnce, ShowOlder, OpenGate, SkipDataSync, KeepPlan, RollBackPolicy,
		KeepWholePolicy, SkipFirstPoll, TrustBackup,
	}
}

func (w *world) planted(f Fault) bool { return w.config.Fault == f }

// mutates reports whether the planted fault alters records in place. That also
// makes the states of nodes differ.
func (w *world) mutates() bool {
	switch w.config.Fault {
	case CountTwice, ReuseIndex, RollBackAnywhere, CopyRecord, ForgeAudit, OpenGate, KeepPlan, RollBackPolicy, TrustBackup:
		return true
	default:
		return false
	}
}

// plantAcknowledge answers a caller without asking the cluster.
func (w *world) plantAcknowledge(r *request) bool {
	if !w.planted(DropAcknowledged) || !w.chance(0.05) {
		return false
	}
	r.result = &fsm.Result{}
	r.done = true
	return true
}

// plantProposal alters a command before it is encoded. The book checks against
// the proposal, not against the encoded bytes.
func (w *world) plantProposal(p *proposal) fsm.Header {
	h := p.header
	if w.planted(ForgeTerm) && h.Term != 0 {
		h.Term = w.raft.term
	}
	if w.planted(ExecuteTwice) && p.attempt != nil && p.attempt.request.sent > 1 {
		h.RequestID = ""
	}
	if verdict := p.payload.GetActivate().GetPolicyComparison(); verdict != nil && w.planted(KeepWholePolicy) {
		verdict.Stricter = nil
	}
	return h
}

// plantPoll tells the decider of a failed poll that never took place.
func (t *tenure) plantPoll(branch string) {
	if t.n.w.planted(SkipFirstPoll) {
		t.decider.Polled(leader.Poll{Branch: branch, Code: "planted"}, nil)
		t.decider.Executed(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: branch}}})
	}
}

// plantExecution alters records of the state directly, without a command.
func (w *world) plantExecution(n *node, entry *logEntry, result fsm.Result) {
	state := n.state
	switch w.config.Fault {
	case CountTwice:
		for _, name := range environmentNames {
			env := state.Environment(name)
			if env == nil {
				continue
			}
			for _, id := range env.Waiting {
				if d := state.Deployment(id); d != nil && d.Required == 2 {
					lenient := *d.Policy
					lenient.MinimumApprovers = 1
					d.Policy = &lenient
					d.Required = 1
				}
			}
		}
	case OpenGate:
		for env := range state.Environments() {
			for _, id := range env.Waiting {
				if d := state.Deployment(id); d != nil && d.Gate() != nil {
					d.UpstreamStatus = &fsm.UpstreamStatus{Digest: d.Digest, Served: 1}
					d.Evidence = &fsm.Evidence{Since: 1}
				}
			}
		}
	case KeepPlan:
		for env := range state.Environments() {
			for _, id := range env.Waiting {
				base := env.Base()
				state.Deployment(id).Base = &base
			}
		}
	case RollBackPolicy:
		if env := state.Environment(result.Environment); env != nil && entry.proposal.payload.GetActivate() != nil {
			env.Active.Policy = state.Deployment(env.Active.DeploymentID).NextPolicy
		}
	case TrustBackup:
		for env := range state.Environments() {
			env.AwaitedPoll = 0
		}
	case ReuseIndex:
		if entry.proposal.payload.GetFinishDeployment() != nil {
			if env := state.Environment(result.Environment); env != nil && env.LastActivation == 2 {
				env.LastActivation = 1
			}
		}
	case RollBackAnywhere:
		if d := state.Deployment(result.DeploymentID); d != nil && d.State == fsm.Failed && d.HasVersion {
			d.EverCompleted = true
		}
	case CopyRecord:
		w.copyRecord(state, result.DeploymentID)
	case ForgeAudit:
		for r := range state.Audit(2) {
			r.Actor = "nobody"
			break
		}
	}
}

func (w *world) copyRecord(state *fsm.State, id string) {
	d := state.Deployment(id)
	if d == nil {
		return
	}
	for other := range state.Deployments(d.Environment) {
		if other.ID != d.ID {
			d.Commit = other.Commit
			d.Digest = other.Digest
			return
		}
	}
}

// plantWrite reports whether a write to a file is dropped.
func (d *disk) plantWrite(path string, line []byte) bool {
	return d.n.w.planted(SkipIntent) && path == journalPath && bytes.Contains(line, []byte(`"phase":"Intent"`))
}

// plantSync reports whether a sync does nothing.
func (d *disk) plantSync(path string) bool {
	if d.n.w.planted(SkipDataSync) {
		return path == blobFolder
	}
	switch d.n.w.config.Fault {
	case SkipSync:
		return path == journalPath
	case SkipVersionSync:
		return path != journalPath && kind(path) == "a bundle" && path != versionFolder
	case SkipDirectorySync:
		return path == versionFolder
	default:
		return false
	}
}

// plantJournal deletes the journal of a process that starts.
func (n *node) plantJournal() {
	if n.w.planted(ActivateTwice) || n.w.planted(ActOnOld) {
		delete(n.disk.names, journalPath)
		delete(n.disk.safe, journalPath)
	}
}

// plantAhead lets a node act before it has caught up.
func (n *node) plantAhead() bool { return n.w.planted(ActOnOld) }

// plantResult returns, for a commit, a version that no head ever had.
func (w *world) plantResult(environment, sha string) *gitsync.Result {
	for _, v := range w.library.variants[environment] {
		if !w.book.heads[environment+"/"+v.digest] {
			return &gitsync.Result{Commit: gitsync.CommitInfo{SHA: sha}, Files: v.files, Policy: v.policy}
		}
	}
	return &gitsync.Result{Commit: gitsync.CommitInfo{SHA: sha}, NoEnvironment: true}
}

// plantWeight makes a rollback to any deployment more likely for the fault that
// needs one.
func (w *world) plantWeight(weight float64) float64 {
	if w.planted(RollBackAnywhere) {
		return 20 * weight
	}
	return weight
}

// plantStaged serves what was just staged.
func (n *node) plantStaged(environment, digest string) {
	switch n.w.config.Fault {
	case SwapStaged:
		n.registry[environment] = digest
	case ServeForeign:
		if n.w.chance(0.2) {
			n.registry[environment] = pick(n.w, n.w.library.variants[environment]).digest
		}
	}
}

// plantState is the state that a node acts on.
func (n *node) plantState() *fsm.State {
	if n.w.planted(ActOnOld) && n.applied > 3 && n.w.chance(0.3) {
		return n.w.book.states[n.applied-uint64(n.w.random.IntN(int(min(n.applied, 40))))]
	}
	return n.state
}

// plantSkips reports whether a node skips an entry.
func (n *node) plantSkips(entry *logEntry) bool {
	return n.w.planted(LoseEntry) && n.strict && entry.proposal != nil && n.w.chance(0.02)
}

// plantDrops reports whether a proposal is lost.
func (w *world) plantDrops(p *proposal) bool {
	return w.planted(ForgetFinish) && p.payload.GetFinishDeployment() != nil
}

// plantStops reports whether a node has stopped following.
func (n *node) plantStops() bool {
	return n.w.planted(ForgetFollow) && n.applied > 30 && n.id == "node2"
}

// plantVerified reports whether a leader answers reads without verifying that
// it leads.
func (n *node) plantVerified() bool { return n.w.planted(ReadAnywhere) }

// plantCurrent reports whether a node answers reads without waiting for a
// current state.
func (n *node) plantCurrent() bool { return n.w.planted(ReadAtOnce) }

// plantOlder returns the index of the state that a node shows.
func (n *node) plantOlder(index uint64) uint64 {
	if n.w.planted(ShowOlder) && index > 0 && n.w.chance(0.001) {
		return index - 1
	}
	return index
}

// plantDenied tells a caller that an attempt with an unknown outcome was not
// executed.
func (w *world) plantDenied(err error) error {
	if w.planted(DenyExecuted) && err == errUnknown {
		return errNotExecuted
	}
	return err
}
