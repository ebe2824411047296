package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// reviewOf returns a review of a deployment in production with a current fence. Each word is a key that two people have to
// approve. One that ends in "!" is explicit, and one that begins with "~" is in the context.
func (l *lab) reviewOf(id string, words ...string) *pb.ReviewValue {
	value := &pb.ReviewValue{DeploymentId: id, Fence: []*pb.SequenceValue{{Environment: "production", Sequence: l.env("production").Sequence}}}
	for _, word := range words {
		if key, isContext := strings.CutPrefix(word, "~"); isContext {
			value.Context = append(value.Context, key)
			continue
		}
		key, explicit := strings.CutSuffix(word, "!")
		value.Reasons = append(value.Reasons, &pb.ReasonValue{Code: "any", Key: key, Message: "because " + key, Approvers: 2, Explicit: explicit})
	}
	return value
}

func (l *lab) review(id string, words ...string) {
	l.t.Helper()
	l.ok(l.lead(&pb.StoreReviews{Environment: "production", Reviews: []*pb.ReviewValue{l.reviewOf(id, words...)}}))
}

// reviewedByHand returns a lab whose only deployment has a review with some keys.
func reviewedByHand(t *testing.T, words ...string) (l *lab, id string) {
	l = newLab(t)
	l.ownReviews = true
	return l, l.commit("production", "c1", func(m *pb.CreateDeployment) { m.Review = l.reviewOf("", words...) })
}

func (l *lab) beginReviewed(id string, review *pb.ReviewValue, ends ...*pb.RefusalEndValue) fsm.Result {
	m := &pb.BeginStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: id, Review: review, Ends: ends}
	for n := range l.state.Nodes() {
		m.Voters = append(m.Voters, n.ID)
		m.Participants = append(m.Participants, &pb.ParticipantValue{NodeId: n.ID, Incarnation: n.Incarnation})
	}
	return l.lead(m)
}

// I5. In a script, "@a,b" is a review with these keys, "admin" an override, "-ann" takes an approval back, and any other word
// is an approver.
func TestI5EachKeyNeedsEnoughApprovalsOrAnOverride(t *testing.T) {
	for script, want := range map[string]fsm.DeploymentState{
		"@a ann":                    fsm.AwaitingApproval,
		"@a ann ANN":                fsm.AwaitingApproval,
		"@a ann bob":                fsm.Pending,
		"@a ann bob -bob":           fsm.AwaitingApproval,
		"@a ann bob @a,b":           fsm.AwaitingApproval,
		"@a ann bob @a,b ann":       fsm.AwaitingApproval,
		"@a ann bob @a,b ann cyd":   fsm.Pending,
		"@a ann bob @a,b @a":        fsm.Pending,
		"@a ann @b bob @a,b cyd":    fsm.Pending,
		"@a ann @":                  fsm.Pending,
		"@a,~x ann bob @a":          fsm.Pending,
		"@a ann bob @a,~x":          fsm.AwaitingApproval,
		"@a,~x ann @a,~y bob":       fsm.AwaitingApproval,
		"@a,~x ann @a,~y bob @a":    fsm.Pending,
		"@a,~x ann @b,~y ann @a,~y": fsm.AwaitingApproval,
		"@a admin":                  fsm.Pending,
		"@a admin @a,b":             fsm.AwaitingApproval,
		"@a admin @a,b @a":          fsm.Pending,
		"@a admin -admin":           fsm.Pending,
	} {
		l, id := reviewedByHand(t)
		for word := range strings.FieldsSeq(script) {
			switch {
			case word[0] == '@':
				l.review(id, strings.FieldsFunc(word[1:], func(r rune) bool { return r == ',' })...)
			case word[0] == '-':
				l.submit(word[1:], &pb.UnapproveCommand{DeploymentId: id})
			case word == "admin":
				overridden(l, id)
			default:
				l.ok(l.approve(word, id))
			}
		}
		if d := l.deployment(id); d.State != want {
			t.Errorf("%s: the deployment is %s with %d of %d approvals, want %s", script, d.State, len(d.Approvals), d.Required, want)
		}
	}
}

