package leader

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// upgradeRig is a cluster in the format before holds on layers. prod serves roads and parks. It needs approval for a High
// risk, and after a rollback.
type upgradeRig struct{ *reviewRig }

func newUpgradeRig(t *testing.T, enabled uint32) upgradeRig {
	r := upgradeRig{&reviewRig{rig: newRigIn(t, enabled), layers: map[string][]string{}}}
	r.watcher = r.newWatcher()
	r.in.sightings = map[string]Sighting{}
	r.publish("c1", "roads", "parks")
	r.setPolicy(&pb.PolicyValue{MinimumRisk: pb.RiskValue_RISK_VALUE_HIGH, ApproveAfterRollback: true})
	return r
}

func (r upgradeRig) setPolicy(policy *pb.PolicyValue) {
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: policy}},
	}}}})
}

// plan returns the command that creates a commit's deployment, for the test to adjust.
func (r upgradeRig) plan(commit string, layers ...string) *pb.CreateDeployment {
	r.see(commit, layers...)
	r.propose("head/")
	c := r.watcher.Find(r.store.State(), r.env(), commit, r.read).Candidate
	r.upload(c)
	return c.command(r.env().Sequence, r.in.Now)
}

// create records a deployment, and the poll that found it.
func (r upgradeRig) create(m *pb.CreateDeployment) (id string) {
	id = r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: m}}).DeploymentID
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{
		Branch: "main", Head: m.GetCommit(), Findings: []*pb.PollFinding{{Environment: "prod", Commit: m.GetCommit(), Digest: m.GetDigest()}},
	}}})
	return id
}

func (r upgradeRig) publish(commit string, layers ...string) {
	id := r.create(r.plan(commit, layers...))
	if r.deployment(id).State == fsm.AwaitingApproval {
		r.approve(id)
	}
	r.operate(id, nil)
}

// rollBack undoes the active deployment. withdrawn are the digests of its layers, which only format 12 stores.
func (r upgradeRig) rollBack(withdrawn ...uint64) {
	header := fsm.Header{ProposedAt: r.in.Now, IssuedAt: r.in.Now, RequestID: fmt.Sprint(r.store.State().Index()), Caller: &pb.Caller{Identity: "ada"}}
	data, err := fsm.Encode(header, &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "prod", Reason: "wrong"}}})
	if err != nil {
		r.t.Fatal(err)
	}
	result, err := r.store.Apply(fsm.Entry{Index: r.store.State().Index() + 1, Term: 1, Data: data})
	if err != nil || result.Err() != nil {
		r.t.Fatal(err, result.Err())
	}
	r.operate(result.DeploymentID, withdrawn)
}

// operate takes a deployment or its rollback to the end, with no other decision in between.
func (r upgradeRig) operate(id string, withdrawn []uint64) {
	for started := false; !started || r.env().Operation != nil; started = true {
		in := r.in
		in.State = r.store.State()
		d := Decisions{}
		if r.env().Operation == nil {
			begin(in, r.env(), id, &d)
		} else {
			decideOperation(in, r.env(), &d)
		}
		for _, q := range d.Questions {
			r.in.Answers[q] = Answer{Incarnation: q.Node + "1", Accepted: true}
		}
		for _, p := range d.Proposals {
			if activation := p.Payload.GetActivate(); activation != nil {
				activation.Withdrawn = withdrawn
			}
			r.apply(p.Payload)
		}
	}
}

// settle carries out all that the leader decides. It plans either before or after it compares the head, because
// neither waits for the other.
func (r upgradeRig) settle(plansFirst bool) {
	for busy := true; busy; {
		planned := plansFirst && len(r.review()) > 0
		busy = planned || r.step() || len(r.review()) > 0
	}
}

func (r upgradeRig) heldLayers() (names []string) {
	for _, h := range r.env().LayerHolds {
		names = append(names, h.Change.Name)
	}
	return names
}

