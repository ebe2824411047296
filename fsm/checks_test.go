package fsm_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// In each case of these tests, one check alone decides.

func TestBadPartsOfDataFiles(t *testing.T) {
	data := bytes.Repeat([]byte("features "), 60_000) // two whole parts and a rest
	for name, test := range map[string]struct {
		after  int // how many parts are there
		spoil  func(*pb.StoreData)
		class  fsm.Class
		reason string
	}{
		"no hash":                 {0, func(m *pb.StoreData) { m.Sha256 = "x" }, fsm.ClassInvalid, "bad_part"},
		"negative size":           {0, func(m *pb.StoreData) { m.Size = -1 }, fsm.ClassInvalid, "bad_part"},
		"negative place":          {0, func(m *pb.StoreData) { m.Offset = -1 }, fsm.ClassInvalid, "bad_part"},
		"no data":                 {0, func(m *pb.StoreData) { m.Data = nil }, fsm.ClassInvalid, "bad_part"},
		"too much data":           {0, func(m *pb.StoreData) { m.Data = make([]byte, fsm.MaxChunk+1) }, fsm.ClassInvalid, "bad_part"},
		"the first part missing":  {0, func(m *pb.StoreData) { m.Offset = fsm.DataPart }, fsm.ClassAborted, "part_out_of_order"},
		"the second part missing": {1, func(m *pb.StoreData) { m.Offset = 2 * fsm.DataPart }, fsm.ClassAborted, "part_out_of_order"},
		"another size":            {1, func(m *pb.StoreData) { m.Size++ }, fsm.ClassAborted, "part_out_of_order"},
		"a short part":            {1, func(m *pb.StoreData) { m.Data = bundle.Compress(data[fsm.DataPart : 2*fsm.DataPart-1]) }, fsm.ClassInvalid, "part_unreadable"},
		"a long part":             {1, func(m *pb.StoreData) { m.Data = bundle.Compress(data[fsm.DataPart-1 : 2*fsm.DataPart]) }, fsm.ClassInvalid, "part_unreadable"},
		"more than the rest":      {2, func(m *pb.StoreData) { m.Data = bundle.Compress(data[2*fsm.DataPart-1:]) }, fsm.ClassInvalid, "part_unreadable"},
	} {
		t.Run(name, func(t *testing.T) {
			l, all := dataLab(t, 0), parts(data)
			for _, part := range all[:test.after] {
				l.ok(l.lead(part))
			}
			test.spoil(all[test.after])
			l.refused(l.lead(all[test.after]), test.class, test.reason)
		})
	}
}

// A bundle can only refer to data files that are there, and counts as one user of each.
func TestReferencesToDataFiles(t *testing.T) {
	l := dataLab(t, 0)
	data, half := []byte("features"), bytes.Repeat([]byte("x"), fsm.DataPart+1)
	l.storeData(data)
	l.ok(l.lead(parts(half)[0]))
	file := func(path string, data []byte, size int) bundle.File {
		return bundle.Reference{Path: "environments/production/data/" + path, SHA256: hashOf(data), Size: int64(size)}.File()
	}
	for name, test := range map[string]struct {
		files  []bundle.File
		reason string
	}{
		"a file that is not there":    {[]bundle.File{file("a.geojson", []byte("other"), 5)}, "data_missing"},
		"a file that is not complete": {[]bundle.File{file("a.geojson", half, len(half))}, "data_missing"},
		"another size":                {[]bundle.File{file("a.geojson", data, 7)}, "bundle_unreadable"},
		"one file under two names":    {[]bundle.File{file("a.geojson", data, 8), file("b.geojson", data, 8)}, ""},
	} {
		encoded, err := bundle.Encode(append(test.files, bundle.File{Path: "environments/production/metadata.json", Content: []byte(name)}))
		if err != nil {
			t.Fatal(err)
		}
		digest := bundle.Digest(encoded)
		r := l.lead(&pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: bundle.Compress(encoded)})
		reason := ""
		if r.Refusal != nil {
			reason = r.Refusal.Reason
		}
		if reason != test.reason {
			t.Errorf("%s: refused for %q, want %q", name, reason, test.reason)
		}
	}
	if refs := l.state.DataFile(hashOf(data)).Refs; refs != 1 {
		t.Errorf("one content uses the file, and %d are counted", refs)
	}
}