// An override passes a pause only while it covers the review.
func TestOverrideLapsesWithANewKey(t *testing.T) {
	l, id := reviewedByHand(t, "a")
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "census"}))
	overridden(l, id)
	l.review(id, "a", "b")
	l.ok(l.approve("ann", id))
	l.ok(l.approve("bob", id))
	l.refused(l.beginReviewed(id, l.reviewOf(id, "a", "b")), fsm.ClassPrecondition, fsm.CodePaused)
	l.review(id, "a")
	l.ok(l.beginReviewed(id, l.reviewOf(id, "a")))
}

func TestI39ExplicitReasonIsAcceptedOnlyByItsKey(t *testing.T) {
	for _, override := range []bool{false, true} {
		l, id := reviewedByHand(t, "a", "b!", "c!")
		command := &pb.ApproveCommand{DeploymentId: id, Override: override, Reason: "outage", AcceptedKeys: []string{"b", "other"}}
		result := l.submit("ann", command)
		l.refused(result, fsm.ClassPrecondition, fsm.CodeReasonNotAccepted)
		if message := result.Refusal.Message; !strings.Contains(message, "because c (--accept c)") || strings.Contains(message, "because b") {
			t.Errorf("the refusal says %q", message)
		}
		command.AcceptedKeys = []string{"c", "b"}
		l.ok(l.submit("ann", command))
		if keys := l.deployment(id).Decisions[0].Keys; !slices.Equal(keys, []string{"a", "b", "c"}) {
			t.Errorf("the decision covers %q", keys)
		}
	}
}

func TestOverrideOfARetryCoversOnlyAcceptedExplicitReasons(t *testing.T) {
	for accepted, want := range map[string]fsm.DeploymentState{"": fsm.AwaitingApproval, "b": fsm.AwaitingApproval, "b c": fsm.Pending} {
		l, id := reviewedByHand(t, "a", "b!", "~x")
		l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: id, Reason: "wrong"}))
		l.ok(l.submit("admin", &pb.RetryCommand{DeploymentId: id, Override: true, Reason: "outage", AcceptedKeys: strings.Fields(accepted)}))
		l.refused(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "now"}), fsm.ClassPrecondition, fsm.CodeChanged)
		l.review(id, "a", "b!", "c!", "~x", "~y")
		l.is(id, want)
		l.review(id, "a", "b!", "c!", "~x", "~y", "~z") // it covers only the first review
		l.is(id, fsm.AwaitingApproval)
	}
}

func TestI10ReviewIsFenced(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	id := l.commit("production", "c1")
	l.upload("c2")
	l.ownReviews = true
	l.refused(l.lead(l.creation("production", "c2", "c2")), fsm.ClassAborted, fsm.CodeStaleSequence)
	l.refused(l.beginReviewed(id, nil), fsm.ClassAborted, fsm.CodeStaleSequence)
	l.refused(l.beginReviewed(id, l.reviewOf(id, "a key that was not stored yet")), fsm.ClassPrecondition, fsm.CodeNotApproved)

	review := l.reviewOf(id)
	review.Fence = append(review.Fence, &pb.SequenceValue{Environment: "staging", Sequence: l.env("staging").Sequence})
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "a decision"}))
	creation := l.creation("production", "c2", "c2")
	creation.Review = review
	l.refused(l.lead(creation), fsm.ClassAborted, fsm.CodeStaleSequence)
	l.refused(l.beginReviewed(id, review), fsm.ClassAborted, fsm.CodeStaleSequence)
	l.refused(l.lead(&pb.StoreReviews{Environment: "production", Reviews: []*pb.ReviewValue{review}}), fsm.ClassAborted, fsm.CodeStaleSequence)
}

func TestNewKeyIsAnnouncedOnceWithItsSentence(t *testing.T) {
	l := newLab(t)
	changed := settings(environment("production", plainPolicy()))
	changed.Notifications = []*pb.NotificationValue{hook("chat")}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: changed}))
	id := l.commit("production", "c1")
	l.ownReviews = true
	l.review(id, "a", "~x")
	l.review(id, "a")
	l.review(id, "a", "b!")
	l.review(id)
	var got []string
	for e := range l.state.Undelivered("chat") {
		got = append(got, e.Kind.String()+": "+e.Review)
	}
	if want := []string{"approval: because a", "approval: because a\nbecause b", "approved: "}; !slices.Equal(got, want) {
		t.Errorf("the events are %q, want %q", got, want)
	}
}

