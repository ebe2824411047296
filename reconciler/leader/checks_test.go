package leader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/content"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// In each case of these tests, one check alone decides.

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

// raiseToThird puts the third format into force.
func (r *rig) raiseToThird() {
	r.t.Helper()
	for _, id := range r.in.Voters {
		r.apply(observe(&pb.ObserveNode{NodeId: id, Incarnation: id + "1", Available: true, Format: fsm.ThirdFormat}))
	}
	r.apply(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.ThirdFormat}}})
}

func TestRetiredEnvironmentsAreLeftAlone(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.decides("propose env/prod begin a b c", "wake 2000")
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: "main", ErrorCode: "unavailable", Error: "no route"}}})
	r.follow(map[string]string{"next": "other"})
	r.decides("wake 2000")
	w := NewBranchWatcher(r.store.State().Settings(), "main")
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

// Each branch has its own polls, which wait only for what was found at their own head.
func TestFindingsOfOtherBranches(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "other", "prod": "main"})
	r.in.Candidates["next"] = &Candidate{Environment: "next", Branch: "other", Commit: "c1", Digest: "d", BasedOn: "else"}
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.decides("propose poll/main poll c1 0 findings ", "reread other", "wake 2000")
	r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c0", Digest: "d", BasedOn: "else"}
	r.decides("propose poll/main poll c1 0 findings ", "reread other", "reread main", "wake 2000")
}

// At its deadline an operation ends, whoever has not answered.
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

func TestCandidatesThatAreOutOfDate(t *testing.T) {
	r := newRig(t)
	c := r.candidate("c1", "one")
	c.planJSON, c.plan.FromCommit = []byte("{}"), "c0" // which is not deployed any more
	r.in.Candidates["prod"] = c
	r.decides("reread main", "wake 2000")
}

// A data file is in memory or in the state, or else the commit is read again.
func TestDataFilesOfACandidate(t *testing.T) {
	r := newRig(t)
	r.raiseToThird()
	data := []byte(strings.Repeat("x", fsm.DataPart+1))
	file := catalog.DataFile{Path: "environments/prod/data/a.geojson", SHA256: "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881", Size: 1}
	large := catalog.DataFile{Path: file.Path, SHA256: strings.Repeat("a", 64), Size: int64(len(data))}
	c := r.candidate("c1", "one")
	store := func(d catalog.DataFile, content []byte) {
		c.contents = map[string][]byte{d.SHA256: content}
		r.apply(DataPart(c, d, 0, bundle.Compress))
		c.contents = nil
	}
	r.in.Candidates["prod"], c.Data = c, []catalog.DataFile{file}
	r.decides("reread main", "wake 2000")
	c.contents = map[string][]byte{file.SHA256: []byte("x")}
	r.decides("upload prod", "wake 2000")
	store(file, []byte("x"))
	r.decides("upload prod", "wake 2000")
	store(large, data) // its first part
	c.Data = []catalog.DataFile{large}
	r.decides("reread main", "wake 2000")
	read := storedData(r.store.State())
	if got := (commitFiles{stored: read}).whole(file.SHA256); string(got) != "x" {
		t.Errorf("it has %q", got)
	}
	if read(large.SHA256) != nil || read("none") != nil {
		t.Error("an incomplete file is read, or one that is not there")
	}
}

// A commit that was superseded before anything was active can still be deployed, if the branch comes back to it.
func TestSettledCommits(t *testing.T) {
	r := newRig(t)
	one, two := r.candidate("c1", "one").Digest, r.candidate("c2", "two").Digest
	r.create("c1", "one")
	r.in.Now += 1000
	r.create("c2", "two")
	settled := func(commit, digest string, want bool) {
		t.Helper()
		if Settled(r.store.State(), r.env(), commit, digest) != want {
			t.Errorf("%s with %.8s is settled: %t", commit, digest, !want)
		}
	}
	settled("c1", one, false)
	settled("c2", two, true)
}