// What only waits uses its data, too, in every environment.
func TestDataOfWaitingDeploymentsAreInUse(t *testing.T) {
	l := dataLab(t, 0)
	l.ok(l.ask("admin", &pb.SetSettings{Reason: "one more", Settings: settings(environment("an-empty-one", plainPolicy()), environment("production", plainPolicy()))}))
	public, private := []byte("no names"), []byte("names")
	l.storeData(public)
	l.deployData("c1", public)
	l.storeData(private)
	l.ok(l.lead(l.createData("c2", private)))
	l.refused(l.ask("admin", &pb.RemoveData{Sha256: hashOf(private), Reason: "personal data"}), fsm.ClassPrecondition, "data_in_use")
}

// The state machine checks again what the leader and the API have checked.
func TestDeploymentsThatMayNotBegin(t *testing.T) {
	l := newLab(t)
	rejected := l.commit("production", "c1")
	l.ok(l.ask("ann", &pb.CancelCommand{DeploymentId: rejected, Reason: "no"}))
	waiting := l.commit("production", "c2")
	if refusal := l.state.MayBegin(l.deployment(waiting)); refusal != nil {
		t.Fatal(refusal)
	}
	for reason, spoil := range map[string]func(*fsm.Deployment){
		"not_approved": func(d *fsm.Deployment) { d.Required = 1 },
		"held":         func(d *fsm.Deployment) { d.Digest = l.deployment(rejected).Digest },
		"no_content":   func(d *fsm.Deployment) { d.Digest = digestOf("never uploaded") },
	} {
		d := *l.deployment(waiting)
		spoil(&d)
		if refusal := l.state.MayBegin(&d); refusal == nil || refusal.Reason != reason {
			t.Errorf("%s: %v", reason, refusal)
		}
	}
}

func TestStagingOfSomethingElse(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	production, staging := l.commit("production", "c1"), l.commit("staging", "s1")
	l.refused(l.begin("production", staging), fsm.ClassPrecondition, "wrong_state")
	l.refused(l.begin("production", "production-1"), fsm.ClassPrecondition, "wrong_state")
	m := &pb.BeginStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: production, Voters: []string{"a", "b", "c"}}
	for _, id := range m.GetVoters() {
		m.Participants = append(m.Participants, &pb.ParticipantValue{NodeId: id, Incarnation: id + "1"})
	}
	m.Participants[2].Incarnation = "c0" // an earlier data directory
	l.refused(l.lead(m), fsm.ClassAborted, "stale_participants")
	l.ok(l.begin("production", production))
	late := &pb.RecordStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production") - 1, Answers: l.answers([]string{"a", "b", "c"})}
	l.refused(l.lead(late), fsm.ClassAborted, "stale_operation")
	l.refused(l.finish("production", "a", "b", "c"), fsm.ClassAborted, "stale_operation") // nothing is active yet
}

// serveApproved lets production serve commits one after the other, each after an approval.
func (l *lab) serveApproved(commits ...string) {
	l.t.Helper()
	for _, commit := range commits {
		id := l.commit("production", commit)
		l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: id}))
		l.run("production", id)
		l.advance(minute)
	}
}

// Whoever approves a deployment does not approve the rollback that waits beside it.
func TestApprovalsAreForOneThing(t *testing.T) {
	p := approvers(1)
	p.RollbackRequiresApproval = true
	l := newLab(t, environment("production", p))
	l.serveApproved("c1", "c2")
	next := l.commit("production", "c3")
	l.ok(l.ask("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
	l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: next}))
	if op := l.env("production").Operation; !op.Gated || len(op.Approvals) != 0 || len(l.deployment(next).Approvals) != 1 {
		t.Errorf("the rollback is %+v, the deployment has %v", op, l.deployment(next).Approvals)
	}
}

