package leader

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// newRollbackRig returns a rig in which prod serves roads and parks, and has the given policy from then on.
func newRollbackRig(t *testing.T, policy *pb.PolicyValue) *reviewRig {
	r := newCorrectionRig(t, 0)
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		Environments:  []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: policy}},
		Notifications: []*pb.NotificationValue{{Name: "hook", Type: "webhook", Url: "${HOOK}", Events: []string{"rolled-back"}}},
	}}}})
	return r
}

// failVerification deploys a commit whose verification fails, so that it is rolled back automatically.
func (r *reviewRig) failVerification(commit string, layers ...string) {
	r.record(commit, layers...)
	r.step()
	r.answer(true, false, "a")
	r.deploy()
}

// compareHead records a poll of a commit, and what the leader then decides about hidden layers.
func (r *reviewRig) compareHead(commit string) {
	c := r.watcher.Find(r.store.State(), r.env(), commit, r.read).Candidate
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{
		Branch: "main", Head: commit, Findings: []*pb.PollFinding{{Environment: "prod", Commit: commit, Digest: c.Digest}},
	}}})
	in := r.in
	in.State = r.store.State()
	in.Candidates = nil // a new leader does not read a head that is on record
	var d Decisions
	decideComparison(in, r.env(), &d)
	for _, p := range d.Proposals {
		r.apply(p.Payload)
	}
}

// I40: the layer that the failed deployment removed comes back private, until the head or a deployment shows it again.
func TestAutomaticRollbackKeepsHiddenLayersPrivate(t *testing.T) {
	for name, publish := range map[string]func(*reviewRig){
		"the head": func(r *reviewRig) {
			r.see("c4", "roads", "parks")
			r.propose("head/")
			r.compareHead("c4")
		},
		"a deployment": func(r *reviewRig) {
			r.approve(r.record("c4", "roads", "trees")) // parks is on hold
			r.deploy()
		},
	} {
		r := newRollbackRig(t, &pb.PolicyValue{AutoRollback: true})
		expect := func(step string, want ...string) {
			t.Helper()
			if got := (planning.AccessDefaults{}).Restrictions(r.store.State(), "prod"); !slices.Equal(got, want) {
				t.Errorf("%s, %s: got %q, want %q", name, step, got, want)
			}
		}
		r.failVerification("c2", "roads", "wells")
		expect("after the rollback", "layer parks ")
		r.record("c3", "trees") // nobody has decided to hide the roads
		r.compareHead("c3")
		expect("while the head hides it", "layer parks ")
		publish(r)
		expect("at the end")
	}
}

func TestRollbackAcrossHostsReplacesTheRestriction(t *testing.T) {
	r := newRollbackRig(t, &pb.PolicyValue{})
	for _, host := range []string{"a", "b"} {
		r.see(host, "all:private", "open")
		r.propose("head/")
		shared := strings.NewReplacer("Host=db", "Host="+host, `"table":"open"`, `"table":"all","filter":"a = 1"`)
		c := r.watcher.Find(r.store.State(), r.env(), host, func(request gitsync.Request) (*gitsync.Result, error) {
			fetched, err := r.read(request)
			for i, file := range fetched.Files {
				fetched.Files[i].Content = []byte(shared.Replace(string(file.Content)))
			}
			return fetched, err
		}).Candidate
		r.upload(c)
		r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: c.command(r.env().Sequence, r.in.Now)}})
		r.deploy()
	}
	r.apply(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "prod", Reason: "test"}}})
	r.deploy()
	b, err := r.watcher.baseline(r.store.State(), r.env())
	if err != nil || b.commit != "a" || len(b.model.KeptFor) > 0 {
		t.Errorf("commit %s keeps %v private: %v", b.commit, b.model.KeptFor, err)
	}
}

func TestLeaderStartsTheApprovalTimeoutAfterTheTrial(t *testing.T) {
	r := newRollbackRig(t, &pb.PolicyValue{RequiresApproval: true, ApprovalTimeoutMs: 5000, After: &pb.GateValue{Environment: "gone"}})
	id := r.record("c2", "roads")
	r.propose("trial/")
	if got := r.deployment(id).ApprovalExpires(); got != r.in.Now+5000 || len(r.propose("trial/")) > 0 {
		t.Errorf("the approval expires at %d, and it is %d", got, r.in.Now)
	}
}

// The same version can become active again under another policy.
func TestI24CandidateIsStaleOnceAPolicyIsRetained(t *testing.T) {
	r := newRollbackRig(t, &pb.PolicyValue{})
	r.see("c2", "roads")
	find := func() *Candidate { return r.watcher.Find(r.store.State(), r.env(), "c2", r.read).Candidate }
	before := find()
	r.env().Active.PolicyRetained = true
	if before.Current(r.env()) || !find().Current(r.env()) {
		t.Error("the plan does not follow the policy in effect")
	}
}
