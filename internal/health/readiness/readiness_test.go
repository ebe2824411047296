package readiness

import (
	"fmt"
	"testing"
	"time"
)

func TestCheck(t *testing.T) {
	const (
		second = time.Second
		hour   = time.Hour
	)
	overtaken := Ranking{Overtaken: true}
	led := Ranking{PeerLeads: true}
	for name, test := range map[string]struct {
		facts Facts
		// want has the reasons of the checks Ordinary, Current and Rollout.
		want string
	}{
		"healthy":                 {Facts{Uptime: hour, WasReady: true, HasLeader: true}, "[] [] []"},
		"briefly behind":          {Facts{WasReady: true, HasLeader: true, Ranking: overtaken, Lag: 4 * second}, "[] [] []"},
		"outdated":                {Facts{WasReady: true, HasLeader: true, Ranking: overtaken, Lag: 5 * second}, "[outdated] [outdated] [outdated]"},
		"behind without evidence": {Facts{Uptime: hour, Probed: true, HasLeader: true, Lag: hour}, "[] [] []"},
		"in an election":          {Facts{Uptime: hour, Probed: true, Leaderless: 9 * second}, "[] [] []"},
		"isolated":                {Facts{Uptime: hour, Probed: true, Leaderless: 10 * second}, "[] [no-leader] []"},
		"outside the quorum":      {Facts{Uptime: hour, Probed: true, Ranking: led, Leaderless: 10 * second}, "[] [no-leader] [no-leader]"},
		"its leader has died":     {Facts{Uptime: hour, Probed: true, Ranking: led, Leaderless: 5 * second}, "[] [] []"},
		"after a slow start":      {Facts{Uptime: hour, ProbingFor: second, HasLeader: true}, "[starting] [starting] [starting]"},
		"probes are unanswered":   {Facts{Uptime: 2 * second, ProbingFor: 2 * second}, "[] [] [no-leader-yet]"},
		"outdated at the start":   {Facts{Uptime: hour, Probed: true, HasLeader: true, Ranking: overtaken}, "[outdated] [outdated] [outdated]"},
		"not promoted":            {Facts{Uptime: hour, Probed: true, HasLeader: true, AwaitsVote: true}, "[] [] [no-vote-yet]"},
		"nobody can promote it":   {Facts{Uptime: hour, Probed: true, AwaitsVote: true}, "[] [] []"},
	} {
		if got := fmt.Sprint(Check(test.facts, Ordinary), Check(test.facts, Current), Check(test.facts, Rollout)); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
