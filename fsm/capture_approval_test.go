package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const renamedRoads = "gis:roads"

// newReviewLab returns a cluster in which each capture or capture rollback needs two approvers other than its requester.
func newReviewLab(t *testing.T) captureLab {
	t.Helper()
	l := newCaptureLabWith(t, reviewPolicy("first"))
	l.raise(format.Erasures)
	return l
}

func reviewPolicy(canonical string) *pb.PolicyValue {
	return &pb.PolicyValue{
		MinimumApprovers: 2, ForbidAuthorApproval: true, RollbackRequiresApproval: true, Canonical: []byte(canonical),
	}
}

func (l captureLab) changePolicy() {
	l.t.Helper()
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", reviewPolicy("second")))}))
}

// hold records a High risk capture, which has to await approval, and returns its id. `signs` lists the codes of the
// broken-export warnings that the capture raises.
func (l captureLab) hold(rows string, signs ...string) string {
	l.t.Helper()
	return l.ok(l.readTable("", rows, limited(fsm.High, signs...))).CaptureID()
}

// holdRollback publishes a capture, requests a rollback of it, and returns the id of the waiting rollback.
func (l captureLab) holdRollback() string {
	l.t.Helper()
	l.load("second rows")
	return l.ok(l.rollBackRows("")).CaptureID()
}

func (l captureLab) approveCapture(who, id string) fsm.Result {
	l.t.Helper()
	return l.submit(who, &pb.ApproveCaptureCommand{CaptureId: id})
}

func (l captureLab) overrideCapture(who, id string) fsm.Result {
	l.t.Helper()
	return l.submit(who, &pb.ApproveCaptureCommand{CaptureId: id, Override: true, Comment: "the others are away"})
}

func (l captureLab) rejectCapture(id string) fsm.Result {
	l.t.Helper()
	return l.submit("ann", &pb.RejectCaptureCommand{CaptureId: id, Reason: "wrong"})
}

func (l captureLab) recompare(comparison *pb.CaptureComparison) {
	l.t.Helper()
	l.ok(l.lead(&pb.RecompareCapture{Fence: l.tableFence(), Comparison: comparison}))
}

// announces runs `step`, and reports whether the step notified approvers of a capture. Every notification writes an
// audit record, so announces checks whether the audit log grew.
func (l captureLab) announces(step func()) bool {
	before := l.state.Meta().AuditSequence
	step()
	return l.state.Meta().AuditSequence > before
}

// readRenamed commits a version that renames the data source, and records a Low risk capture for that deployment.
func (l captureLab) readRenamed(predecessors ...string) *fsm.Capture {
	l.t.Helper()
	comparison := limited(fsm.Low)
	comparison.Predecessors = predecessors
	m := &pb.CreateCapture{DeploymentId: l.commit("production", "c2"), Comparison: comparison}
	id := l.ok(l.propose(renamedRoads, "renamed rows", m)).CaptureID()
	return l.state.Capture(id)
}

func TestReplayI27CaptureOfARenamedSourceNeedsApprovalAfterARefusal(t *testing.T) {
	for reason, refuse := range map[string]func(captureLab){
		"after_rejection": captureLab.rejectLoad,
		"after_rollback": func(l captureLab) {
			l.load("second rows")
			l.ok(l.publishCapture(l.ok(l.rollBackRows("")).CaptureID()))
		},
	} {
		l := newErasureLab(t)
		refuse(l)
		if got := l.readRenamed(roads); !slices.Equal(got.ApprovalReasons, []string{reason}) || got.Required != 2 {
			t.Errorf("%s: the capture needs %d approvals for %q", reason, got.Required, got.ApprovalReasons)
		}
	}
}

func TestReplayI27RejectionReachesThePredecessorsOfATable(t *testing.T) {
	for name, test := range map[string]struct {
		// wait creates a waiting capture of the table under its old name, and returns the capture's id.
		wait func(captureLab) string
		want fsm.CaptureState
	}{
		"a harmless capture": {func(l captureLab) string { return l.readFrom("", "more rows", l.now) }, fsm.CaptureSuperseded},
		"a held capture":     {func(l captureLab) string { return l.hold("more rows") }, fsm.CaptureAwaitingApproval},
		"a rollback":         {captureLab.holdRollback, fsm.CapturePending},
	} {
		l := newErasureLab(t)
		waiting := test.wait(l)
		rejected := l.readRenamed("db:unknown", roads).ID
		l.ok(l.rejectCapture(rejected))
		if table := l.table(); table.Rejected != rejected || table.RejectedAt != l.now {
			t.Errorf("%s: the predecessor remembers the rejection of %q at %d", name, table.Rejected, table.RejectedAt)
		}
		if got := l.state.Capture(waiting).State; got != test.want {
			t.Errorf("%s is %s, want %s", name, got, test.want)
		}
	}
}