// I5. The leader's rules are those of internal/change/review here.
func TestI5ApprovalCoversItsPolicyPlanAndApprover(t *testing.T) {
	contributors := &pb.LineageValue{Contributors: []*pb.ContributorValue{{Name: "bea"}}}
	for name, test := range map[string]struct {
		alter func(*pb.ReplanDeployment)
		want  fsm.DeploymentState
	}{
		"the same plan":            {func(*pb.ReplanDeployment) {}, fsm.Pending},
		"another risk":             {func(m *pb.ReplanDeployment) { m.Risks = []byte("12345678") }, fsm.AwaitingApproval},
		"a rewritten branch":       {func(m *pb.ReplanDeployment) { m.Lineage = &pb.LineageValue{Rewritten: true} }, fsm.AwaitingApproval},
		"the approver contributed": {func(m *pb.ReplanDeployment) { m.Lineage = contributors }, fsm.AwaitingApproval},
		"unknown contributors":     {func(m *pb.ReplanDeployment) { m.Lineage = &pb.LineageValue{ContributorsUnknown: true} }, fsm.AwaitingApproval},
	} {
		t.Run(name, func(t *testing.T) {
			l, id := overtaken(t, pb.RiskValue_RISK_VALUE_HIGH, approvedByBea)
			m := l.replanning(id)
			m.Risk = pb.RiskValue_RISK_VALUE_HIGH
			test.alter(m)
			l.ok(l.lead(m))
			l.is(id, test.want)
		})
	}
}

func TestI21ReplacementAtAGateHasToBeAccepted(t *testing.T) {
	g := newLayered(t, withApproval)
	id := g.push(mistake, mistake)
	approvedByBea(g.lab, id)
	g.push(mistake, correction)
	g.is(id, fsm.AwaitingApproval)
	g.refused(g.approve("bea", id), fsm.ClassPrecondition, fsm.CodeReasonNotAccepted)
	g.ok(g.submit("bea", &pb.ApproveCommand{DeploymentId: id, AcceptedKeys: reviewtest.ExplicitKeys(g.state, id)}))
	g.closed(id)
	g.watch(hour)
	g.run("production", id)
}

// At a gate wait an approved mistake and its approved correction, and a third commit changes that layer.
func TestI21NewestApprovedDeploymentKeepsItsPlaceAtAGate(t *testing.T) {
	g := newLayered(t, withApproval)
	older := g.both(mistake)
	approvedByBea(g.lab, older)
	newer := g.both(correction)
	approvedByBea(g.lab, newer)
	g.ownReviews = true
	third := g.commit("production", "c9", func(m *pb.CreateDeployment) {
		m.Review = g.reviewOf("", "policy")
		m.OtherReviews = []*pb.ReviewValue{g.reviewOf(older, "corrected!"), g.reviewOf(newer, "corrected!")}
	})
	if waiting := g.env("production").Waiting; !slices.Equal(waiting, []string{newer, third}) {
		t.Errorf("%q wait, want %s and %s", waiting, newer, third)
	}
}

// I5: no upgrade starts a deployment, and an earlier approval covers no explicit reason.
func TestFormat13DeploymentsAreReviewedAfterTheUpgrade(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)), environment("staging", plainPolicy()))
	approved := l.commit("production", "c1")
	approvedByBea(l, approved)
	corrected := l.commit("staging", "c1")
	l.ok(l.lead(&pb.CompareHead{
		Environment: "staging", ExpectedSequence: l.env("staging").Sequence, Corrections: []*pb.CorrectionValue{{DeploymentId: corrected, Digest: "x"}},
	}))
	l.is(corrected, fsm.AwaitingApproval)
	l.raise(format.Reviews)
	if d := l.is(corrected, fsm.AwaitingApproval); !slices.Equal(d.Review.ExplicitKeys(), []string{"upgraded"}) || d.Corrected != "" {
		t.Errorf("the review is %+v, and the flag %q", d.Review, d.Corrected)
	}
	if d := l.is(approved, fsm.Pending); len(d.Approvals) != 1 || d.Approvals[0].Approver != "bea" {
		t.Errorf("the approvals are %+v", d.Approvals)
	}
	l.ownReviews = true
	l.review(approved, "held!")
	l.is(approved, fsm.AwaitingApproval)
}
