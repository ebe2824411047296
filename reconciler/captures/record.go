package captures

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxAttempts limits how often the result of one read is proposed, if the table's record changes meanwhile.
const maxAttempts = 10

// record puts the result of a read into the log, unless it changes nothing.
func (t *tenure) record(ctx context.Context, r *tableRead, rows rowSet) (err error) {
	defer t.endReservation(ctx, r.target, rows)
	for range maxAttempts {
		state := t.config.Store.State()
		on := t.refreshed(state, r.target)
		if on == nil {
			return nil
		}
		err = t.recordOnce(ctx, state, on, r, rows)
		if refusal := fsm.AsRefusal(err); refusal == nil || (refusal.Class != fsm.ClassAborted && refusal.Reason != fsm.CodeCaptureWaits) {
			return err
		}
	}
	return err
}

func (t *tenure) recordOnce(ctx context.Context, state *fsm.State, on *target, r *tableRead, rows rowSet) error {
	record := on.record(state)
	m := &pb.CreateCapture{
		Fence: on.fence(state), Request: r.request, Ordinal: r.ordinal, DeploymentId: on.owner, Sha256: rows.file.SHA256, Size: rows.file.Size,
		Rows: rows.count, TakenMs: rows.taken.UnixMilli(), Voters: t.config.Voters(), Content: rows.content,
	}
	m.Identity, m.Relation = on.Identify(rows.source)
	if known := t.knownCapture(state, on, m, rows); known != nil {
		return t.recordKnown(ctx, state, on, m, rows, known)
	}
	m.Scope = on.Scope(rows.Read, on.baselines(state, on.lastPublished(state))...)
	path := rows.references(on)[0].Path
	if err := state.RefusesRows(rows.content, path); err != nil {
		return err
	}
	if err := state.RefusesData(rows.Version1SHA256, path); err != nil {
		return err
	}
	if len(rows.misfits) == 0 && record.Waiting == "" && record.Failed == "" { // the nodes fetch it while it is compared
		if err := t.reserve(ctx, on, rows); err != nil {
			return err
		}
	}
	var err error
	m.Comparison, err = t.compare(ctx, state, on, rows)
	if err != nil {
		return err
	}
	if obstacle := state.CaptureObstacle(m, t.config.ClusterTime().UnixMilli()); obstacle != nil {
		return t.recordKnown(ctx, state, on, m, rows, obstacle)
	}
	failed := len(m.GetComparison().GetProblems()) > 0
	needsPerson := failed || state.CaptureNeedsApproval(on.environment, on.Name, m.GetComparison())
	if needsPerson && record.Published() != "" && r.needsRest(rows, t.config.Now()) {
		return errUnrested
	}
	if !failed {
		if err := t.replicate(ctx, on, rows); err != nil {
			return err
		}
	}
	m.Voters = t.config.Voters()
	if err := t.propose(ctx, &pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: m}}); err != nil {
		return err
	}
	t.logOutcome(ctx, on, m.GetComparison())
	return nil
}

// recordFailure answers a request with an error, and raises the finding if the read before failed too. It records no capture
// (I17). A deployment has no time for a second try: its finding is raised at once, to say why it waits.
func (t *tenure) recordFailure(ctx context.Context, r *tableRead, cause error) {
	on := r.target
	t.config.Logger.WarnContext(ctx, "a table cannot be captured", "environment", on.environment, "table", on.Name, "error", cause)
	state := t.config.Store.State()
	if t.refreshed(state, on) == nil {
		return
	}
	m := &pb.RecordRead{Fence: on.fence(state), Request: r.request, Error: truncate(cause.Error()), Repeated: r.failures > 0 || on.owner != ""}
	if r.request == 0 && (!m.GetRepeated() || on.record(state).Failure == m.GetError()) {
		return
	}
	if err := t.propose(ctx, &pb.Payload{Command: &pb.Payload_RecordRead{RecordRead: m}}); err != nil {
		t.config.Logger.DebugContext(ctx, "a failed read was not recorded", "table", on.Name, "error", err) // the next one is
	}
}

