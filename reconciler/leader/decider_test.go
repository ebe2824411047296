package leader

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// A failed action backs off, and no action runs twice at once.
func TestFailedActionsBackOff(t *testing.T) {
	p := NewDecider()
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
	p.begin(&actions, retryBackoff/2, Action{Key: "k"})
	if !actions.Resting || len(actions.Begin) != 0 {
		t.Errorf("it does not rest: %+v", actions)
	}
	if p.Begin("k", retryBackoff-1) || !p.Begin("k", retryBackoff) {
		t.Error("it begins too early, or too late")
	}
}

// look runs a decider on the rig's state, a while after the start. The clocks of all nodes are right.
func (r *rig) look(p *Decider, uptime time.Duration, silence time.Duration) (keys []string, actions Actions) {
	now := start + uptime.Milliseconds()
	for _, id := range r.in.Voters {
		p.Heard(id, &pb.GetNodeStatusResponse{NodeId: id, Incarnation: id + "1", Format: fsm.FormatVersion, NowMs: now}, now)
	}
	actions = p.Look(Observation{State: r.store.State(), Now: now, Uptime: uptime, Voters: r.in.Voters, Members: r.in.Members, Silence: func(string) time.Duration { return silence }})
	for _, a := range actions.Begin {
		keys = append(keys, a.Key)
	}
	return keys, actions
}

func TestDeciderBeginsEachActionOnce(t *testing.T) {
	r := newRig(t)
	p := NewDecider()
	r.create("c1", "one")
	p.Seen(map[string]Sighting{"prod": {Head: "c1"}})
	r.apply(&pb.Payload{Command: &pb.Payload_ObserveHead{ObserveHead: &pb.ObserveHead{Branch: "main", Head: "c1", Environments: []string{"prod"}}}})
	op := r.store.State().Index() + 1
	for i, want := range []string{"env/prod", "", fmt.Sprintf("ask/prod/%d/a/false ask/prod/%[1]d/b/false ask/prod/%[1]d/c/false", op), ""} {
		keys, actions := r.look(p, 0, 500*time.Millisecond)
		if strings.Join(keys, " ") != want || actions.Wake != 1500*time.Millisecond || actions.Time != start {
			t.Fatalf("look %d: %q, %+v", i, keys, actions)
		}
		switch i {
		case 0:
			r.apply(actions.Begin[0].Proposal)
		case 1: // nothing is decided about an environment until the result of its last decision is known
			p.Finish("env/prod", 0, true)
		}
	}
}

func TestDeciderFollowsItsCandidates(t *testing.T) {
	r := newRig(t)
	p := NewDecider()
	outdated := r.candidate("c1", "one")
	outdated.BasedOn = "another version"
	p.Polled(Poll{Branch: "main", Head: "c1"}, []*Candidate{outdated})
	if _, actions := r.look(p, 0, 0); !slices.Equal(actions.Reread, []string{"main"}) || p.inputs(Observation{State: r.store.State()}).heads["main"] != "c1" {
		t.Errorf("%+v", actions)
	}
	compared := r.candidate("c1", "one")
	comparing := *compared
	comparing.comparison = &comparison{}
	p.Found([]*Candidate{&comparing})
	if keys, _ := r.look(p, 0, 0); len(keys) > 0 {
		t.Errorf("before its features are compared: %q", keys)
	}
	p.Found([]*Candidate{compared})
	if keys, _ := r.look(p, 0, 0); !slices.Equal(keys, []string{"upload/" + compared.Digest}) {
		t.Errorf("afterwards: %q", keys)
	}
	p.Refused(compared, &fsm.Refusal{Reason: "too_large", Message: "it is too large"})
	_, actions := r.look(p, 0, 0)
	prototest.Has(t, actions.Begin[0].Proposal, `create_deployment { reason_code: "too_large" problems: "it is too large" }`)
}

func TestI21NewLeaderStartsNothingUntilItsFirstPollIsRecorded(t *testing.T) {
	for _, code := range []string{"", "unavailable"} {
		r := newRig(t)
		p := NewDecider()
		r.create("c1", "one")
		if keys, _ := r.look(p, 0, 0); len(keys) > 0 {
			t.Fatalf("before the poll: %q", keys)
		}
		p.Polled(Poll{Branch: "main", Head: "c2", Code: code}, nil)
		keys, actions := r.look(p, 0, 0)
		if strings.Join(keys, " ") != "poll/main" {
			t.Fatalf("before the poll is recorded: %q", keys)
		}
		r.apply(actions.Begin[0].Proposal)
		p.Executed(actions.Begin[0].Proposal)
		if keys, _ := r.look(p, 0, 0); !slices.Contains(keys, "env/prod") {
			t.Errorf("after a poll with the code %q: %q", code, keys)
		}
	}
}