func TestRejectionNeedsAReasonAndAWaitingCapture(t *testing.T) {
	l := newReviewLab(t)
	id := l.hold("half of the rows")
	l.refused(l.submit("ann", &pb.RejectCaptureCommand{CaptureId: id, Reason: " "}), fsm.ClassInvalid, "no_reason")
	l.refused(l.rejectCapture(l.table().Published()), fsm.ClassPrecondition, "wrong_state")
	l.ok(l.rejectCapture(id))
}

func TestRejectedRollbackHoldsNoLaterLoad(t *testing.T) {
	l := newReviewLab(t)
	id := l.holdRollback()
	l.recompare(limited(fsm.High))
	l.ok(l.rejectCapture(id))
	if got := l.stateOfLoad("a good load", limited(fsm.Low)); got != fsm.CapturePending {
		t.Errorf("a harmless capture is %s", got)
	}
}

func TestRejectionMutesOnlyTheSameSignsForADay(t *testing.T) {
	for name, test := range map[string]struct {
		rejected, next []string
		after          int64
		wantMuted      bool
	}{
		"the same signs": {[]string{"outliers"}, []string{"outliers"}, 24*hour - 1, true},
		"a day later":    {[]string{"outliers"}, []string{"outliers"}, 24 * hour, false},
		"other signs":    {[]string{"outliers"}, []string{"duplicates"}, 0, false},
		"no signs":       {nil, nil, 0, false},
	} {
		l := newReviewLab(t)
		l.ok(l.rejectCapture(l.hold("half of the rows", test.rejected...)))
		l.advance(test.after)
		announced := l.announces(func() { l.hold("other rows", test.next...) })
		mutedUntil := l.state.Capture(l.table().Waiting).MutedUntil
		if announced == test.wantMuted || (mutedUntil == start+24*hour) != test.wantMuted {
			t.Errorf("%s: announced %t, muted until %d", name, announced, mutedUntil)
		}
	}
}

func TestWaitingCaptureIsAnnouncedAgainOnlyWithNews(t *testing.T) {
	for name, test := range map[string]struct {
		before func(captureLab)
		signs  []string
		want   bool
	}{
		"the same sign": {func(l captureLab) { l.hold("rows", "outliers") }, []string{"outliers"}, false},
		"another sign":  {func(l captureLab) { l.hold("rows", "outliers") }, []string{"duplicates"}, true},
		"its mute has expired": {func(l captureLab) {
			l.ok(l.rejectCapture(l.hold("rejected rows", "outliers")))
			l.hold("rows", "outliers")
			l.advance(24 * hour)
		}, []string{"outliers"}, true},
		"a new policy voids its approvals": {func(l captureLab) {
			l.ok(l.overrideCapture("ann", l.hold("rows", "outliers")))
			l.changePolicy()
		}, []string{"outliers"}, true},
		"no rejection mutes a rollback": {func(l captureLab) {
			l.load("second rows")
			l.ok(l.rejectCapture(l.hold("rejected rows", "outliers")))
			l.ok(l.overrideCapture("bob", l.ok(l.rollBackRows("")).CaptureID()))
			l.changePolicy()
		}, []string{"outliers"}, true},
	} {
		l := newReviewLab(t)
		test.before(l)
		announced := l.announces(func() { l.recompare(limited(fsm.High, test.signs...)) })
		got := l.state.Capture(l.table().Waiting)
		if announced != test.want || got.State != fsm.CaptureAwaitingApproval || got.MutedUntil != 0 {
			t.Errorf("%s: announced %t, %s, muted until %d", name, announced, got.State, got.MutedUntil)
		}
	}
}

func TestHoldLastsFromTheFirstCaptureThatAwaitedApproval(t *testing.T) {
	for first, want := range map[fsm.Risk]int64{fsm.High: start, fsm.Low: start + 24*hour} {
		l := newReviewLab(t)
		l.ok(l.readTable("", "some rows", limited(first)))
		l.advance(24 * hour)
		id := l.hold("other rows")
		if got := l.state.Capture(id).HeldSince; got != want {
			t.Errorf("after a %s capture, the hold begins at %d, want %d", first, got, want)
		}
	}
}

func TestCaptureThatTurnsOutHarmlessNeedsNoApproval(t *testing.T) {
	l := newReviewLab(t)
	id := l.hold("more rows")
	l.recompare(limited(fsm.Low))
	l.ok(l.publishCapture(id))
}

func TestRollbackKeepsItsApprovalsWhateverItChanges(t *testing.T) {
	l := newReviewLab(t)
	id := l.holdRollback()
	l.ok(l.approveCapture("bob", id))
	l.recompare(&pb.CaptureComparison{Risk: uint32(fsm.High), Signs: []string{"outliers"}, Problems: []string{"a check fails"}})
	l.ok(l.approveCapture("cy", id))
	l.ok(l.publishCapture(id))
}

