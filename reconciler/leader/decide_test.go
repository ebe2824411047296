package leader

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// The decisions of each reconciliation, from a new commit to the completed deployment. In 2000 ms a node would become
// unavailable if raft heard nothing from it.
func TestDecisionsForADeployment(t *testing.T) {
	r := newRig(t)
	r.decides("wake 2000")
	c := r.candidate("c1", "one")
	r.in.Candidates["prod"] = c
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.decides("upload prod", "wake 2000") // the poll is recorded after its findings are settled
	r.upload(c)
	r.decides("propose env/prod create c1 ", "wake 2000")
	r.carryOut()
	r.decides("propose env/prod begin a b c", "propose poll/main poll c1 1 findings ", "wake 2000")
	r.carryOut()
	delete(r.in.Polls, "main")
	r.decides("ask a to stage", "ask b to stage", "ask c to stage", "wake 2000")
	r.answer(false, true, "a", "b")
	r.decides("ask c to stage", "wake 2000")
	r.answer(false, true, "c")
	r.decides("propose env/prod staged a=true b=true c=true", "wake 2000")
	r.carryOut()
	r.decides("propose env/prod activate", "wake 2000")
	r.carryOut()
	r.decides("ask a to verify", "ask b to verify", "ask c to verify", "wake 2000")
	r.answer(true, true, "a", "b", "c")
	r.decides("propose env/prod finish a=true b=true c=true", "wake 2000")
	r.carryOut()
	if r.env().LastOutcome == nil || !r.env().LastOutcome.OK {
		t.Fatalf("it ended as %+v", r.env().LastOutcome)
	}
	// The candidate was compared with the version that was active before, and is settled now.
	r.decides("wake 2000")
}

func TestDecideAtTheDeadline(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.carryOut()
	r.answer(false, true, "a")
	r.in.Now += 60_000
	r.decides("ask b to stage", "ask c to stage", "propose env/prod staged a=true deadline", "wake 2000")
	r.in.ClockTrusted = false
	r.decides("ask b to stage", "ask c to stage", "wake 0")
}

func TestDecideCallsOnlyNodesWhoseResponseCounts(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.carryOut()
	unavailable := func(available bool) {
		r.apply(observe(&pb.ObserveNode{NodeId: "c", Incarnation: "c1", Available: available}))
	}
	unavailable(false)
	r.in.Peers["c"] = Peer{SilentMs: 5000}
	r.answer(false, true, "a", "b")
	r.decides("propose env/prod staged a=true b=true", "wake 2000")
	r.carryOut()
	unavailable(true)
	r.in.Peers["c"] = Peer{}
	r.decides("ask c to stage", "wake 2000")
	r.answer(false, true, "c")
	r.decides("propose env/prod staged c=true", "wake 2000")
	r.carryOut()
	r.decides("propose env/prod activate", "wake 2000")
}

func TestDecideWithoutAMajority(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	for _, id := range []string{"b", "c"} {
		r.apply(observe(&pb.ObserveNode{NodeId: id, Incarnation: id + "1"}))
		r.in.Peers[id] = Peer{SilentMs: 5000}
	}
	r.decides("wake 2000")
}

func TestDecideNodes(t *testing.T) {
	r := newRig(t)
	r.in.Peers["b"] = Peer{SilentMs: 1999}
	r.decides("wake 1")
	r.in.Peers["b"] = Peer{SilentMs: 2000}
	r.decides("propose node/b available=false", "wake 2000")
	r.carryOut()
	r.decides("wake 2000")
	r.in.Peers["b"] = Peer{Status: &pb.GetNodeStatusResponse{NodeId: "b", Incarnation: "b0"}}
	r.decides("wake 2000") // another data directory: it has to join first
	r.in.Peers["b"] = Peer{Status: &pb.GetNodeStatusResponse{NodeId: "b", Incarnation: "b1", Version: "1.2"}}
	r.decides("propose node/b available=true", "wake 2000")
	r.carryOut()
	r.decides("wake 2000")
}

