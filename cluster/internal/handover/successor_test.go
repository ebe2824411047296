package handover

import (
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

const milli = time.Millisecond

func TestSustainedWriteIgnoresBursts(t *testing.T) {
	for name, c := range map[string]struct {
		latency storage.Latency
		want    time.Duration
	}{
		"fast":                       {storage.Latency{Last: milli, Min: milli}, 0},
		"a burst of slow writes":     {storage.Latency{Last: 300 * milli, Min: 200 * milli, SlowFor: time.Second}, 0},
		"two slow writes, far apart": {storage.Latency{Last: 300 * milli, Min: milli, SlowFor: time.Minute}, 0},
		"a short stall":              {storage.Latency{Last: milli, Pending: 2 * time.Second}, 0},
		"slow for the period":        {storage.Latency{Last: 900 * milli, Min: 600 * milli, SlowFor: 3 * time.Second}, 600 * milli},
		"a long stall":               {storage.Latency{Last: milli, Pending: 4 * time.Second}, 4 * time.Second},
		"one very slow write":        {storage.Latency{Last: 5 * time.Second, Min: milli, SlowFor: 5 * time.Second}, 5 * time.Second},
	} {
		if got := sustainedWrite(c.latency, 3*time.Second); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// surveyOf names the answers a, b, c and so on.
func surveyOf(voters int, answers ...voterDisk) Survey {
	for i := range answers {
		answers[i].server.ID = raft.ServerID(fmt.Sprintf("%c", 'a'+i))
	}
	return Survey{voters: voters, answers: answers}
}

func currentVoter(write time.Duration) voterDisk {
	return voterDisk{write: write, measured: true, current: true}
}

func TestSlowLeaderChoosesAMuchFasterVoter(t *testing.T) {
	fast, slow := currentVoter(milli), currentVoter(600*milli)
	lagging := voterDisk{write: milli, measured: true}
	olderBuild := voterDisk{current: true}
	heldDown := voterDisk{write: milli, measured: true, current: true, heldDown: true}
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
		"older build":                  {600 * milli, surveyOf(3, olderBuild, slow), ""},
		"held down":                    {600 * milli, surveyOf(3, heldDown, slow), ""},
		"a held-down node votes":       {5 * time.Second, surveyOf(3, heldDown, fast), "b"},
		"the leader's vote is in time": {600 * milli, surveyOf(3, fast), "a"},
		"the leader's vote is late":    {5 * time.Second, surveyOf(3, fast), ""},
		"a follower's vote is late":    {5 * time.Second, surveyOf(3, fast, currentVoter(1900*milli)), ""},
		"two of five":                  {5 * time.Second, surveyOf(5, fast, fast), ""},
		"three of five":                {5 * time.Second, surveyOf(5, slow, fast, slow), "b"},
	} {
		if got, found := fasterVoter(c.survey, c.own); got.server.ID != c.want || found != (c.want != "") {
			t.Errorf("%s: %q, want %q", name, got.server.ID, c.want)
		}
	}
}

func TestBestVoterHasTheBestKnownDisk(t *testing.T) {
	olderBuild := voterDisk{current: true}
	heldDown := voterDisk{write: milli, measured: true, current: true, heldDown: true}
	for name, survey := range map[string]Survey{
		"fast before unknown":    surveyOf(3, olderBuild, currentVoter(10*milli)),
		"fast before held down":  surveyOf(3, heldDown, currentVoter(10*milli)),
		"unknown before slow":    surveyOf(3, currentVoter(600*milli), olderBuild),
		"current before lagging": surveyOf(3, voterDisk{write: milli, measured: true}, currentVoter(600*milli)),
	} {
		if got, _ := survey.Best(); got.server.ID != "b" {
			t.Errorf("%s: %q", name, got.server.ID)
		}
	}
}

func TestHoldDownDoublesAndIsForgotten(t *testing.T) {
	var h holdDown
	now := time.Now()
	yields := func(want time.Duration) {
		t.Helper()
		h.begin(now)
		h.begin(now) // a second attempt is no second turn
		if !h.active(now.Add(want-time.Second)) || h.active(now.Add(want)) {
			t.Errorf("held down for %s, want %s", h.until.Sub(now), want)
		}
		now = now.Add(want + time.Second)
	}
	for _, seconds := range []time.Duration{30, 60, 120, 240, 480, 960, 1800, 1800} {
		yields(seconds * time.Second)
	}
	now = now.Add(time.Hour)
	yields(30 * time.Second)
}
