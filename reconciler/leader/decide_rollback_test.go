package leader

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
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

func TestAutomaticRollbackReportsReexposedData(t *testing.T) {
	for want, test := range map[string]struct {
		layers []string
		data   *datachange.Summary
	}{
		"":                        {layers: []string{"roads", "parks:private"}}, // it stays private
		"parks (the whole layer)": {layers: []string{"roads"}},
		"roads (columns), roads (rows)": {
			[]string{"roads", "parks", "wells"}, &datachange.Summary{Removed: 1, Columns: &datachange.ColumnChanges{Removed: []string{"owner"}}},
		},
	} {
		r := newRollbackRig(t, &pb.PolicyValue{AutoRollback: true})
		id := r.record("c2", test.layers...)
		plan, err := plans.Encode(plans.Plan{
			Risk: model.RiskLow, Modified: []plans.Change{{Item: plans.Item{Kind: plans.KindLayer, ID: "roads", Data: test.data}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		r.deployment(id).Plan = plan
		r.step()
		r.answer(true, false, "a")
		r.deploy()
		events := slices.Collect(r.store.State().Undelivered("hook"))
		if got := r.env().Active.Reexposed; got != want || len(events) != 1 || events[0].Reexposed != want {
			t.Errorf("%q with the events %+v, want %q", got, events, want)
		}
	}
}

func TestRollbackAcrossHostsReplacesTheRestriction(t *testing.T) {
	r := newRollbackRig(t, &pb.PolicyValue{})
	for _, host := range []string{"a", "b"} {
		r.see(host, "all:private", "open")
		r.propose("head/")
		shared := strings.NewReplacer("Host=db", "Host="+host, `"table":"open"`, `"table":"all","filter":"a = 1"`)
		c := r.watcher.Find(r.store.State(), r.env(), host, func(request gitsync.Request) (*gitsync.Reading, error) {
			reading, err := r.read(request)
			for i, file := range reading.Files {
				reading.Files[i].Content = []byte(shared.Replace(string(file.Content)))
			}
			return reading, err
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
