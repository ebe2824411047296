package leader

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestWatcherFollowsItsBranchesAndPollRequests(t *testing.T) {
	settings := &fsm.Settings{Environments: []fsm.EnvironmentSettings{
		{Name: "a", Branch: "main"}, {Name: "b", Branch: "next"}, {Name: "c", Branch: "main", Policy: &fsm.Policy{After: &fsm.Gate{Environment: "a"}}},
	}}
	got := Branches(settings)
	follower := NewBranchWatcher(settings, "main", newBlobs(t)).environments["c"]
	if !slices.Equal(got, []string{"main", "next"}) || follower != (policy.Follower{Branch: "main", After: "a"}) {
		t.Errorf("%q, %+v", got, follower)
	}
	r := newRig(t)
	r.follow(map[string]string{"next": "other", "prod": "main"})
	w := r.newWatcher()
	for i, environment := range []string{"next", "prod", "next"} {
		w.Begin(r.store.State())
		r.apply(&pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: environment}}})
		if got := w.Hinted(r.store.State()); got != (environment == "prod") {
			t.Errorf("request %d, for %s: %t", i, environment, got)
		}
	}
}

func TestFailuresInARow(t *testing.T) {
	var w BranchWatcher
	for i, step := range []struct {
		poll string
		want int
	}{{"unavailable", 1}, {"unavailable", 2}, {"", 0}} {
		if got := w.Failures(Poll{Code: step.poll}); got != step.want {
			t.Errorf("step %d: %d", i, got)
		}
	}
}

func TestCandidateIsPlannedAgainstWhatIsActive(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads")
	r.deploy()
	r.env().Counters.Succeeded = fsm.Histogram{SumMs: 5000}
	r.env().Counters.Succeeded.Buckets[0] = 1
	r.env().Counters.Succeeded.Buckets[1] = 1
	r.branch = append(r.branch, "c2")
	r.layers["c2"] = []string{"roads", "rivers"}
	r.watcher.tag = "v2"
	for synced, from := range map[string]string{"": "c1", "c1 with another README": "c1 with another README"} {
		r.env().SyncedCommit = synced
		c := r.watcher.fork().Find(r.store.State(), r.env(), "c2", func(request gitsync.Request) (*gitsync.Result, error) {
			fetched, err := r.read(request)
			fetched.Commits = []gitsync.CommitInfo{{SHA: "c2", Author: "Ada", Message: "Add rivers\n\nThey were missing."}}
			return fetched, err
		}).Candidate
		prototest.Has(t, c.command(1, start), `previous_commit: %q tag: "v2" estimated_ms: 3000`, from)
		if want := []plans.PlannedCommit{{Commit: "c2", Author: "Ada", Message: "Add rivers"}}; c.plan.Environment != "prod" || c.plan.ToCommit != "c2" || !slices.Equal(c.plan.Commits, want) {
			t.Errorf("%+v", c.plan)
		}
	}
}

func TestCommitThatCannotBeReadKeepsItsBaseAndReason(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads")
	r.deploy()
	c := r.watcher.Find(r.store.State(), r.env(), "c2", func(gitsync.Request) (*gitsync.Result, error) { return nil, gitsync.ErrUnavailable }).Candidate
	if !c.Current(r.env()) || c.Err != gitsync.ErrUnavailable.Error() {
		t.Errorf("%+v", c)
	}
	if c := refused("prod", "main", "c2", baseline{tag: "v2"}, errors.ErrUnsupported); c.tag != "v2" {
		t.Errorf("%+v", c)
	}
	r.env().Active.Digest = "not kept"
	if c := r.watcher.Find(r.store.State(), r.env(), "c3", r.read).Candidate; !c.Current(r.env()) || !strings.Contains(c.Err, "its bundle is missing") {
		t.Errorf("%+v", c)
	}
}

func TestPrivateLayersNeedSignIn(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads:private")
	r.deploy()
	r.watcher.withoutAuth = true
	r.branch = append(r.branch, "c2", "c3")
	r.layers["c2"] = []string{"roads:private"}
	r.layers["c3"] = []string{"roads:private", "rivers"}
	for commit, want := range map[string]string{"c2": "", "c3": "validation_failed"} { // what is active stays
		if c := r.watcher.Find(r.store.State(), r.env(), commit, r.read).Candidate; c.ReasonCode != want {
			t.Errorf("%s: %q, %q", commit, c.ReasonCode, c.Problems)
		}
	}
}

func TestPolicyIsComparedWithThatOfTheActiveVersion(t *testing.T) {
	r := newReviewRig(t, nil)
	find := func(commit, policy string) *Candidate {
		r.branch = append(r.branch, commit)
		r.layers[commit] = []string{"roads"}
		return r.watcher.Find(r.store.State(), r.env(), commit, func(request gitsync.Request) (*gitsync.Result, error) {
			fetched, err := r.read(request)
			fetched.Policy = []byte("environments: {prod: {" + policy + "}}")
			return fetched, err
		}).Candidate
	}
	first := find("c1", "minimumApprovers: 2")
	r.upload(first)
	r.env().Active = &fsm.Active{Commit: "c1", Digest: first.Digest}
	plan := find("c2", "minimumApprovers: 3").plan
	if len(plan.Modified) != 1 || !slices.Equal(plan.Modified[0].Fields, []string{"minimumApprovers"}) {
		t.Errorf("%+v", plan)
	}
	if c := find("c3", "after: {environment: nowhere}"); c.ReasonCode != "policy_invalid" {
		t.Errorf("a gate at an unknown environment: %q, %q", c.ReasonCode, c.Problems)
	}
}

func TestFirstReasonOfACandidateStays(t *testing.T) {
	var c Candidate
	for _, failure := range []struct {
		code     string
		problems int
	}{{"none", 0}, {"first", 1}, {"second", 1}} {
		c.fail(failure.code, make([]model.Problem, failure.problems))
	}
	if c.ReasonCode != "first" {
		t.Error(c.ReasonCode)
	}
}
