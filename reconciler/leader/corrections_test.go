package leader

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// newCorrectionRig returns a rig with one active deployment. From then on, prod requires approval for changes
// whose risk is at least threshold.
func newCorrectionRig(t *testing.T, threshold pb.RiskValue) *reviewRig {
	r := newReviewRig(t, nil)
	r.in.sightings = map[string]Sighting{}
	r.record("c1", "roads", "parks")
	r.deploy()
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{Environments: []*pb.EnvironmentValue{
		{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{MinimumRisk: threshold}}, {Name: "stage", Branch: "main", Policy: &pb.PolicyValue{}},
	}}}}})
	return r
}

// see makes a commit the head, which the leader has seen and not read yet.
func (r *reviewRig) see(commit string, layers ...string) {
	r.in.Now += 1000
	r.branch = append(r.branch, commit)
	r.layers[commit] = layers
	r.in.sightings["prod"] = Sighting{Head: commit}
}

// propose applies the proposals of one reconciliation whose keys have a prefix, and returns them.
func (r *reviewRig) propose(prefix string) (applied []*pb.Payload) {
	for _, p := range r.decide().Proposals {
		if strings.HasPrefix(p.Key, prefix) {
			r.apply(p.Payload)
			applied = append(applied, p.Payload)
		}
	}
	return applied
}

// record takes a commit to its deployment in prod as the decider does, without beginning any.
func (r *reviewRig) record(commit string, layers ...string) (id string) {
	r.see(commit, layers...)
	r.propose("head/")
	c := r.watcher.Find(r.store.State(), r.env(), commit, r.read).Candidate
	r.upload(c)
	in := r.in
	in.State = r.store.State()
	in.Candidates = map[string]*Candidate{"prod": c}
	var d Decisions
	decideCandidate(in, r.env(), &d)
	return r.apply(d.Proposals[0].Payload).DeploymentID
}

func (r *reviewRig) approve(id string) {
	r.t.Helper()
	header := fsm.Header{Proposer: "a", ProposedAt: r.in.Now, IssuedAt: r.in.Now, RequestID: fmt.Sprint(r.store.State().Index()), Caller: &pb.Caller{Identity: "ada"}}
	command := &pb.ApproveCommand{DeploymentId: id, AcceptedKeys: reviewtest.ExplicitKeys(r.store.State(), id)}
	data, err := fsm.Encode(header, &pb.Payload{Command: &pb.Payload_Approve{Approve: command}})
	if err != nil {
		r.t.Fatal(err)
	}
	if result, err := r.store.Apply(fsm.Entry{Index: r.store.State().Index() + 1, Term: 1, Data: data}); err != nil || result.Err() != nil {
		r.t.Fatal(err, result.Err())
	}
}

// I21: from the moment that the leader sees a head, a waiting deployment begins only once its commit is found behind it.
func TestI21CommitDroppedBeforeTheHeadIsRead(t *testing.T) {
	for _, amended := range []bool{false, true} {
		r := newCorrectionRig(t, 0)
		id := r.record("c2", "roads", "parks", "wells")
		if amended {
			r.branch = r.branch[:1]
		}
		r.see("c3", "roads", "parks", "wells", "trees")
		if r.step() || len(r.review()) > 0 {
			t.Fatal("something happens before the head is recorded")
		}
		if len(r.propose("head/")) != 1 || len(r.propose("head/")) != 0 || r.step() {
			t.Fatal("the head must be recorded once, and nothing begin")
		}
		r.review()
		r.deploy()
		if d := r.deployment(id); (d.State == fsm.Superseded) != amended || (d.State == fsm.Completed) == amended {
			t.Errorf("amended %t: %s", amended, d.State)
		}
	}
}