func TestDecideFollowsTheFilesOfAMajority(t *testing.T) {
	r := newRig(t)
	next := mustMarshal(t, &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main"}, {Name: "next", Branch: "main"}}})
	says := func(node, digest string, content []byte) {
		s := &pb.GetNodeStatusResponse{NodeId: node, Incarnation: node + "1", SettingsDigest: digest, Settings: content}
		r.in.Peers[node] = Peer{Status: s}
		r.apply(observe(report(s)))
	}
	says("a", "file-2", next)
	r.decides("wake 2000")
	says("b", "file-2", nil)
	r.decides("propose settings SetSettings", "wake 2000")
	r.carryOut()
	if r.store.State().Environment("next") == nil {
		t.Fatal("the settings were not followed")
	}
	r.decides("wake 2000")
	says("b", "file-3", []byte("garbage"))
	says("c", "file-3", []byte("garbage"))
	r.decides("wake 2000")
}

func TestDecideWaits(t *testing.T) {
	window := func(days ...time.Weekday) func(*policy.Policy) {
		return func(p *policy.Policy) { p.Window.Days = days }
	}
	begins := "propose env/prod begin a b c"
	for _, test := range []struct {
		name  string
		alter func(*policy.Policy)
		pause *pb.PauseCommand
		// untrusted means that the leader's clock is far from the others'.
		untrusted bool
		later     int64
		want      []string
	}{
		{"nothing in the way", nil, nil, false, 0, []string{begins, "wake 2000"}},
		{"no window needs no clock", nil, nil, true, 0, []string{begins, "wake 2000"}},
		{"open window", window(time.Tuesday), nil, false, 0, []string{begins, "wake 2000"}},
		{"open window, untrusted clock", window(time.Tuesday), nil, true, 0, []string{"wake 2000"}},
		{"closed window", window(time.Wednesday), nil, false, 0, []string{"wake 2000"}},
		{"the window opens without a poll", window(time.Wednesday), nil, false, 2 * 3_600_000, []string{begins, "wake 2000"}},
		{"paused", nil, &pb.PauseCommand{Environment: "prod", Reason: "r"}, false, 0, []string{"wake 2000"}},
		{"the pause ends sooner", nil, &pb.PauseCommand{Environment: "prod", Reason: "r", UntilMs: start + 500}, false, 0, []string{"wake 500"}},
		{"the pause is over", nil, &pb.PauseCommand{Environment: "prod", Reason: "r", UntilMs: start + 500}, false, 500, []string{"propose pause/prod ExpirePause", "wake 2000"}},
		{"the pause is over, untrusted clock", nil, &pb.PauseCommand{Environment: "prod", Reason: "r", UntilMs: start + 500}, true, 500, []string{"wake 0"}},
		{"frozen", nil, &pb.PauseCommand{All: true, Reason: "r"}, false, 0, []string{"wake 2000"}},
		{"the freeze is over", nil, &pb.PauseCommand{All: true, Reason: "r", UntilMs: start + 500}, false, 500, []string{"propose freeze ExpirePause", "wake 2000"}},
		{"awaiting approval", func(p *policy.Policy) { p.RequiresApproval = true }, nil, false, 0, []string{"wake 2000"}},
		{"nobody approved", func(p *policy.Policy) { p.RequiresApproval = true }, nil, false, 3_600_000, []string{"propose env/prod ExpireApproval", "wake 2000"}},
		{"nobody approved, untrusted clock", func(p *policy.Policy) { p.RequiresApproval = true }, nil, true, 3_600_000, []string{"wake 0"}},
		{"nobody approved long ago, untrusted clock", func(p *policy.Policy) { p.RequiresApproval = true }, nil, true, 3_700_000, []string{"wake 1000"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newRig(t, policyOf(t, func(p *policy.Policy) {
				if test.alter != nil {
					test.alter(p)
				}
			}))
			r.create("c1", "one")
			if test.pause != nil {
				r.apply(&pb.Payload{Command: &pb.Payload_Pause{Pause: test.pause}})
			}
			r.in.Now += test.later
			r.in.ClockTrusted = !test.untrusted
			r.decides(test.want...)
		})
	}
}

func TestWindowNeverFailsOpen(t *testing.T) {
	if open, next := (windows{}).evaluate(&fsm.Policy{Canonical: []byte("garbage")}, start); open || next != 0 {
		t.Fatalf("a window that cannot be read is open: %t, %d", open, next)
	}
}

func TestDecisionsForCandidates(t *testing.T) {
	t.Run("failed checks need no upload", func(t *testing.T) {
		r := newRig(t)
		c := r.candidate("c1", "one")
		c.Encoded = nil
		c.Problems = []string{"broken"}
		c.ReasonCode = "validation_failed"
		r.in.Candidates["prod"] = c
		r.decides("propose env/prod create c1 broken", "wake 2000")
		r.carryOut()
		r.decides("wake 2000") // held: it is not tried again
	})
	t.Run("compared with something else", func(t *testing.T) {
		r := newRig(t)
		c := r.candidate("c1", "one")
		c.BasedOn = "before"
		r.in.Candidates["prod"] = c
		r.decides("reread main", "wake 2000")
	})
	t.Run("could not be read", func(t *testing.T) {
		r := newRig(t)
		r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c1", Code: "unavailable"}
		r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
		r.decides("propose poll/main poll c1 1 findings ", "wake 2000")
	})
	t.Run("I17: no such environment", func(t *testing.T) {
		r := newRig(t)
		r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c1", Absent: true}
		r.decides("wake 2000")
	})
	t.Run("a failed poll is put on record at once", func(t *testing.T) {
		r := newRig(t)
		r.in.Polls["main"] = Poll{Branch: "main", Code: "unavailable", Err: "no route"}
		r.decides("propose poll/main poll  0 findings unavailable", "wake 2000")
	})
}

// A node responds as soon as it has applied the entry that the request is about, whatever was committed since.
func TestRequestsWaitOnlyForTheirOwnEntry(t *testing.T) {
	r := newRig(t)
	r.create("c1", emptyCatalog)
	ask := func(verify bool) {
		t.Helper()
		decided := r.store.State().Index()
		for range 3 {
			r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: "main", Head: "c1"}}})
		}
		question, ok := Question{Environment: "prod", Operation: r.env().Operation.ID, Node: "b", Verify: verify}.Ask(r.store.State())
		if index := max(question.Stage.GetIndex(), question.Verify.GetIndex()); !ok || index != decided {
			t.Errorf("it waits for index %d, and was decided at %d", index, decided)
		}
	}
	r.carryOut() // it begins
	ask(false)
	r.answer(false, true, "a", "b", "c")
	r.carryOut() // what was staged is recorded
	r.carryOut() // it is activated
	ask(true)
}

