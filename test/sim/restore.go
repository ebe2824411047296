package sim

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// backup is a snapshot that an operator keeps, and what the book knew at that
// time.
type backup struct {
	data   []byte
	digest string
	state  *fsm.State
	book   memory
}

// memory is the part of the book that goes back to its earlier content when a
// backup is restored.
type memory struct {
	executions map[string]execution
	records    map[string]string
	votes      map[string][]vote
	overrides  map[string]bool
	completed  map[string]bool
	begun      map[uint64]bool
	// awaiting holds since when, on the simulation's clock, deployments await approval.
	awaiting map[string]int64
	// rollbackExpires holds, by environment, when the last rollback that needed approval may expire, on the same clock.
	rollbackExpires map[string]int64
	// trials are the tests in each environment.
	trials map[string]trials
	layers layerLog
	// policies are by environment.
	policies map[string]policyModel
	// gateDecided holds when the gate of a deployment was first open, or could no longer open.
	gateDecided map[string]int64
}

func (m memory) clone() memory {
	return memory{
		executions: maps.Clone(m.executions), records: maps.Clone(m.records), votes: maps.Clone(m.votes),
		overrides: maps.Clone(m.overrides), completed: maps.Clone(m.completed), begun: maps.Clone(m.begun), awaiting: maps.Clone(m.awaiting),
		trials: maps.Clone(m.trials), layers: m.layers, policies: maps.Clone(m.policies), gateDecided: maps.Clone(m.gateDecided),
		rollbackExpires: maps.Clone(m.rollbackExpires),
	}
}

// restore restores a backup, or makes one. It returns true only if it restores
// one.
func (c *caller) restore() bool {
	w := c.w
	if w.mutates() && !w.planted(TrustBackup) {
		return false
	}
	if len(w.backups) == 0 || w.random.IntN(2) == 0 {
		w.backUp()
		return false
	}
	b := pick(w, w.backups)
	if w.aboutPolicies() { // earlier backups rarely have a rollback behind them
		b = w.backups[len(w.backups)-1]
	}
	if w.harm(0.3, "restores without Git") || w.planted(TrustBackup) {
		w.failGit()
	}
	id := w.id("backup")
	upload := &pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: &pb.StoreBackup{UploadId: id, Digest: b.digest, Total: 1, Data: b.data}}}
	restore := &pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: &pb.RestoreBackup{
		UploadId: id, Digest: b.digest, Reason: "it was better then",
	}}}
	c.ask(upload, func() {
		c.ask(restore, func() { w.after(w.between(200, 2500), c.act) })
	})
	return true
}

// backUp makes a backup from a node that has applied the whole log.
func (w *world) backUp() {
	n := pick(w, w.nodes)
	if !n.up || n.applied == 0 || n.applied+1 != uint64(len(w.book.states)) || n.state.Settings() == nil {
		return
	}
	data := w.snapshot(n.state)
	sum := sha256.Sum256(data)
	w.count("backups")
	w.say("an operator backs %d up", n.applied)
	w.backups = append(w.backups, &backup{data: data, digest: hex.EncodeToString(sum[:]), state: n.state, book: w.book.memory.clone()})
}

// restored checks the state after a restore, and takes the book back to the
// time of the backup, because the promises hold within each epoch.
func (t *transition) restored() {
	b := t.b
	digest := t.payload.GetRestoreBackup().GetDigest()
	b.w.disturbed = b.w.disturbed || b.w.withData() // nodes reject a version whose files the backup does not bring
	var saved *backup
	for _, kept := range b.w.backups {
		if kept.digest == digest {
			saved = kept
		}
	}
	epoch := t.next.Meta().Epoch
	if epoch <= t.prev.Meta().Epoch || epoch <= saved.state.Meta().Epoch {
		t.broken("I4", "a restore goes from epoch %d to %d", t.prev.Meta().Epoch, epoch)
	}
	for _, name := range environmentNames {
		t.broughtBack(name, saved)
	}
	if check := fsm.VerifyAudit(t.next); !check.Intact {
		t.broken("I16", "after a restore the audit chain is broken at %d", check.BrokenAt)
	}
	cut := false
	for r := range t.next.AuditBack(t.next.Meta().AuditSequence) {
		if r.Index != t.index {
			break
		}
		cut = cut || r.Action == "cluster.restore"
	}
	if !cut {
		t.broken("I16", "the audit does not show the cut of a restore")
	}
	b.memory = saved.book.clone()
	b.layers.passed = nil
	b.restored = true
	for _, name := range environmentNames {
		t.completedByRestore(name, saved)
	}
	b.executions[t.header.RequestID] = execution{index: t.index, result: t.result}
	for _, r := range b.requests {
		r.forgotten = r.forgotten || r.id != t.header.RequestID
	}
	clear(b.polls)
	t.forgetRemoved()
	t.policiesMatch()
}

// completedByRestore marks the active deployment as completed. If the backup was
// taken during its verification, its trial starts at the time of the restore.
func (t *transition) completedByRestore(name string, saved *backup) {
	env := t.next.Environment(name)
	if env == nil || env.Active == nil {
		return
	}
	d := t.next.Deployment(env.Active.DeploymentID)
	if d == nil || d.State != fsm.Completed {
		return
	}
	t.b.completed[d.ID] = true
	if op := saved.state.Environment(name).Operation; op != nil && op.Phase == fsm.Verifying {
		trials := t.b.trials[name].clone()
		trials.complete(d.Digest, op.Kind == fsm.Rollback, t.b.w.now)
		t.b.trials[name] = trials
	}
}

// broughtBack checks that an environment serves what the backup served, under
// an activation index that was never given out before.
func (t *transition) broughtBack(name string, saved *backup) {
	was := t.prev.Environment(name)
	is := t.next.Environment(name)
	then := saved.state.Environment(name)
	switch {
	case is == nil:
		return
	case was != nil && was.Removed && is.Active != nil:
		t.broken("removal", "the restore brings %s back", name)
	case then == nil && is.Active == nil: // the settings name it, or it keeps its activation index
		return
	case then == nil:
		t.broken("I11", "%s is in no backup and was restored", name)
	case is.Operation != nil:
		t.broken("I5", "%s goes on with what the restore interrupted", name)
	case was != nil && is.LastActivation < was.LastActivation:
		t.broken("I4", "the last activation of %s went from %d back to %d", name, was.LastActivation, is.LastActivation)
	case is.Active == nil || is.Active.Epoch != t.next.Meta().Epoch:
		return
	case then.Active == nil || then.Active.Digest != is.Active.Digest:
		t.broken("I6", "the restore activates %.7s in %s, which is not what was saved", is.Active.Digest, name)
	case was != nil && is.Active.Index <= was.LastActivation:
		t.broken("I4", "the restore gives index %d out again in %s", is.Active.Index, name)
	}
	t.activated(is)
}