// I21: the approved deployment that publishes a layer stops for the commit that makes it private. If it is approved again,
// the correction follows without another approval.
func TestI21CorrectionAndItsApproval(t *testing.T) {
	r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_LOW)
	mistake := r.record("c2", "roads", "parks", "shelters")
	r.approve(mistake)
	r.record("c3", "roads", "parks", "shelters", "trees")
	if d := r.deployment(mistake); d.State != fsm.Pending {
		t.Fatalf("a commit that withholds nothing leaves it %s", d.State)
	}
	correction := r.record("c4", "roads", "parks", "shelters:private")
	r.review()
	r.deploy()
	if d := r.deployment(mistake); d.State != fsm.AwaitingApproval || !strings.Contains(d.AskedAgain, "a newer commit withholds what this one would publish: shelters") {
		t.Fatalf("%s: %s", d.State, d.AskedAgain)
	}
	r.approve(mistake)
	r.step()
	r.approve(correction)
	r.deploy()
	r.review()
	if d := r.deployment(correction); d.State != fsm.Pending || d.Risk != fsm.High || len(d.Approvals) != 1 {
		t.Fatalf("the correction is %s with risk %s: %s", d.State, d.Risk, d.AskedAgain)
	}
	r.deploy()
	if commit := r.env().DeployedCommit(); commit != "c4" {
		t.Errorf("%s is deployed", commit)
	}
}

func TestNarrowingNeedsNoApprovalInANewPlan(t *testing.T) {
	r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_MEDIUM)
	r.record("c2", "roads", "parks", "shelters")
	r.step()
	r.record("c3", "roads", "parks", "shelters:private")
	r.deploy()
	r.review()
	r.deploy()
	if commit := r.env().DeployedCommit(); commit != "c3" {
		t.Errorf("%s is deployed", commit)
	}
}

func TestRiskWithoutNarrowing(t *testing.T) {
	modelOf := func(layers ...model.Layer) *model.Model {
		for i := range layers {
			layers[i].DataSource = "d"
			layers[i].Table = layers[i].ID
			layers[i].Service = "s"
		}
		return &model.Model{
			Services: []model.Service{{ID: "s", Layers: layers}}, DataSources: []model.DataSource{{ID: "d", Type: model.TypePostgreSQL}},
		}
	}
	before := modelOf(model.Layer{ID: "a"}, model.Layer{ID: "b", Private: true})
	for want, after := range map[model.Risk]*model.Model{
		model.RiskLow:      modelOf(model.Layer{ID: "a", Private: true}, model.Layer{ID: "b", Private: true}),
		model.RiskCritical: modelOf(model.Layer{ID: "a", Private: true}, model.Layer{ID: "b"}),
	} {
		if rest := withoutNarrowing(plans.Diff(before, after), before, after); rest.Risk != want || (len(rest.Risks) == 0) != (want == model.RiskLow) {
			t.Errorf("%s: %q, want %s", rest.Risk, rest.Risks, want)
		}
	}
}

// I21: of two that may begin the newer one does, also if it is still being planned again. Two can be pending only at a
// gate, so the test edits the record of the newer one.
func TestI21TheNewestBegins(t *testing.T) {
	r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_LOW)
	older := r.record("c2", "roads", "parks", "wells")
	r.approve(older)
	newer := r.deployment(r.record("c3", "roads", "parks", "wells", "trees"))
	r.review()
	begins := func() string {
		for _, p := range r.decide().Proposals {
			if m := p.Payload.GetBeginStaging(); m != nil {
				return m.GetDeploymentId()
			}
		}
		return ""
	}
	if begins() != older {
		t.Errorf("while the newer one awaits approval, %q begins", begins())
	}
	newer.State = fsm.Pending
	newer.Required = 0
	if begins() != newer.ID {
		t.Errorf("of two, %q begins", begins())
	}
	newer.Base = nil
	if begins() != "" {
		t.Errorf("while the newer one is planned again, %q begins", begins())
	}
	r.deployment(older).Overridden = true
	if begins() != older {
		t.Errorf("after an override, %q begins", begins())
	}
}