func TestFailedCaptureIsAnnouncedOncePerReason(t *testing.T) {
	l := newReviewLab(t)
	for _, step := range []struct {
		problem, sign string
		want          bool
	}{{"3 rows are invalid", "valid", true}, {"4 rows are invalid", "valid", false}, {"2 rows repeat", "unique", true}} {
		comparison := &pb.CaptureComparison{Problems: []string{step.problem}, Signs: []string{step.sign}}
		if got := l.announces(func() { l.ok(l.readTable("", step.problem, comparison)) }); got != step.want {
			t.Errorf("%s: announced %t", step.problem, got)
		}
	}
}

func TestFailedComparisonEndsOnlyItsOwnCapture(t *testing.T) {
	l := newReviewLab(t)
	failure := &pb.CaptureComparison{Problems: []string{"a check fails"}}
	id := l.readFrom("", "more rows", l.now)
	l.ok(l.readTable("", "invalid rows", failure))
	if got := l.table().Waiting; got != id {
		t.Fatalf("after another capture has failed, the table waits for %q", got)
	}
	l.recompare(failure)
	if got := l.state.Capture(id); got.State != fsm.CaptureFailed || got.Message != "a check fails" {
		t.Errorf("the capture is %s: %s", got.State, got.Message)
	}
	if table := l.table(); table.Waiting != "" || table.Failed != id {
		t.Errorf("the table waits for %q, and reports the failure of %q", table.Waiting, table.Failed)
	}
}

func TestFailedCaptureOfADeploymentIsNoFailureOfItsTable(t *testing.T) {
	l := newReviewLab(t)
	owner := l.commit("production", "c2")
	l.ok(l.readTable(owner, "invalid rows", &pb.CaptureComparison{Problems: []string{"a check fails"}}))
	l.is(owner, fsm.Failed)
	if got := l.table().Failed; got != "" {
		t.Errorf("the table reports the failure of %s", got)
	}
}

func TestI27ApproverOfACaptureIsIdentifiedAndUninvolved(t *testing.T) {
	l := newReviewLab(t)
	rollback := l.holdRollback()
	l.refused(l.approveCapture("Ann", rollback), fsm.ClassDenied, "initiator")
	l.refused(l.approveCapture(fsm.Watcher, rollback), fsm.ClassDenied, "no_identity")
	l.ok(l.rejectCapture(rollback))

	owner := l.commit("production", "c2", func(m *pb.CreateDeployment) {
		m.Contributors = []*pb.ContributorValue{{Name: "Cy", Email: "cy@example.com", Role: "author"}}
	})
	own := l.ok(l.readTable(owner, "more rows", limited(fsm.High))).CaptureID()
	l.refused(l.approveCapture("cy@example.com", own), fsm.ClassDenied, "initiator")
	l.ok(l.approveCapture("bob", own))
}

func TestRequesterApprovesACaptureIfThePolicyAllowsIt(t *testing.T) {
	l := newCaptureLabWith(t, &pb.PolicyValue{RollbackRequiresApproval: true})
	id := l.holdRollback()
	l.ok(l.approveCapture("ann", id))
	l.ok(l.publishCapture(id))
}

func TestRepeatedApprovalOfACaptureSucceedsUnlessItWasRefused(t *testing.T) {
	l := newReviewLab(t)
	rejected := l.hold("half of the rows")
	l.ok(l.approveCapture("bob", rejected))
	l.ok(l.rejectCapture(rejected))
	l.refused(l.approveCapture("bob", rejected), fsm.ClassPrecondition, "wrong_state")
	l.refused(l.approveCapture("bob", "production-0"), fsm.ClassNotFound, "unknown_capture")

	id := l.hold("other rows")
	l.ok(l.approveCapture("bob", id))
	l.ok(l.approveCapture("cy", id))
	l.ok(l.approveCapture("bob", id))
	l.refused(l.approveCapture("dee", id), fsm.ClassPrecondition, "wrong_state")
	l.ok(l.publishCapture(id))
	l.ok(l.approveCapture("bob", id))
}

func TestI27OverrideOfACaptureNeedsAReason(t *testing.T) {
	l := newReviewLab(t)
	id := l.hold("half of the rows")
	l.ok(l.approveCapture("bob", id))
	l.refused(l.submit("bob", &pb.ApproveCaptureCommand{CaptureId: id, Override: true}), fsm.ClassInvalid, "no_reason")
	l.ok(l.overrideCapture("bob", id))
	l.ok(l.publishCapture(id))
}

func TestCaptureNeedsApprovalConsultsTableAndComparison(t *testing.T) {
	l := newReviewLab(t)
	l.rejectLoad()
	for _, test := range []struct {
		table string
		risk  fsm.Risk
		want  bool
	}{{roads, fsm.Low, true}, {"db:rivers", fsm.Low, false}, {"db:rivers", fsm.High, true}} {
		if got := l.state.CaptureNeedsApproval("production", test.table, limited(test.risk)); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