// While a decision about an environment is on its way into the log, nothing else is decided about it (I10).
func TestNothingIsDecidedWhileAProposalIsInFlight(t *testing.T) {
	r := newRig(t)
	r.in.Polls = map[string]Poll{}
	r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c1", Digest: "d", Problems: []string{"wrong"}}
	r.in.State = r.store.State()
	if before := Decide(r.in); len(before.Proposals) != 1 || before.Proposals[0].Key != "env/prod" {
		t.Fatalf("%+v", before)
	}
	r.in.inProgress = map[string]bool{"env/prod": true}
	if d := Decide(r.in); len(d.Proposals)+len(d.Questions)+len(d.Uploads)+len(d.Reread) > 0 {
		t.Errorf("%+v", d)
	}
}

func TestDecideBeforeTheClusterIsInitialised(t *testing.T) {
	if d := Decide(Inputs{State: fsm.New(), ClockTrusted: true}); len(d.Proposals)+len(d.Questions)+len(d.Uploads) > 0 {
		t.Fatalf("it decides %+v", d)
	}
}

func BenchmarkDecideIdle(b *testing.B) {
	r := newRig(b)
	environments := make([]*pb.EnvironmentValue, 1000)
	for i := range environments {
		environments[i] = &pb.EnvironmentValue{Name: "env" + time.UnixMilli(int64(i)).Format("05.000"), Branch: "main", Policy: &pb.PolicyValue{}}
	}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{Environments: environments}}}})
	r.in.State = r.store.State()
	b.ReportAllocs()
	for b.Loop() {
		Decide(r.in)
	}
}