// A layer that is public already is no gain, even if the head hides it.
func TestI21HeadCorrectsOnlyWhatADeploymentChanges(t *testing.T) {
	r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_LOW)
	older := r.record("c2", "roads", "parks", "wells")
	r.approve(older)
	newer := r.deployment(r.record("c3", "roads", "parks:private", "wells"))
	if found := corrections(nil, r.store.State(), r.env(), "c3", newer.Digest); len(found) > 0 {
		t.Errorf("parks are public already: %v", found)
	}
	if found := corrections(nil, r.store.State(), r.env(), "c4", ""); len(found) != 2 {
		t.Errorf("an invalid head corrects %v", found)
	}
}

func TestCandidateOfALostTagIsForgotten(t *testing.T) {
	p := NewDecider()
	p.Found([]*Candidate{{Environment: "prod"}, {Environment: "stage"}})
	p.Seen(map[string]Sighting{"prod": {Head: "c2", Untagged: []string{"id"}}, "stage": {Head: "c2"}})
	if p.candidates["prod"] != nil || p.candidates["stage"] == nil {
		t.Errorf("%v", p.candidates)
	}
}

func TestI21TagsOfWaitingDeployments(t *testing.T) {
	r := newCorrectionRig(t, pb.RiskValue_RISK_VALUE_LOW)
	r.watcher.tag = "v1.1.0"
	id := r.record("c2", "roads", "parks", "wells")
	down := errors.New("down")
	for name, test := range map[string]struct {
		tag, head string
		tags      map[string]string
		err       error
		untagged  bool
	}{
		"unchanged":           {tag: "v1.1.0", head: "c2", err: down},
		"moved":               {tag: "v1.1.0", head: "c3", err: down, untagged: true},
		"behind a higher tag": {tag: "v1.2.0", head: "c3", tags: map[string]string{"v1.1.0": "c2"}},
		"moved behind it":     {tag: "v1.2.0", head: "c3", tags: map[string]string{"v1.1.0": "c1"}, untagged: true},
		"deleted behind it":   {tag: "v1.2.0", head: "c3", untagged: true},
		"the lookup fails":    {tag: "v1.2.0", head: "c3", err: down},
	} {
		r.watcher.tag = test.tag
		sightings, err := r.watcher.Sight(r.store.State(), test.head, func([]string) (map[string]string, error) { return test.tags, test.err })
		if needed := test.tag != "v1.1.0"; (err != nil) != (needed && test.err != nil) || slices.Contains(sightings["prod"].Untagged, id) != test.untagged {
			t.Errorf("%s: %v, %v", name, sightings, err)
		}
	}
	r.approve(id)
	r.in.sightings["prod"] = Sighting{Head: "c2", Untagged: []string{id}}
	if r.step() || len(r.propose("head/")) != 1 || r.deployment(id).State != fsm.Superseded || len(r.propose("head/")) != 0 {
		t.Errorf("without its tag it is %s", r.deployment(id).State)
	}
}

// I5, I18: only the narrowed layer is exempt, whatever the reasons say, and although its service has the same id.
func TestNarrowingIsDecidedByKindAndSubject(t *testing.T) {
	before := &model.Model{Services: []model.Service{{ID: "wells", Layers: []model.Layer{{ID: "wells"}}}}}
	after := &model.Model{Services: []model.Service{{ID: "wells"}}}
	layer := plans.Reason{Kind: plans.KindLayer, Subject: "wells", Risk: model.RiskHigh, Key: "any wording"}
	service := plans.Reason{Kind: plans.KindService, Subject: "wells", Risk: model.RiskMedium, Key: "Layer wells: misleading"}
	plan := plans.Plan{Risk: model.RiskHigh, Reasons: []plans.Reason{layer, service}, Risks: []string{service.Key, layer.Key}}

	rest := withoutNarrowing(plan, before, after)

	if rest.Risk != model.RiskMedium || !slices.Equal(rest.Risks, []string{service.Key}) {
		t.Errorf("got %s with %q, want only the risk of the service", rest.Risk, rest.Risks)
	}
}
