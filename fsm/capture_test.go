package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const roads = "db:roads"

// captureLab is a cluster that serves a capture of the table roads in production. A High-risk capture needs two approvers.
type captureLab struct{ *lab }

func newCaptureLab(t testing.TB) captureLab {
	t.Helper()
	policy := plainPolicy()
	policy.MinimumApprovers = 2
	return newCaptureLabWith(t, policy)
}

func newCaptureLabWith(t testing.TB, policy *pb.PolicyValue) captureLab {
	t.Helper()
	l := captureLab{newLab(t, environment("production", policy))}
	l.raise(format.Captures)
	owner := l.commit("production", "c1")
	first := l.ok(l.readTable(owner, "first rows", &pb.CaptureComparison{Covered: true})).CaptureID()
	l.activateCapture(owner, first)
	return l
}

// activateCapture takes the deployment with the id `owner` through all its phases. The deployed version has one
// captured table, and serves the capture `id` for that table.
func (l captureLab) activateCapture(owner, id string, predecessors ...string) {
	l.t.Helper()
	l.ok(l.begin("production", owner))
	l.ok(l.stage("production", "a", "b", "c"))
	table := l.state.Capture(id).Table
	use := &pb.CaptureUse{
		Environment: "production", Table: table, CaptureId: id, Serving: []string{id},
		Sequence: l.fenceOf(table).GetSequence(), Predecessors: predecessors,
	}
	l.ok(l.lead(&pb.Activate{
		Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"),
		Voters: threeVoters(), Captures: []*pb.CaptureUse{use},
	}))
	l.ok(l.finish("production", "a", "b", "c"))
}

func (l captureLab) table() *fsm.CapturedTable { return l.state.CapturedTable("production", roads) }

func (l captureLab) tableFence() *pb.CaptureFence { return l.fenceOf(roads) }

func (l captureLab) fenceOf(name string) *pb.CaptureFence {
	fence := &pb.CaptureFence{Environment: "production", Table: name, Activation: l.env("production").LastActivation}
	if table := l.state.CapturedTable("production", name); table != nil {
		fence.Sequence = table.Sequence
	}
	return fence
}

// readTable proposes a capture whose file is a text, for a deployment, or for the active version if owner is empty.
func (l captureLab) readTable(owner, rows string, comparison *pb.CaptureComparison) fsm.Result {
	l.t.Helper()
	return l.propose(roads, rows, &pb.CreateCapture{DeploymentId: owner, Comparison: comparison})
}

// propose stores `rows` as a data file on two nodes, and proposes the command m, which creates a capture of `table`. It
// first fills in m's file hash, size, voters and Fence. The Fence lets the state machine refuse a stale command.
func (l captureLab) propose(table, rows string, m *pb.CreateCapture) fsm.Result {
	l.t.Helper()
	m.Sha256 = hashOf([]byte(rows))
	m.Size = int64(len(rows))
	m.Voters = threeVoters()
	l.ok(l.reserve(fsm.CaptureReservation("production", table), m.GetSha256(), rows))
	l.holdsFiles("a", rows)
	l.holdsFiles("b", rows)
	m.Fence = l.fenceOf(table)
	return l.lead(m)
}

func (l captureLab) publishCapture(id string) fsm.Result {
	l.t.Helper()
	for _, node := range threeVoters() {
		l.ok(l.lead(&pb.RecordCaptureImports{NodeId: node, Incarnation: node + "1", CaptureIds: []string{id}}))
	}
	return l.lead(&pb.PublishCapture{Fence: l.tableFence(), Voters: threeVoters()})
}

func suspicious(signs ...string) *pb.CaptureComparison {
	return &pb.CaptureComparison{Risk: uint32(fsm.High), Signs: signs}
}