// follow makes the settings name these environments, each with its branch.
func (r *rig) follow(branches map[string]string) {
	r.t.Helper()
	next := &pb.SettingsValue{PollIntervalMs: 30_000}
	for _, name := range []string{"next", "prod"} {
		if branch := branches[name]; branch != "" {
			next.Environments = append(next.Environments, &pb.EnvironmentValue{Name: name, Branch: branch, Policy: &pb.PolicyValue{}})
		}
	}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: next, FileDigest: "file-1"}}})
}

func TestRetiredEnvironmentsAreLeftAlone(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.decides("propose env/prod begin a b c", "wake 2000")
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: "main", ErrorCode: "unavailable", Error: "no route"}}})
	r.follow(map[string]string{"next": "other"})
	r.decides("wake 2000")
	w := r.newWatcher()
	if watched := w.Watched(r.store.State()); len(watched) != 0 {
		t.Errorf("%s is retired, and its branch is read for it", watched[0].Name)
	}
	r.follow(map[string]string{"next": "main"})
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c2"}
	r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c2", Code: "unreadable"}
	r.decides("propose poll/main poll c2 0 findings ", "wake 2000")
	r.follow(map[string]string{"next": "other", "prod": "main"})
	if watched := w.Watched(r.store.State()); len(watched) != 1 || watched[0].Name != "prod" {
		t.Errorf("%d environments follow main", len(watched))
	}
}

// Each branch has its own polls, which wait only for its own environments.
func TestFindingsOfOtherBranches(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "other", "prod": "main"})
	r.in.Candidates["next"] = &Candidate{Environment: "next", Branch: "other", Commit: "c1", Digest: "d", BasedOn: "else"}
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.decides("propose poll/main poll c1 0 findings ", "reread other", "wake 2000")
	r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c0", Digest: "d", BasedOn: "else"}
	r.decides("reread other", "reread main", "wake 2000") // a sync would find no result for c1
}

// An operation ends at its deadline, even if responses are missing.
func TestOperationsEndAtTheirDeadline(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.carryOut()
	r.answer(false, true, "a", "b", "c")
	r.carryOut()
	voters := r.in.Voters
	r.in.Voters = []string{"a", "b", "c", "new1", "new2", "new3", "new4"} // nothing is known of the new ones yet
	r.decides("wake 2000")
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "c", Incarnation: "c2", Voter: true}}})
	r.decides("ask c to stage", "wake 2000") // it came back without what it had staged
	r.in.Now += 60_000
	r.decides("ask c to stage", "propose env/prod staged deadline", "wake 2000")
	r.in.Now -= 60_000
	r.in.Voters = voters
	r.carryOut()
	r.in.Now += 60_000
	r.decides("ask a to verify", "ask b to verify", "propose env/prod finish deadline", "wake 2000")
}

// A commit that was superseded before anything was active can still be deployed, if the branch comes back to it.
func TestSettledCommits(t *testing.T) {
	r := newRig(t)
	one := r.candidate("c1", "one").Digest
	two := r.candidate("c2", "two").Digest
	r.create("c1", "one")
	r.in.Now += 1000
	r.create("c2", "two")
	settled := func(commit, digest string, want bool) {
		t.Helper()
		if settledAs(r.store.State(), r.env(), commit, digest, false) != want {
			t.Errorf("%s with %.8s is settled: %t", commit, digest, !want)
		}
	}
	settled("c1", one, false)
	settled("c2", two, true)
}

