package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/health/participation"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// conduct is how a node treats the requests of one step.
type conduct int

const (
	accepts conduct = iota
	acceptsLate
	rejects
	failsAtOnce
	hangs
)

// conducts has the conduct of some nodes. The others accept.
type conducts map[string]conduct

// stepper drives a Decider on simulated time.
type stepper struct {
	*rig
	decider *Decider
	uptime  time.Duration
	// ends has the running requests, by the uptime at which they end.
	ends map[time.Duration][]func()
}

func newStepper(t *testing.T) *stepper {
	s := &stepper{rig: newRig(t), decider: NewDecider(), ends: map[time.Duration][]func(){}}
	for _, id := range s.in.Voters {
		s.decider.Heard(id, &pb.GetNodeStatusResponse{NodeId: id, Incarnation: id + "1", Format: fsm.FormatVersion, NowMs: start}, start)
	}
	for _, commit := range []string{"c1", "c2"} {
		s.create(commit, commit)
		s.carryOut()
		s.finishOperation(nil, nil)
	}
	return s
}

func (s *stepper) step(staging, verification conducts) {
	const tick = 50 * time.Millisecond
	s.uptime += tick
	s.in.Now = start + s.uptime.Milliseconds()
	for _, end := range s.ends[s.uptime] {
		end()
	}
	actions := s.decider.Look(Observation{
		State: s.store.State(), Now: s.in.Now, Uptime: s.uptime, Voters: s.in.Voters, Members: s.in.Members,
		Silence: func(string) time.Duration { return 0 },
	})
	for _, action := range actions.Begin {
		if action.Proposal != nil {
			s.apply(action.Proposal)
			s.decider.Finish(action.Key, s.uptime, true)
		}
		q := action.Question
		if q == nil {
			continue
		}
		how := staging[q.Node]
		if q.Verify {
			how = verification[q.Node]
		}
		at := s.uptime + max(tick, map[conduct]time.Duration{acceptsLate: 5 * time.Second, hangs: requestTimeout}[how])
		s.ends[at] = append(s.ends[at], func() {
			s.decider.Finish(action.Key, s.uptime, how <= rejects)
			if how == rejects {
				s.decider.Answered(*q, Answer{Incarnation: q.Node + "1", Problems: []string{"no database"}})
			} else if how < rejects {
				s.decider.Answered(*q, Answer{Incarnation: q.Node + "1", Accepted: true})
			}
		})
	}
}

// finishOperation describes how the running operation ends, and after how many whole seconds.
func (s *stepper) finishOperation(staging, verification conducts) string {
	began := s.uptime
	for s.env().Operation != nil && s.uptime < time.Hour {
		s.step(staging, verification)
	}
	outcome := s.env().LastOutcome
	return fmt.Sprintf("serves %s after %d s, ok %t %s", s.env().Active.Commit, (s.uptime-began)/time.Second, outcome.OK, outcome.Message)
}

func (s *stepper) rollBack() {
	s.apply(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "prod", Reason: "wrong data"}}})
}

func TestRollbackNeedsOnlyAMajority(t *testing.T) {
	for name, test := range map[string]struct {
		staging, verification conducts
		want                  string
	}{
		"one hangs":                     {conducts{"c": hangs}, nil, "serves c1 after 1 s, ok true "},
		"one rejects":                   {conducts{"c": rejects}, nil, "serves c1 after 0 s, ok true c: no database"},
		"one rejects before a majority": {conducts{"b": acceptsLate, "c": rejects}, nil, "serves c1 after 5 s, ok true c: no database"},
		"two reject":                    {conducts{"b": rejects, "c": rejects}, nil, "serves c2 after 0 s, ok false b: no database"},
		"one rejects and one hangs":     {conducts{"b": hangs, "c": rejects}, nil, "serves c2 after 60 s, ok false c: no database"},
		"one hangs in verification":     {nil, conducts{"c": hangs}, "serves c1 after 1 s, ok true "},
		"one fails its verification":    {nil, conducts{"c": rejects}, "serves c1 after 0 s, ok true c: no database"},
		"two fail their verification":   {nil, conducts{"b": rejects, "c": rejects}, "serves c1 after 0 s, ok false b: no database; c: no database"},
	} {
		s := newStepper(t)
		s.rollBack()
		if got := s.finishOperation(test.staging, test.verification); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// A hung voter causes no event, so nothing else would make the leader skip it in time (I34).
func TestLeaderWakesWhenTheGracePeriodOfARollbackEnds(t *testing.T) {
	s := newStepper(t)
	s.rollBack()
	s.carryOut()
	s.answer(false, true, "a", "b")
	if wake := time.Duration(s.decide().Wake-s.in.Now) * time.Millisecond; wake != participation.RollbackGrace {
		t.Errorf("the leader wakes after %s", wake)
	}
}

func TestDeploymentSkipsAVoterUnlessItRejects(t *testing.T) {
	for how, want := range map[conduct]string{
		acceptsLate: "serves c3 after 5 s, ok true ",
		failsAtOnce: "serves c3 after 2 s, ok true ",
		hangs:       "serves c3 after 60 s, ok true ",
		rejects:     "serves c2 after 0 s, ok false c: no database",
	} {
		s := newStepper(t)
		s.create("c3", "c3")
		s.carryOut()
		if got := s.finishOperation(conducts{"c": how}, nil); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestStateMachineNeverSkipsARejectionOfADeployment(t *testing.T) {
	s := newStepper(t)
	s.create("c3", "c3")
	s.carryOut()
	s.answer(false, true, "a", "b")
	s.answer(false, false, "c")
	command := s.decide().Proposals[0].Payload
	command.GetRecordStaging().Lagging = []string{"c"}
	if d := s.apply(command).DeploymentID; s.store.State().Deployment(d).State != fsm.Failed {
		t.Error("the deployment continues")
	}
}

func TestVoterThatFailsStatusCallsBecomesUnavailable(t *testing.T) {
	s := newStepper(t)
	for failures := 1; failures <= 3; failures++ {
		s.decider.Heard("c", nil, s.in.Now)
		s.step(nil, nil)
		if available := s.store.State().Node("c").Available; available != (failures < 3) {
			t.Errorf("available after %d failures: %t", failures, available)
		}
	}
}

// The node may have been downgraded since its last report.
func TestFormatWaitsForAMemberThatRespondsOnlyToRaft(t *testing.T) {
	for silentMs, rises := range map[int64]bool{0: false, 5000: true} {
		r := newRigIn(t, format.Floor)
		r.in.Format = fsm.FormatVersion
		for _, id := range r.in.Voters {
			status := &pb.GetNodeStatusResponse{NodeId: id, Incarnation: id + "1", Format: fsm.FormatVersion}
			r.in.Peers[id] = Peer{Status: status}
			r.apply(observe(report(status)))
		}
		r.in.Peers["c"] = Peer{Status: r.in.Peers["c"].Status, SilentMs: silentMs, failedCalls: 3}
		r.apply(observe(&pb.ObserveNode{NodeId: "c", Incarnation: "c1"}))
		if decided := r.show(r.decide()); strings.Contains(decided, "RaiseFormat") != rises {
			t.Errorf("silent for %d ms: %s", silentMs, decided)
		}
	}
}