func TestI27CaptureNeedsDistinctApprovers(t *testing.T) {
	l := newCaptureLab(t)
	id := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()
	for _, who := range []string{"ann", "Ann"} {
		l.ok(l.submit(who, &pb.ApproveCaptureCommand{CaptureId: id}))
		l.refused(l.publishCapture(id), fsm.ClassPrecondition, "not_approved")
	}
	l.ok(l.submit("bob", &pb.ApproveCaptureCommand{CaptureId: id}))
	l.ok(l.publishCapture(id))
	if got := l.state.CapturedTable("production", roads).Published(); got != id {
		t.Errorf("readers get %s, want %s", got, id)
	}
}

func TestI27ApprovalOfAnOutdatedComparisonIsRefused(t *testing.T) {
	l := newCaptureLab(t)
	id := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()
	seen := l.state.Capture(id).Revision
	l.ok(l.lead(&pb.RecompareCapture{Fence: l.tableFence(), Comparison: suspicious("count-dropped")}))
	l.refused(l.submit("ann", &pb.ApproveCaptureCommand{CaptureId: id, ExpectedRevision: seen}), fsm.ClassPrecondition, "changed")
	l.ok(l.submit("ann", &pb.ApproveCaptureCommand{CaptureId: id, ExpectedRevision: seen + 1}))
}

func TestI27NewReasonClearsTheApprovalsOfACapture(t *testing.T) {
	for name, test := range map[string]struct {
		again         *pb.CaptureComparison
		wantApprovals int
	}{
		"the same signs":  {suspicious("count-dropped", "outliers"), 2},
		"fewer signs":     {suspicious("outliers"), 2},
		"another sign":    {suspicious("count-dropped", "duplicates"), 0},
		"a higher risk":   {&pb.CaptureComparison{Risk: uint32(fsm.Critical), Signs: []string{"outliers"}}, 0},
		"approval always": {&pb.CaptureComparison{Risk: uint32(fsm.High), ApproveAlways: true}, 0},
	} {
		l := newCaptureLab(t)
		id := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped", "outliers"))).CaptureID()
		l.ok(l.submit("ann", &pb.ApproveCaptureCommand{CaptureId: id}))
		l.ok(l.submit("bob", &pb.ApproveCaptureCommand{CaptureId: id}))
		l.ok(l.lead(&pb.RecompareCapture{Fence: l.tableFence(), Comparison: test.again}))
		got := l.state.Capture(id)
		if len(got.Approvals) != test.wantApprovals || (got.State == fsm.CapturePending) != (test.wantApprovals == 2) {
			t.Errorf("%s: the capture is %s with %d approvals, want %d", name, got.State, len(got.Approvals), test.wantApprovals)
		}
	}
}

func TestRejectedRowsAreProposedAgainOnlyOnRequest(t *testing.T) {
	l := newCaptureLab(t)
	const rows = "half of the rows"
	id := l.ok(l.readTable("", rows, suspicious("count-dropped"))).CaptureID()
	l.ok(l.submit("ann", &pb.RejectCaptureCommand{CaptureId: id, Reason: "incomplete"}))
	l.refused(l.readTable("", rows, suspicious("count-dropped")), fsm.ClassPrecondition, "capture_waits")

	request := l.ok(l.submit("loader", &pb.RequestCapture{Environment: "production"})).Value
	l.ok(l.lead(&pb.CreateCapture{
		Fence: l.tableFence(), Request: request, Sha256: hashOf([]byte(rows)), Size: int64(len(rows)),
		Voters: threeVoters(), Comparison: suspicious("count-dropped"),
	}))
}

// load publishes harmless rows, and returns the id of their capture.
func (l captureLab) load(rows string) string {
	l.t.Helper()
	id := l.ok(l.readTable("", rows, &pb.CaptureComparison{Risk: uint32(fsm.Low)})).CaptureID()
	return l.ok(l.publishCapture(id)).CaptureID()
}

func (l captureLab) removeRows(rows string) fsm.Result {
	l.t.Helper()
	return l.submit("admin", &pb.RemoveData{Sha256: hashOf([]byte(rows)), Reason: "personal data"})
}