// recordLock says that a table is locked, once two reads in a row have met a lock. Most locks are shorter.
func (t *tenure) recordLock(ctx context.Context, r *tableRead) {
	state := t.config.Store.State()
	if !r.wasLocked || r.target.record(state).LockedSince != 0 || t.refreshed(state, r.target) == nil {
		return
	}
	m := &pb.RecordRead{Fence: r.target.fence(state), Locked: true}
	if err := t.propose(ctx, &pb.Payload{Command: &pb.Payload_RecordRead{RecordRead: m}}); err != nil {
		t.config.Logger.DebugContext(ctx, "a lock was not recorded", "table", r.target.Name, "error", err) // the next read does that
	}
}

func (t *tenure) logOutcome(ctx context.Context, on *target, comparison *pb.CaptureComparison) {
	state := t.config.Store.State()
	log := t.config.Logger.With("environment", on.environment, "table", on.Name)
	waiting := state.Capture(on.record(state).Waiting)
	switch {
	case len(comparison.GetProblems()) > 0:
		log.ErrorContext(ctx, "capture failed", "problem", comparison.GetProblems()[0])
	case waiting != nil && waiting.State == fsm.CaptureAwaitingApproval:
		log.WarnContext(ctx, "capture awaits approval", "capture", waiting.ID, "changes", comparison.GetSummary())
	}
}

func (rows rowSet) references(on *target) []versioncodec.Reference {
	return []versioncodec.Reference{{SHA256: rows.file.SHA256, Size: rows.file.Size, Path: "capture of " + on.Name}}
}

// reserve makes room for a file, after which the nodes fetch it.
func (t *tenure) reserve(ctx context.Context, on *target, rows rowSet) error {
	name := fsm.CaptureReservation(on.environment, on.Name)
	if r := t.config.Store.State().Reservation(name); r != nil && r.Digest == rows.file.SHA256 {
		return nil
	}
	err := t.propose(ctx, fsm.ReserveData(name, rows.file.SHA256, "capture", rows.references(on))[0])
	if refusal := fsm.AsRefusal(err); refusal != nil && refusal.Reason == fsm.CodeDataTooLarge { // its advice is for files in Git
		return fmt.Errorf("its capture has %d bytes, and does not fit into GitOps.Limits.MaxDataBytes beside the other data: "+
			"raise this setting, capture a view with fewer rows or columns, or serve the table live from a second data source",
			rows.file.Size)
	}
	return err
}

// replicate returns when a majority of the voters has a file (I20).
func (t *tenure) replicate(ctx context.Context, on *target, rows rowSet) error {
	if err := t.reserve(ctx, on, rows); err != nil {
		return err
	}
	errSlow := errors.New("its capture did not reach a majority of the voters within an hour")
	ctx, cancel := context.WithTimeoutCause(ctx, fsm.MaxDataWorkMs*time.Millisecond, errSlow)
	defer cancel()
	for {
		changed := t.config.Store.Changed()
		state := t.config.Store.State()
		if state.DataReplicated(rows.file.SHA256, t.config.Voters()) {
			return nil
		}
		if refusal := state.NoRoomFor(rows.references(on), t.config.Voters()); refusal != nil {
			return refusal
		}
		if state.Reservation(fsm.CaptureReservation(on.environment, on.Name)) == nil {
			return fmt.Errorf("the reservation for its capture has ended: %w", context.Canceled)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		}
	}
}

// endReservation releases the room of a file that has not become a capture. If that fails, the end of the term does it.
func (t *tenure) endReservation(ctx context.Context, on *target, rows rowSet) {
	name := fsm.CaptureReservation(on.environment, on.Name)
	if t.config.Store.State().Reservation(name) == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), retryPause)
	defer cancel()
	_ = t.propose(ctx, fsm.ReserveData(name, rows.file.SHA256, "", nil)[0])
}
