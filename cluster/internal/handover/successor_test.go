package handover

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

const milli = time.Millisecond

// surveyOf names the responses a, b, c and so on.
func surveyOf(voters int, responses ...voterReport) Survey {
	for i := range responses {
		responses[i].server.ID = raft.ServerID(fmt.Sprintf("%c", 'a'+i))
	}
	return Survey{voters: voters, responses: responses}
}

func currentVoter(write time.Duration) voterReport {
	return voterReport{write: write, measured: true, upToDate: true}
}

func TestSlowLeaderChoosesAMuchFasterVoter(t *testing.T) {
	fast := currentVoter(milli)
	slow := currentVoter(600 * milli)
	lagging := voterReport{write: milli, measured: true}
	unmeasured := voterReport{upToDate: true}
	heldDown := voterReport{write: milli, measured: true, upToDate: true, heldDown: true}
	for name, c := range map[string]struct {
		own    time.Duration
		survey Survey
		want   raft.ServerID
	}{
		"the faster of two":            {600 * milli, surveyOf(3, currentVoter(90*milli), fast), "b"},
		"all are slow":                 {600 * milli, surveyOf(3, slow, slow), ""},
		"somewhat faster":              {600 * milli, surveyOf(3, currentVoter(200*milli), slow), ""},
		"less slow":                    {5 * time.Second, surveyOf(3, slow, slow), "a"},
		"recovered meanwhile":          {0, surveyOf(3, fast, fast), ""},
		"lagging":                      {600 * milli, surveyOf(3, lagging, slow), ""},
		"no measurement":               {600 * milli, surveyOf(3, unmeasured, slow), ""},
		"held down":                    {600 * milli, surveyOf(3, heldDown, slow), ""},
		"a held-down node votes":       {5 * time.Second, surveyOf(3, heldDown, fast), "b"},
		"the leader's vote is in time": {600 * milli, surveyOf(3, fast), "a"},
		"the leader's vote is late":    {5 * time.Second, surveyOf(3, fast), ""},
		"a follower's vote is late":    {5 * time.Second, surveyOf(3, fast, currentVoter(1900*milli)), ""},
		"two of five":                  {5 * time.Second, surveyOf(5, fast, fast), ""},
		"three of five":                {5 * time.Second, surveyOf(5, slow, fast, slow), "b"},
	} {
		c.survey.leaderWrite = c.own
		if got, found := chooseSuccessor(Request{Trigger: SlowDisk}, c.survey); got.server.ID != c.want || found != (c.want != "") {
			t.Errorf("%s: %q, want %q", name, got.server.ID, c.want)
		}
	}
}

func TestBestVoterHasTheBestKnownDisk(t *testing.T) {
	unmeasured := voterReport{upToDate: true}
	heldDown := voterReport{write: milli, measured: true, upToDate: true, heldDown: true}
	for name, survey := range map[string]Survey{
		"fast before unknown":    surveyOf(3, unmeasured, currentVoter(10*milli)),
		"fast before held down":  surveyOf(3, heldDown, currentVoter(10*milli)),
		"unknown before slow":    surveyOf(3, currentVoter(600*milli), unmeasured),
		"current before lagging": surveyOf(3, voterReport{write: milli, measured: true}, currentVoter(600*milli)),
	} {
		if got, _ := chooseSuccessor(Request{Trigger: Planned}, survey); got.server.ID != "b" {
			t.Errorf("%s: %q", name, got.server.ID)
		}
	}
}

// The triggers differ only in which voters they accept (I32).
func TestEachTriggerAcceptsItsSuccessors(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Request, *voterReport)
		want   []Trigger
	}{
		"sound":        {func(*Request, *voterReport) {}, []Trigger{Planned, Impaired, SlowDisk, Stalled, StuckTask}},
		"no candidate": {func(r *Request, _ *voterReport) { r.Candidates = nil }, []Trigger{Planned, SlowDisk, Stalled, StuckTask}},
		"equally slow": {func(_ *Request, v *voterReport) { v.write = 600 * milli }, []Trigger{Planned, Impaired, Stalled, StuckTask}},
		"impaired":     {func(_ *Request, v *voterReport) { v.impaired = true }, []Trigger{Planned, Impaired, Stalled, StuckTask}},
		"held down":    {func(_ *Request, v *voterReport) { v.heldDown = true }, []Trigger{Planned, Stalled, StuckTask}},
		"stuck": {func(_ *Request, v *voterReport) {
			v.heldDown = true
			v.impaired = true
		}, []Trigger{Planned, Stalled}},
		"held down, during a rollback": {
			func(r *Request, v *voterReport) {
				r.rollbackWaits = true
				v.heldDown = true
			},
			[]Trigger{Planned, Impaired, SlowDisk, Stalled, StuckTask},
		},
		"stuck, during a rollback": {
			func(r *Request, v *voterReport) {
				r.rollbackWaits = true
				v.heldDown = true
				v.impaired = true
			},
			[]Trigger{Planned, Stalled},
		},
		"lagging": {func(_ *Request, v *voterReport) { v.upToDate = false }, nil},
	} {
		var got []Trigger
		for trigger := range triggerCount {
			request := Request{Trigger: trigger, Candidates: []string{"a"}}
			survey := surveyOf(3, currentVoter(milli))
			survey.leaderWrite = 600 * milli
			test.change(&request, &survey.responses[0])
			if _, found := chooseSuccessor(request, survey); found {
				got = append(got, trigger)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: accepted by the triggers %v, want %v", name, got, test.want)
		}
	}
}