func TestSettingsThatAreNotFollowed(t *testing.T) {
	whole := mustMarshal(t, &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "next", Branch: "main"}}})
	for name, file := range map[string]struct {
		digest string
		bundle []byte
	}{
		"a file that is cut off":      {"file-2", append(whole, 0xff)},
		"a file without environments": {"file-2", mustMarshal(t, &pb.SettingsValue{HistoryLimit: 5})},
		"a file without a digest":     {"", whole},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			for _, id := range []string{"a", "b"} {
				s := &pb.GetNodeStatusResponse{NodeId: id, Incarnation: id + "1", SettingsDigest: file.digest, Settings: file.bundle}
				r.in.Peers[id] = Peer{Status: s}
				r.apply(observe(report(s)))
			}
			r.in.Voters, r.in.Members = append(r.in.Voters, "new"), append(r.in.Members, "new") // not on record yet
			r.in.Voters = r.in.Voters[1:]                                                       // b, c and new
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
	r.raiseToThird()
	c := r.candidate("c1", "one")
	c.next = policyOf(t, func(p *policy.Policy) { p.Window.Days = []time.Weekday{time.Wednesday} })
	r.upload(c)
	r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: c.command(r.env().Sequence, r.in.Now)}})
	r.decides("wake 2000")
}

// A failed action rests for a moment, and none is under way twice.
func TestActionsRest(t *testing.T) {
	p := NewPlanner()
	for i, step := range []struct {
		at   time.Duration
		want bool
	}{{0, true}, {0, false}} {
		if p.Begin("k", step.at) != step.want {
			t.Errorf("step %d: %t", i, !step.want)
		}
	}
	p.Finish("k", 0, false)
	var actions Actions
	if p.begin(&actions, retryPause/2, Action{Key: "k"}); !actions.Resting || len(actions.Begin) != 0 {
		t.Errorf("it does not rest: %+v", actions)
	}
	if p.Begin("k", retryPause-1) || !p.Begin("k", retryPause) {
		t.Error("it begins too early, or too late")
	}
}

func TestQuestionsWithoutAnOperation(t *testing.T) {
	r := newRig(t)
	if ask, ok := (Question{Environment: "prod", Operation: 1, Node: "a"}).Ask(r.store.State()); ok {
		t.Errorf("it asks %+v", ask)
	}
}

// early is a node that does not serve an activation yet.
type early struct{ pb.NodeServiceClient }

func (early) Node(string) (pb.NodeServiceClient, error) { return early{}, nil }

func (early) Verify(context.Context, *pb.VerifyRequest, ...grpc.CallOption) (*pb.VerifyResponse, error) {
	return &pb.VerifyResponse{}, nil
}

// A question whose operation has ended is not asked, and "not yet" is no answer.
func TestQuestionsWithoutAnAnswer(t *testing.T) {
	r := newRig(t)
	term := &tenure{Config: Config{Store: r.store, Nodes: early{}, Tracer: tracing.None()}, planner: NewPlanner()}
	if _, err := term.ask(t.Context(), Question{Environment: "prod", Operation: 1, Node: "a"}); !errors.Is(err, errUnanswered) {
		t.Errorf("the operation has ended: %v", err)
	}
	r.create("c1", "one")
	r.carryOut()
	if _, err := term.ask(t.Context(), Question{Environment: "prod", Operation: r.env().Operation.ID, Node: "a", Verify: true}); !errors.Is(err, errUnanswered) {
		t.Errorf("it is not served yet: %v", err)
	}
}

// An upload that was refused because of the time is tried again. One that was refused because of its content is a result.
func TestRefusedUploads(t *testing.T) {
	term := &tenure{planner: NewPlanner()}
	for class, final := range map[fsm.Class]bool{fsm.ClassAborted: false, fsm.ClassInvalid: true, fsm.ClassExhausted: true} {
		if done := term.uploadRefused(&Candidate{}, &fsm.Refusal{Class: class}); (done != nil) != final {
			t.Errorf("%s is final: %t", class, !final)
		}
	}
}

// forgetful takes every part of a data file, and has none of them afterwards.
type forgetful struct{ asked int }

func (f *forgetful) Propose(context.Context, uint64, *pb.Payload) (fsm.Result, error) {
	if f.asked++; f.asked > 1 {
		return fsm.Result{}, errors.New("asked again")
	}
	return fsm.Result{}, nil
}