// I5, I39: whatever a deployment awaits approval for, it still does after the raise, and one approval starts it.
func TestUpgradeReleasesNoWaitingDeployment(t *testing.T) {
	afterRollback := func(layers ...string) func(upgradeRig) string {
		return func(r upgradeRig) string {
			r.publish("c2", "roads", "parks", "wells")
			r.rollBack()
			return r.create(r.plan("c3", layers...))
		}
	}
	for name, wait := range map[string]func(upgradeRig) (id string){
		"the layer that was rolled back, in another form": afterRollback("roads", "parks", "wells:private"),
		"another layer after a rollback":                  afterRollback("roads", "parks", "trees"),
		"no layer after a rollback":                       afterRollback("parks", "roads"),
		"a risk that this release rates lower": func(r upgradeRig) string {
			m := r.plan("c2", "roads", "parks", "wells")
			m.Risk = pb.RiskValue_RISK_VALUE_HIGH
			return r.create(m)
		},
		"a correction that the head has taken back": func(r upgradeRig) string {
			r.setPolicy(&pb.PolicyValue{MinimumRisk: pb.RiskValue_RISK_VALUE_MEDIUM})
			id := r.create(r.plan("c2", "roads", "parks", "wells"))
			r.approve(id)
			r.create(r.plan("c3", "roads", "parks", "wells", "trees"))
			m := r.plan("c4", "roads", "parks", "wells", "trees", "lakes")
			m.Corrections = []*pb.CorrectionValue{{DeploymentId: id, Digest: "0123456789abcdef", Summary: "withholds wells"}}
			m.Risk = pb.RiskValue_RISK_VALUE_HIGH
			r.create(m)
			r.setPolicy(&pb.PolicyValue{MinimumRisk: pb.RiskValue_RISK_VALUE_HIGH}) // leaves the correction as its only reason
			return id
		},
	} {
		for _, plansFirst := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", plans first: ", plansFirst), func(t *testing.T) {
				r := newUpgradeRig(t, format.LayerHolds-1)
				id := wait(r)
				before := r.deployment(id)
				if !before.State.Waiting() {
					t.Fatalf("before the raise it is %s", before.State)
				}
				activation := r.env().Active.Index
				r.raise(format.LayerHolds)
				r.settle(plansFirst)
				if d := r.deployment(id); d.State != fsm.AwaitingApproval || r.env().Active.Index != activation {
					t.Fatalf("it awaited approval for %q, and is now %s", before.ApprovalReasons, d.State)
				}
				r.approve(id)
				r.settle(plansFirst)
				if d := r.deployment(id); d.State != fsm.Completed {
					t.Errorf("after an approval it is %s for %q", d.State, d.ApprovalReasons)
				}
			})
		}
	}
}

// I39: the raise keeps the first of two approvals, which a new hold would drop.
func TestUpgradeKeepsApprovalsAfterRollback(t *testing.T) {
	r := newUpgradeRig(t, format.LayerHolds-1)
	r.publish("c2", "roads", "parks", "wells")
	r.rollBack()
	r.setPolicy(&pb.PolicyValue{MinimumRisk: pb.RiskValue_RISK_VALUE_HIGH, ApproveAfterRollback: true, MinimumApprovers: 2})
	id := r.create(r.plan("c3", "roads", "parks", "wells:private"))
	r.approve(id)
	r.raise(format.LayerHolds)
	r.settle(false)
	if d := r.deployment(id); d.State != fsm.AwaitingApproval || len(d.Approvals) != 1 {
		t.Errorf("it is %s with %d approvals, want it to await the second one", d.State, len(d.Approvals))
	}
}

// I39: each rollback becomes a hold on its layers, although the head no longer has the change.
func TestUpgradeForgetsNoRollback(t *testing.T) {
	// No retained version has a layer with this digest.
	const unknownDigest = 7
	passVersions := func(r upgradeRig) {
		for i := range 12 {
			r.publish(fmt.Sprint("later", i), "roads", "parks", fmt.Sprint("trees", i))
		}
	}
	for name, test := range map[string]struct {
		enabled uint32
		story   func(upgradeRig)
		want    []string
	}{
		"a new layer": {12, func(r upgradeRig) {
			r.publish("c2", "roads", "parks", "wells")
			r.rollBack()
			r.publish("c3", "roads", "parks", "trees")
		}, []string{"wells"}},
		"a removal, in a format without digests": {11, func(r upgradeRig) {
			r.publish("c2", "roads")
			r.rollBack()
			r.publish("c3", "roads", "parks", "trees")
		}, []string{"parks"}},
		"two rollbacks in a row": {12, func(r upgradeRig) {
			r.publish("c2", "roads", "parks", "wells")
			r.publish("c3", "roads", "parks", "wells", "lakes")
			r.rollBack()
			r.rollBack()
			r.publish("c4", "roads", "parks", "trees")
		}, []string{"lakes", "wells"}},
		"a layer that was fixed, in a format without digests": {11, func(r upgradeRig) {
			r.publish("c2", "roads", "parks", "wells")
			r.rollBack()
			r.publish("c3", "roads", "parks", "wells:private")
		}, nil},
		"a version that is no longer retained": {12, func(r upgradeRig) {
			r.publish("c2", "roads", "parks", "wells")
			r.rollBack(unknownDigest)
			passVersions(r)
		}, []string{"wells"}},
		"a deployment that waits for another layer, and is then approved": {12, func(r upgradeRig) {
			r.publish("c2", "roads", "parks", "wells")
			r.rollBack()
			id := r.create(r.plan("c3", "roads", "parks", "trees"))
			r.raise(format.LayerHolds)
			r.settle(false)
			r.approve(id)
		}, []string{"wells"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newUpgradeRig(t, test.enabled)
			test.story(r)
			if !r.store.State().FormatEnabled(format.LayerHolds) {
				r.raise(format.LayerHolds)
			}
			r.settle(false)
			if got := r.heldLayers(); !slices.Equal(got, test.want) {
				t.Fatalf("the layers on hold are %q, want %q", got, test.want)
			}
			for _, h := range r.env().LayerHolds {
				if !h.Dormant || h.Actor != "ada" || h.Message != "wrong" {
					t.Errorf("want a dormant hold with ada's reason, got %+v", h)
				}
			}
		})
	}
}
