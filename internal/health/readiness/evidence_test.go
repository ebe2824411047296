package readiness

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestOneReadyVoterIsProof(t *testing.T) {
	own := &pb.PeerReport{NodeId: "a", Epoch: 1, ActivationIndex: 5, WithdrawalIndex: 20}
	overtaken := Ranking{Overtaken: true}
	led := Ranking{PeerLeads: true}
	for peer, want := range map[*pb.PeerReport]Ranking{
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 6}:                                       overtaken,
		{NodeId: "b", Ready: true, Epoch: 2, ActivationIndex: 1}:                                       overtaken,
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 5, WithdrawalIndex: 21}:                  overtaken,
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 5, WithdrawalIndex: 20, ErasureIndex: 9}: overtaken,
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 5, WithdrawalIndex: 19, ErasureIndex: 9}: {},
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 5, WithdrawalIndex: 20}:                  {},
		{NodeId: "b", Ready: true, Epoch: 1, ActivationIndex: 4, WithdrawalIndex: 21}:                  {},
		{NodeId: "b", Epoch: 2}: {},
		{NodeId: "b", Ready: true, Epoch: 2, Environment: "other"}: {},
		{NodeId: "replica", Ready: true, Epoch: 2}:                 {},
		{NodeId: "a", Ready: true, Epoch: 2}:                       {},
		{NodeId: "b", Ready: true, RaftContacts: []string{"c"}}:    led,
		{NodeId: "b", RaftContacts: []string{"c"}}:                 {},
	} {
		evidence := Evidence{Voters: []string{"a", "b", "c"}, Fresh: peerreport.Reports{peer}}
		if got := evidence.Rank(own); got != want {
			t.Errorf("with %v: %+v, want %+v", peer, got, want)
		}
	}
}

func TestRecordedReportsNeedAMajority(t *testing.T) {
	own := &pb.PeerReport{NodeId: "d"}
	evidence := Evidence{Voters: []string{"a", "b", "c", "d"}}
	for i, want := range []bool{false, false, true} {
		evidence.Recorded = append(evidence.Recorded, &pb.PeerReport{NodeId: evidence.Voters[i], Ready: true, ActivationIndex: 1})
		if got := evidence.Rank(own).Overtaken; got != want {
			t.Errorf("%d of 4 voters are recorded as ahead: %t", i+1, got)
		}
	}
	evidence.Fresh = peerreport.Reports{{NodeId: "a", ActivationIndex: 1}}
	if evidence.Rank(own).Overtaken {
		t.Error("the record of a voter counts although it reports that it is not ready")
	}
}

// smallClusters yields every cluster of four voters in which some run. Each has one of two activations and of two withdrawals,
// and may lack an environment.
func smallClusters(yield func(voters []string, running peerreport.Reports) bool) {
	const variants = 9 // the last one is dead
	voters := []string{"a", "b", "c", "d"}
	for combination := range uint64(variants*variants*variants*variants - 1) {
		var running peerreport.Reports
		for _, id := range voters {
			if variant := combination % variants; variant < variants-1 {
				running = append(running, &pb.PeerReport{
					NodeId: id, Ready: true, ActivationIndex: variant / 4, WithdrawalIndex: variant / 2 % 2, LacksEnvironment: variant%2 == 1,
				})
			}
			combination /= variants
		}
		if !yield(voters, running) {
			return
		}
	}
}

// I14 and I23. The nodes check themselves in turns, after the grace period, until nothing changes any more.
func TestExactlyTheBestNodesStayReady(t *testing.T) {
	score := func(r *pb.PeerReport) uint64 {
		points := 4*r.GetActivationIndex() + 2*r.GetWithdrawalIndex()
		if !r.GetLacksEnvironment() {
			points++
		}
		return points
	}
	for voters, running := range smallClusters {
		for range 2 {
			for _, own := range running {
				facts := Facts{Uptime: time.Hour, Probed: true, Leaderless: time.Hour, Ranking: Evidence{Voters: voters, Fresh: running}.Rank(own)}
				own.Ready = !facts.PeerServesMore && len(Check(facts, Ordinary))+len(Check(facts, Rollout)) == 0
				if !slices.ContainsFunc(running, (*pb.PeerReport).GetReady) {
					t.Fatalf("none of these is ready: %v", running)
				}
			}
		}
		for _, own := range running {
			isBest := !slices.ContainsFunc(running, func(r *pb.PeerReport) bool { return score(r) > score(own) })
			if own.GetReady() != isBest {
				t.Fatalf("%s is ready: %t, in %v", own.GetNodeId(), own.GetReady(), running)
			}
		}
	}
}
