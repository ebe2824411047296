package fsm_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// replanning returns the command that gives a deployment a new plan with a low risk.
func (l *lab) replanning(id string) *pb.ReplanDeployment {
	d := l.deployment(id)
	return &pb.ReplanDeployment{
		DeploymentId: id, ExpectedPlanId: d.StoredPlanID(), Activation: l.env(d.Environment).LastActivation, Plan: []byte("new"), Risk: pb.RiskValue_RISK_VALUE_LOW,
		HoldsRevision: l.env(d.Environment).HoldsRevision,
	}
}

// overtaken returns a deployment that was planned and decided on while an earlier one was on its way, which is active now.
func overtaken(t *testing.T, risk pb.RiskValue, decide func(l *lab, id string)) (*lab, string) {
	policy := approvers(1)
	policy.RequiresApproval = false
	policy.MinimumRisk = pb.RiskValue_RISK_VALUE_MEDIUM
	policy.ApproveRewrite = true
	l := newLab(t, environment("production", policy))
	l.raise(fourthFormat)
	notifying := settings(environment("production", policy))
	notifying.Notifications = []*pb.NotificationValue{hook("chat")}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: notifying}))
	l.deploy("production", "c1")
	l.ok(l.begin("production", l.commit("production", "c2")))
	id := l.commit("production", "c3", func(m *pb.CreateDeployment) { m.Risk = risk })
	decide(l, id)
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.activate("production"))
	l.ok(l.finish("production", "a", "b", "c"))
	return l, id
}

func undecided(*lab, string)          {}
func approvedByBea(l *lab, id string) { l.ok(l.approve("bea", id)) }
func overridden(l *lab, id string) {
	l.ok(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "outage"}))
}

func TestI18NothingBeginsOnAStalePlan(t *testing.T) {
	for _, decide := range []func(*lab, string){undecided, overridden} {
		l, id := overtaken(t, pb.RiskValue_RISK_VALUE_LOW, decide)
		l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeStalePlan)
		late := l.replanning(id)
		other := l.replanning(id)
		late.Activation = 1
		other.ExpectedPlanId = "another"
		l.refused(l.lead(late), fsm.ClassAborted, "stale_base")
		l.refused(l.lead(other), fsm.ClassAborted, "stale_base")
		l.ok(l.lead(l.replanning(id)))
		l.refused(l.lead(l.replanning(id)), fsm.ClassAborted, "stale_base")
		l.run("production", id)
	}
}

func TestReplayI18RecordOfAnEarlierFormatIsPlannedAgain(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	l.raise(thirdFormat)
	id := l.commit("production", "c1")
	approvedByBea(l, id)
	l.raise(fourthFormat)
	l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeStalePlan)
	l.ok(l.lead(l.replanning(id)))
	l.run("production", id)
}

func TestFormat13I5ApprovalsOfAnEarlierPlan(t *testing.T) {
	const (
		low  = pb.RiskValue_RISK_VALUE_LOW
		high = pb.RiskValue_RISK_VALUE_HIGH
	)
	removed := []string{"Layer wells: the layer is removed"}
	by := func(name string) *pb.LineageValue {
		return &pb.LineageValue{Contributors: []*pb.ContributorValue{{Name: name}}}
	}
	for name, test := range map[string]struct {
		before, after pb.RiskValue
		decide        func(*lab, string)
		newRisks      []string
		lineage       *pb.LineageValue
		resetReason   string
	}{
		"the same risks":              {high, high, approvedByBea, nil, by("ada"), ""},
		"no risk any more":            {high, low, undecided, nil, nil, ""},
		"another risk of that level":  {high, high, approvedByBea, removed, nil, "wells"},
		"a risk where there was none": {low, high, undecided, nil, nil, "risk"},
		"a rewritten branch":          {high, high, approvedByBea, nil, &pb.LineageValue{Rewritten: true}, "force_push"},
		"the approver contributed":    {high, high, approvedByBea, nil, by("bea"), "bea"},
		"unknown contributors":        {high, high, approvedByBea, nil, &pb.LineageValue{ContributorsUnknown: true}, "bea"},
		"an override":                 {high, high, overridden, nil, &pb.LineageValue{Rewritten: true}, ""},
		"an override of less":         {high, high, overridden, removed, nil, "wells"},
	} {
		t.Run(name, func(t *testing.T) {
			l, id := overtaken(t, test.before, test.decide)
			m := l.replanning(id)
			m.Risk = test.after
			m.NewRisks = test.newRisks
			m.Lineage = test.lineage
			l.ok(l.lead(m))
			if test.resetReason == "" {
				l.run("production", id)
				return
			}
			var last *fsm.Event
			for e := range l.state.Undelivered("chat") {
				last = e
			}
			if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) > 0 || !strings.Contains(d.AskedAgain, test.resetReason) || last.AskedAgain != d.AskedAgain {
				t.Errorf("%v, %q, %+v", d.Approvals, d.AskedAgain, last)
			}
		})
	}
}

func TestReplayI5ApprovalsLapseAfterARollback(t *testing.T) {
	for _, decide := range []func(*lab, string){approvedByBea, overridden} {
		l, id := overtaken(t, pb.RiskValue_RISK_VALUE_HIGH, decide)
		l.raise(twelfthFormat)
		undone := l.ok(l.rollback("production", "")).DeploymentID
		l.run("production", "")
		if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) > 0 || !strings.Contains(d.AskedAgain, undone) {
			t.Errorf("%+v", d)
		}
	}
}

func TestApprovalNamesItsPlan(t *testing.T) {
	l, id := overtaken(t, pb.RiskValue_RISK_VALUE_HIGH, undecided)
	seen := &pb.ApproveCommand{DeploymentId: id, ExpectedPlanId: l.deployment(id).PlanID()}
	l.refused(l.submit("bea", seen), fsm.ClassPrecondition, "changed")
	m := l.replanning(id)
	m.Risk = pb.RiskValue_RISK_VALUE_HIGH
	l.ok(l.lead(m))
	l.refused(l.submit("bea", seen), fsm.ClassPrecondition, "changed")
	seen.ExpectedPlanId = l.deployment(id).PlanID()
	l.ok(l.submit("bea", seen))
	l.run("production", id)
}