func TestSettingsThatAreNotFollowed(t *testing.T) {
	whole := mustMarshal(t, &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "next", Branch: "main"}}})
	for name, file := range map[string]struct {
		digest  string
		version []byte
	}{
		"a file that is cut off":      {"file-2", append(whole, 0xff)},
		"a file without environments": {"file-2", mustMarshal(t, &pb.SettingsValue{HistoryLimit: 5})},
		"a file without a digest":     {"", whole},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			for _, id := range []string{"a", "b"} {
				s := &pb.GetNodeStatusResponse{NodeId: id, Incarnation: id + "1", SettingsDigest: file.digest, Settings: file.version}
				r.in.Peers[id] = Peer{Status: s}
				r.apply(observe(report(s)))
			}
			// not recorded yet
			r.in.Voters = append(r.in.Voters, "new")
			r.in.Members = append(r.in.Members, "new")
			r.in.Voters = r.in.Voters[1:] // b, c and new
			r.decides("wake 2000")
			r.in.Voters = []string{"a", "b", "c"}
			r.decides("wake 2000")
		})
	}
}

func TestNodesThatAreBack(t *testing.T) {
	r := newRig(t)
	r.apply(observe(&pb.ObserveNode{NodeId: "b", Incarnation: "b1"}))
	r.in.Peers["b"] = Peer{Status: &pb.GetNodeStatusResponse{NodeId: "b", Incarnation: "b1"}}
	r.decides("propose node/b available=true", "wake 2000")
}

// The first deployment of an environment also waits for the window of the policy that its commit brings.
func TestWindowOfTheFirstDeployment(t *testing.T) {
	r := newRig(t)
	c := r.candidate("c1", "one")
	c.next = policyOf(t, func(p *policy.Policy) { p.Window.Days = []time.Weekday{time.Wednesday} })
	r.upload(c)
	r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: c.command(r.env().Sequence, r.in.Now)}})
	r.decides("wake 2000")
}

type anyGroup struct{ Group }

type anyNodes struct{ Nodes }

// While the environment is rolled back, the version that is replaced counts as settled, and no other does.
func TestSettledDuringARollback(t *testing.T) {
	r := newRig(t)
	for _, text := range []string{"one", "two"} {
		r.in.Now += 1000
		r.create("commit-"+text, text)
		r.carryOut()
		for _, verify := range []bool{false, true} {
			r.answer(verify, true, "a", "b", "c")
			r.carryOut()
			if !verify {
				r.carryOut() // it is activated
			}
		}
	}
	r.apply(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "prod", Reason: "broken"}}})
	for text, want := range map[string]bool{"one": true, "two": true, "three": false} {
		if settledAs(r.store.State(), r.env(), "another", r.candidate("another", text).Digest, false) != want {
			t.Errorf("%s is settled: %t", text, !want)
		}
	}
}

func TestNoDeadlinePassesByAClockThatIsNotTrusted(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.carryOut()
	r.answer(false, true, "a", "b", "c")
	r.carryOut()
	r.carryOut()
	r.apply(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r", UntilMs: start + 500}}})
	r.decides("ask a to verify", "ask b to verify", "ask c to verify", "wake 500")
	r.in.Now = start + 3_600_000
	r.in.ClockTrusted = false
	r.decides("ask a to verify", "ask b to verify", "ask c to verify", "wake 1000")
	r.in.ClockTrusted = true
	r.decides("ask a to verify", "ask b to verify", "ask c to verify", "propose env/prod finish deadline", "propose freeze ExpirePause", "wake 2000")
}

func TestDecideExpiresPausesAndApprovals(t *testing.T) {
	r := newRig(t, &pb.PolicyValue{RequiresApproval: true, MinimumApprovers: 1, ApprovalTimeoutMs: 1000})
	r.create("c1", "one")
	r.apply(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "prod", Reason: "r", UntilMs: start + 500}}})
	r.in.Now += 1000
	proposals := r.decide().Proposals
	prototest.Equal(t, proposals[0].Payload, `expire_pause { environment: "prod" }`)
	prototest.Equal(t, proposals[1].Payload, `expire_approval { environment: "prod" expected_sequence: %d deployment_id: %q }`, r.env().Sequence, r.env().CurrentID)
}

func TestZeroTimeSchedulesNoWakeup(t *testing.T) {
	d := Decisions{now: start, Wake: start + 5000}
	d.wakeAt(0)
	if d.Wake != start+5000 {
		t.Errorf("it wakes after %d ms", d.Wake-start)
	}
}