func (l captureLab) rollBackRows(to string) fsm.Result {
	l.t.Helper()
	return l.submit("ann", &pb.RollbackCaptureCommand{Environment: "production", Table: roads, ToId: to, Reason: "wrong"})
}

func TestReplayRemovingACaptureRemovesTheEarlierOnes(t *testing.T) {
	l := newCaptureLab(t)
	first := l.state.CapturedTable("production", roads).Published()
	removed := l.load("rows with a name")
	l.refused(l.removeRows("rows with a name"), fsm.ClassPrecondition, "data_in_use")
	later := l.load("corrected rows")
	l.load("newest rows")
	l.ok(l.removeRows("rows with a name"))
	for _, id := range []string{first, removed} {
		l.refused(l.rollBackRows(id), fsm.ClassPrecondition, "no_content")
	}
	l.ok(l.rollBackRows(later))
}

func TestCaptureRollbackGoesOnlyToOtherPublishedRows(t *testing.T) {
	l := newCaptureLab(t)
	l.refused(l.rollBackRows(""), fsm.ClassPrecondition, "no_target")
	served := l.load("second rows")
	waiting := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()
	l.refused(l.rollBackRows("production-0"), fsm.ClassNotFound, "unknown_capture")
	l.refused(l.rollBackRows(served), fsm.ClassPrecondition, "active")
	l.refused(l.rollBackRows(waiting), fsm.ClassPrecondition, "never_published")

	rollback := l.ok(l.rollBackRows("")).CaptureID()
	l.ok(l.publishCapture(rollback))
	if got := l.state.Capture(rollback).SHA256; got != hashOf([]byte("first rows")) {
		t.Errorf("the rollback serves the file %.8s", got)
	}
}

func TestNewClusterAdoptsTheCapturesOfABackup(t *testing.T) {
	old := newCaptureLab(t)
	old.ok(old.submit("loader", &pb.RequestCapture{Environment: "production"}))
	served := old.load("second rows")
	waiting := old.ok(old.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()

	l := newLab(t)
	digest := l.bringBackup(old.save(), 10_000)
	use := &pb.CaptureUse{Environment: "production", Table: roads, CaptureId: served, Serving: []string{served}}
	l.ok(l.submit("ann", &pb.RestoreBackup{UploadId: "u", Digest: digest, Force: true, Reason: "a fire", Captures: []*pb.CaptureUse{use}}))
	if got := l.state.CapturedTable("production", roads).Published(); got != served {
		t.Errorf("readers get %q, want %s", got, served)
	}
	if got := l.state.Capture(waiting).State; got != fsm.CaptureSuperseded {
		t.Errorf("the waiting capture is %s", got)
	}
}

func TestReplayI34CaptureRollbackWaitsOnlyBrieflyForAMinority(t *testing.T) {
	for _, test := range []struct {
		format    uint32
		imports   int
		waitMs    int64
		published bool
	}{
		{format.SkipSickVoters, 2, 2000, true},
		{format.SkipSickVoters, 2, 0, false},
		{format.SkipSickVoters, 1, 2000, false},
		{format.SkipSickVoters - 1, 2, 2000, false},
	} {
		l := newCaptureLab(t)
		l.load("second rows")
		l.raise(test.format)
		id := l.ok(l.rollBackRows("")).CaptureID()
		for _, node := range threeVoters()[:test.imports] {
			l.ok(l.lead(&pb.RecordCaptureImports{NodeId: node, Incarnation: node + "1", CaptureIds: []string{id}}))
		}
		l.advance(test.waitMs)
		result := l.lead(&pb.PublishCapture{Fence: l.tableFence(), Voters: threeVoters()})
		if (result.Err() == nil) != test.published {
			t.Errorf("%+v: %v", test, result.Err())
		}
	}
}
