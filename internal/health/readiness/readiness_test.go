package readiness

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestCheck(t *testing.T) {
	const second, hour = time.Second, time.Hour
	for name, test := range map[string]struct {
		facts Facts
		// want has the reasons of the checks Ordinary, Current and Rollout.
		want string
	}{
		"healthy":                 {Facts{Uptime: hour, WasReady: true, HasLeader: true}, "[] [] []"},
		"briefly behind":          {Facts{WasReady: true, HasLeader: true, MajorityAhead: true, Lag: 4 * second}, "[] [] []"},
		"outdated":                {Facts{WasReady: true, HasLeader: true, MajorityAhead: true, Lag: 5 * second}, "[outdated] [outdated] [outdated]"},
		"behind without evidence": {Facts{Uptime: hour, Probed: true, HasLeader: true, Lag: hour}, "[] [] []"},
		"in an election":          {Facts{Uptime: hour, Probed: true, Leaderless: 9 * second}, "[] [] []"},
		"isolated":                {Facts{Uptime: hour, Probed: true, Leaderless: 10 * second}, "[] [no-leader] []"},
		"after a slow start":      {Facts{Uptime: hour, ProbingFor: second, HasLeader: true}, "[starting] [starting] [starting]"},
		"probes are unanswered":   {Facts{Uptime: 2 * second, ProbingFor: 2 * second}, "[] [] [no-leader-yet]"},
		"outdated at the start":   {Facts{Uptime: hour, Probed: true, HasLeader: true, MajorityAhead: true}, "[outdated] [outdated] [outdated]"},
		"not promoted":            {Facts{Uptime: hour, Probed: true, HasLeader: true, AwaitsVote: true}, "[] [] [no-vote-yet]"},
		"nobody can promote it":   {Facts{Uptime: hour, Probed: true, AwaitsVote: true}, "[] [] []"},
	} {
		if got := fmt.Sprint(Check(test.facts, Ordinary), Check(test.facts, Current), Check(test.facts, Rollout)); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func TestMajorityAheadCountsOnlyReadyVotersWithALaterVersion(t *testing.T) {
	own := &pb.PeerReport{Environment: "prod", Epoch: 1, ActivationIndex: 5}
	ahead := &pb.PeerReport{NodeId: "a", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 6}
	for second, want := range map[*pb.PeerReport]bool{
		{NodeId: "b", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 6}:                  true,
		{NodeId: "b", Ready: true, Environment: "prod", Epoch: 2, ActivationIndex: 1}:                  true,
		{NodeId: "b", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 5}:                  false,
		{NodeId: "b", Ready: false, Environment: "prod", Epoch: 1, ActivationIndex: 6}:                 false,
		{NodeId: "b", Ready: true, Environment: "test", Epoch: 1, ActivationIndex: 6}:                  false,
		{NodeId: "b", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 5, ErasureIndex: 9}: true,
		{NodeId: "b", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 4, ErasureIndex: 9}: false,
		{NodeId: "replica", Ready: true, Environment: "prod", Epoch: 1, ActivationIndex: 6}:            false,
	} {
		if got := MajorityAhead(own, []string{"a", "b", "c"}, peerreport.Reports{ahead, second}); got != want {
			t.Errorf("with %v: %t", second, got)
		}
	}
}

func TestHalfOfTheVotersAreNoMajority(t *testing.T) {
	voters := []string{"a", "b", "c", "d"}
	var ahead peerreport.Reports
	for i, want := range []bool{false, false, true} {
		ahead = append(ahead, &pb.PeerReport{NodeId: voters[i], Ready: true, ActivationIndex: 1})
		if got := MajorityAhead(&pb.PeerReport{}, voters, ahead); got != want {
			t.Errorf("%d of 4 voters are ahead: %t", len(ahead), got)
		}
	}
}

// Each of five voters is dead, or serves one of three activations, and has done so for long.
func TestSomeRunningNodeIsAlwaysReady(t *testing.T) {
	voters := []string{"a", "b", "c", "d", "e"}
	for combination := uint64(1); combination < 1<<10; combination++ {
		var running peerreport.Reports
		for i, id := range voters {
			if index := combination >> (2 * i) % 4; index > 0 {
				running = append(running, &pb.PeerReport{NodeId: id, ActivationIndex: index, ErasureIndex: 3 - index, Ready: true})
			}
		}
		ready := func(own *pb.PeerReport) bool {
			facts := Facts{Uptime: time.Hour, Probed: true, Leaderless: time.Hour, MajorityAhead: MajorityAhead(own, voters, running)}
			return len(Check(facts, Ordinary))+len(Check(facts, Rollout)) == 0
		}
		if !slices.ContainsFunc(running, ready) {
			t.Errorf("none of these is ready: %v", running)
		}
	}
}