func TestDataUploadThatMakesNoProgress(t *testing.T) {
	term := &tenure{Config: Config{Store: newRig(t).store, Proposer: &forgetful{}}, compressor: bundle.NewCompressor}
	d := catalog.DataFile{SHA256: "x", Size: 1}
	if _, err := term.uploadFile(t.Context(), &Candidate{Data: []catalog.DataFile{d}, contents: map[string][]byte{"x": []byte("x")}}, d); !errors.Is(err, errDataUpload) {
		t.Error(err)
	}
}

func TestActiveContentThatCannotBeRead(t *testing.T) {
	r := newRig(t)
	broken := r.candidate("c1", "{")
	r.upload(broken)
	for name, digest := range map[string]string{"missing": "none", "broken": broken.Digest} {
		if _, err := readActive(r.store.State(), &fsm.Environment{Name: "prod", Active: &fsm.Active{Digest: digest}}); !errors.Is(err, errActiveUnreadable) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Only files in the folders for data are data files.
func TestWhatIsADataFile(t *testing.T) {
	c := newCommitFiles("prod", []gitsync.File{
		{Path: "environments/prod/metadata.json", SHA256: "a", Content: []byte("{}")}, {Path: "environments/prod/data/a.geojson", SHA256: "b"},
		{Path: "environments/prod/data/b.json", Content: []byte("{}")},
	}, nil)
	if len(c.files) != 2 || len(c.data) != 1 || c.data[0].SHA256 != "b" {
		t.Errorf("%d files, data %+v", len(c.files), c.data)
	}
	for dialect, want := range map[catalog.Dialect]bool{catalog.WithData: false, catalog.Lenient: true} {
		if c.lacks(content.Bundle{Files: []catalog.File{{Path: "x"}}}, dialect) != want {
			t.Errorf("in dialect %d a file is missing: %t", dialect, !want)
		}
	}
}

func TestWarningsAreBounded(t *testing.T) {
	var c Candidate
	c.warn(make([]catalog.Problem, maxWarnings+3))
	if len(c.Warnings) != maxWarnings+1 || !strings.HasPrefix(c.Warnings[maxWarnings], "and 3 more") {
		t.Errorf("%d warnings, the last: %s", len(c.Warnings), c.Warnings[len(c.Warnings)-1])
	}
	if c.needs = catalog.WithData; c.waits(newRig(t).store.State()) {
		t.Error("a commit that was read waits for a format")
	}
}

func TestClockBeforeAMajorityAgrees(t *testing.T) {
	if skew, lost := (&clocks{}).compare(start); skew != 0 || lost {
		t.Errorf("the clock is wrong by %s, and nothing is known of the others", skew)
	}
}

func TestConfigNeedsItsParts(t *testing.T) {
	r := newRig(t)
	good := Config{
		NodeID: "a", Store: r.store, Proposer: &forgetful{}, Group: anyGroup{}, Nodes: anyNodes{}, Now: time.Now, Logger: slog.Default(),
		Open: func(*fsm.Settings, string) (Repository, error) { return nil, errUnanswered }, Random: func() float64 { return 0 },
	}
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*Config){
		"NodeID": func(c *Config) { c.NodeID = "" }, "Store": func(c *Config) { c.Store = nil }, "Proposer": func(c *Config) { c.Proposer = nil },
		"Group": func(c *Config) { c.Group = nil }, "Nodes": func(c *Config) { c.Nodes = nil }, "Open": func(c *Config) { c.Open = nil },
		"Now": func(c *Config) { c.Now = nil }, "Random": func(c *Config) { c.Random = nil }, "Logger": func(c *Config) { c.Logger = nil },
	} {
		bad := good
		spoil(&bad)
		if err := bad.Validate(); !errors.Is(err, ErrConfig) || !strings.HasSuffix(fmt.Sprint(err), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

type anyGroup struct{ Group }

type anyNodes struct{ Nodes }

// While the environment is rolled back, the content that is replaced counts as settled, and no other does.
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
		if Settled(r.store.State(), r.env(), "another", r.candidate("another", text).Digest) != want {
			t.Errorf("%s is settled: %t", text, !want)
		}
	}
}