// A commit is not lost as long as the environment at the gate may still serve it, although the branch has gone on.
func TestCommitsThatMayStillPassTheGate(t *testing.T) {
	for name, record := range map[string]func(*pair) (production string){
		"it waits": func(p *pair) string {
			production, _ := p.push("c2")
			p.head("c3", "c3")
			return production
		},
		"it waits behind another one": func(p *pair) string {
			p.ok(p.ask("admin", &pb.SetSettings{Settings: settings(gatedBy("staging"), environment("staging", approvers(1)))}))
			_, staging := p.push("c2")
			p.ok(p.approve("bea", staging))
			production, _ := p.push("c3")
			p.head("c4", "c4")
			return production
		},
		"it is under way": func(p *pair) string {
			production, staging := p.push("c2")
			p.ok(p.begin("staging", staging))
			p.head("c3", "c3")
			return production
		},
		"it is being read": func(p *pair) string { return p.commit("production", "c2") },
		"it was polled, and is not recorded yet": func(p *pair) string {
			production := p.commit("production", "c2")
			p.head("c2", "c2")
			return production
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			_, staging := p.push("c1")
			p.serve(staging)
			if got := p.passage(record(p)); got.Lost || got.Open {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestBadParameters(t *testing.T) {
	l := knowingAll(t)
	token := func(alter func(*pb.CreateTokenCommand)) *pb.CreateTokenCommand {
		m := approverToken("secret", l.now+hour)
		alter(m)
		return m
	}
	sum := strings.Repeat("0", 64)
	l.refused(l.ask("ann", token(func(m *pb.CreateTokenCommand) { m.Description = "a\nb" })), fsm.ClassInvalid, "bad_description")
	l.refused(l.ask("ann", token(func(m *pb.CreateTokenCommand) { m.Grants[0].Role = 0 })), fsm.ClassInvalid, "bad_role")
	l.refused(l.lead(&pb.EndSessionCommand{Id: strings.Repeat("x", 65), UntilMs: l.now + hour}), fsm.ClassInvalid, "bad_session")
	l.refused(l.lead(&pb.EndSessionCommand{Id: "key 1", UntilMs: l.now + hour}), fsm.ClassInvalid, "bad_session") // it would pass for a key
	l.refused(l.ask("ann", &pb.StoreBackup{UploadId: "u", Digest: sum, Data: []byte("x")}), fsm.ClassExhausted, "backup_too_large")
	l.refused(l.ask("ann", &pb.StoreBackup{Digest: sum, Total: 1, Data: []byte("x")}), fsm.ClassInvalid, "bad_chunk")
	l.refused(l.ask("ann", &pb.StoreBackup{UploadId: "u", Digest: sum, Total: 1}), fsm.ClassInvalid, "bad_chunk")
	l.refused(l.ask("ann", &pb.StoreBackup{UploadId: "u", Digest: "x", Total: 1, Data: []byte("x")}), fsm.ClassInvalid, "bad_chunk")

	l.refused(l.lead(&pb.RegisterNode{Incarnation: "d1"}), fsm.ClassInvalid, "bad_node")

	up := chunks("u9", "another seed")
	l.send(up[0])
	up[1].Total++
	l.refused(l.lead(up[1]), fsm.ClassAborted, "chunk_out_of_order")
}

// A backup is restored only if all of it is there, and is what the operator has.
func TestBackupsThatAreNotWhole(t *testing.T) {
	l := newLab(t)
	file := l.save()
	digest := l.bringBackup(file[:len(file)-1], len(file))
	l.ok(l.ask("ann", &pb.StoreBackup{UploadId: "u", Digest: digest, Total: 2, Data: file[:100]}))
	l.refused(l.restore(digest, false), fsm.ClassAborted, "backup_incomplete")
	other := hashOf([]byte("another file"))
	l.ok(l.ask("ann", &pb.StoreBackup{UploadId: "u", Digest: other, Total: 1, Data: file}))
	l.refused(l.restore(other, false), fsm.ClassInvalid, "backup_digest")
	l.refused(l.restore(l.bringBackup(recordsOf(t, fsm.New()), fsm.MaxChunk), true), fsm.ClassInvalid, "backup_empty")
}

// What is served already is not deployed once more by trying an earlier commit with the same content again.
func TestRetryOfWhatIsServed(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	old := l.deploy("production", "c2")
	l.ok(l.ask("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
	l.run("production", old)
	l.ok(l.ask("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	again := l.creation("production", "c3", "c2")
	l.run("production", l.ok(l.lead(again)).DeploymentID)
	l.refused(l.ask("ann", &pb.RetryCommand{DeploymentId: old}), fsm.ClassExists, "active")
}

func TestEventsThatATargetWants(t *testing.T) {
	commit := func(kind fsm.EventKind) fsm.Event {
		return fsm.Event{Kind: kind, Environment: "production", Commit: "c1"}
	}
	status := fsm.Notification{Type: fsm.NotificationCommitStatus}
	some := status
	some.Events = []string{fsm.EventCompleted.String()}
	for name, test := range map[string]struct {
		to    fsm.Notification
		event fsm.Event
		want  bool
	}{
		"the status of a commit":       {status, commit(fsm.EventFailed), true},
		"no commit":                    {status, fsm.Event{Kind: fsm.EventFailed, Environment: "production"}, false},
		"a status that nobody wants":   {some, commit(fsm.EventFailed), false},
		"a status that somebody wants": {some, commit(fsm.EventCompleted), true},
		"a message to be edited":       {fsm.Notification{Type: fsm.NotificationSlack, Token: "${T}"}, commit(fsm.EventSuperseded), true},
		"a message that stays":         {fsm.Notification{Type: fsm.NotificationSlack}, commit(fsm.EventSuperseded), false},
		"another environment":          {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging"}}, commit(fsm.EventFailed), false},
		"one of its environments":      {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging", "production"}}, commit(fsm.EventFailed), true},
		"every environment":            {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging"}}, fsm.Event{Kind: fsm.EventPaused}, true},
	} {
		if test.to.Wants(&test.event) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
	l := knowingAll(t)
	many := settings(environment("production", plainPolicy()))
	for i := range 100 {
		many.Notifications = append(many.Notifications, &pb.NotificationValue{Name: strings.Repeat("n", 1+i%60) + strings.Repeat("m", i/60), Type: "webhook", Url: "${U}"})
	}
	l.refused(l.ask("ann", &pb.SetSettings{Settings: many}), fsm.ClassInvalid, "bad_notification")
}

// The sources that were opened for a preview count for the wait in which somebody opened them.
func TestOpenedSourcesOfNothing(t *testing.T) {
	if got := newLab(t).state.OpenedSources("production-1"); !slices.Equal(got, nil) {
		t.Errorf("an unknown deployment has the open sources %q", got)
	}
}

func TestWhenDataFilesAreComplete(t *testing.T) {
	for f, want := range map[*fsm.DataFile]bool{
		{Size: 3, Received: 3}: true, {}: true, {Size: 3, Received: 2}: false,
		{Size: 3, Received: 3, Hash: []byte("unfinished")}: false, {Size: 3, Received: 3, RemovedAtMs: 1}: false,
	} {
		if f.Complete() != want {
			t.Errorf("%+v is complete: %t", f, !want)
		}
	}
}

// Each node answers for itself. The deployment goes on only after the last answer.
func TestAnswersOfOneNode(t *testing.T) {
	l := newLab(t)
	for _, id := range []string{"a", "b", "c"} { // as if their directories had been copied
		l.ok(l.lead(&pb.RegisterNode{NodeId: id, Incarnation: "same", Voter: true}))
	}
	l.ok(l.begin("production", l.commit("production", "c1")))
	for _, id := range []string{"a", "b"} {
		if l.ok(l.stage("production", id)); l.env("production").Operation.Phase != fsm.Staging {
			t.Fatalf("it goes on after the answer of %s", id)
		}
	}
	if l.ok(l.stage("production", "c")); l.env("production").Operation.Phase != fsm.Activating {
		t.Error("it does not go on")
	}
}

// A commit whose content waits already is not recorded once more, wherever that stands among those that wait.
func TestContentThatWaitsAlready(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	first := l.commit("production", "c1")
	l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: first}))
	l.advance(second)
	l.commit("production", "c2")
	if waiting := l.env("production").Waiting; len(waiting) != 2 {
		t.Fatalf("%q wait", waiting)
	}
	l.refused(l.lead(l.creation("production", "c3", "c2")), fsm.ClassExists, "in_flight")
	other := l.creation("production", "c4", "c4")
	l.upload("c4")
	other.IdStem = "development"[:10] + other.GetIdStem()[10:]
	l.refused(l.lead(other), fsm.ClassInvalid, "bad_id")
}

// The policy that a commit brings counts only as long as nothing is active: later, the one in force decides.
func TestOwnPolicyOfALaterCommit(t *testing.T) {
	l := newLab(t)
	l.raise(fsm.ThirdFormat)
	strict := func(m *pb.CreateDeployment) { m.NextPolicy = approvers(1) }
	first := l.commit("production", "c1", strict)
	l.is(first, fsm.AwaitingApproval)
	l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: first}))
	l.run("production", first)
	l.advance(minute)
	if d := l.deployment(l.commit("production", "c2", func(m *pb.CreateDeployment) { m.NextPolicy = approvers(2) })); d.Required > 1 || len(d.Policies()) != 1 {
		t.Errorf("it needs %d approvals", d.Required)
	}
}

// Approvals outlive the first activation, and a change of the policy does not forget who approved before an override.
func TestApprovalsThatStay(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	l.raise(fsm.ThirdFormat)
	first := l.commit("production", "c1")
	l.ok(l.approve("bea", first))
	l.ok(l.begin("production", first))
	second := l.commit("production", "c2")
	l.ok(l.approve("cyd", second))
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.activate("production"))
	l.is(second, fsm.Pending)

	l = newLab(t, environment("production", approvers(2)))
	overridden := l.commit("production", "c1")
	l.ok(l.approve("bea", overridden))
	l.ok(l.ask("admin", &pb.ApproveCommand{DeploymentId: overridden, Override: true, Reason: "outage"}))
	l.ok(l.ask("admin", &pb.SetSettings{Settings: settings(environment("production", approvers(3)))}))
	if d := l.is(overridden, fsm.Pending); len(d.Approvals) != 1 {
		t.Errorf("the approvals are %+v", d.Approvals)
	}
}

// An approval from before a rollback does not count after it, if the policy asks for approvals after rollbacks. An override
// does: whoever gave it decided about everything.
func TestApprovalsFromBeforeARollback(t *testing.T) {
	p := approvers(1)
	p.ApproveAfterRollback = true
	for _, override := range []bool{false, true} {
		l := newLab(t, environment("production", p))
		l.serveApproved("c1", "c2")
		next := l.commit("production", "c3")
		l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: next, Override: override, Reason: "agreed"}))
		l.ok(l.ask("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
		l.run("production", "")
		want := fsm.AwaitingApproval
		if override {
			want = fsm.Pending
		}
		if d := l.is(next, want); !override && len(d.Approvals) > 0 {
			t.Errorf("it still has the approvals %+v", d.Approvals)
		}
	}
}

// During a rollback, the content that is rolled back is not recorded again. Others are.
func TestCommitsDuringARollback(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.ok(l.ask("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
	l.refused(l.lead(l.creation("production", "c3", "c2")), fsm.ClassExists, "in_flight")
	l.is(l.commit("production", "c4"), fsm.Pending)
}

// When the branch has the active bundle again, everything that waits ends.
func TestAllThatWaitsEndsWithTheBranch(t *testing.T) {
	l := newLab(t)
	p := approvers(1)
	l.deploy("production", "c1")
	l.ok(l.ask("admin", &pb.SetSettings{Settings: settings(environment("production", p))}))
	approved := l.commit("production", "c2")
	l.poll("production", "c2", "c2")
	l.ok(l.ask("bea", &pb.ApproveCommand{DeploymentId: approved}))
	l.advance(second)
	waiting := l.commit("production", "c3")
	l.poll("production", "c4", "c1")
	l.is(approved, fsm.Superseded)
	l.is(waiting, fsm.Superseded)
}

// The record of a completed deployment can be gone before that of its activation, if many failed after it.
func TestRollbackPastForgottenDeployments(t *testing.T) {
	l := newLab(t)
	few := settings(environment("production", plainPolicy()))
	few.HistoryLimit = 2
	l.ok(l.ask("ann", &pb.SetSettings{Settings: few}))
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	for _, commit := range []string{"c3", "c4"} {
		l.ok(l.ask("ann", &pb.CancelCommand{DeploymentId: l.commit("production", commit), Reason: "no"}))
		l.advance(second)
	}
	if l.state.Deployment(first) != nil || l.state.Activation("production", 1) == nil {
		t.Fatal("this test proves nothing")
	}
	l.refused(l.rollback("production", ""), fsm.ClassPrecondition, "no_target")
}

// What a node says about an environment counts only if something is active there, and only if it is news.
func TestReportsOfNodes(t *testing.T) {
	l := newLab(t)
	served := &pb.ServedValue{Environment: "production", Epoch: 1, ActivationIndex: 7, Healthy: true}
	l.ok(l.lead(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Serves: []*pb.ServedValue{served}})) // from before a restore
	if env := l.env("production"); env.Health != fsm.HealthUnknown {
		t.Errorf("nothing is active, and it is %s", env.Health)
	}
	l = newLab(t)
	l.bring("production", l.commit("production", "c1"))
	l.ok(l.finishLate("production", "a", "b"))
	want := l.env("production").HealthMessage
	if l.observe("a", true); want == "" || l.env("production").HealthMessage != want {
		t.Errorf("%q became %q", want, l.env("production").HealthMessage)
	}
}
