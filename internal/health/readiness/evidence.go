package readiness

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Evidence is what a node knows about the voters.
type Evidence struct {
	Voters []string
	// Fresh has the voters' own reports. One of them is proof enough.
	Fresh peerreport.Reports
	// Recorded has what the replicated state says about them. It may describe a node that has just died, so it takes a majority.
	Recorded peerreport.Reports
}

// Ranking is how a node compares with the ready voters. Each field needs a ready voter that is strictly better, so the
// best node is always ready (I14).
type Ranking struct {
	// Overtaken means that a ready voter serves a later version.
	Overtaken bool
	// PeerServesMore means that the node lacks an environment, and that a ready voter lacks none, and is not behind it.
	// Otherwise that environment does not make the node unready.
	PeerServesMore bool
	// PeerLeads means that the node is a voter, and that another voter is ready and leads.
	PeerLeads bool
}

// Rank compares a node's own report with the evidence.
func (e Evidence) Rank(own *pb.PeerReport) Ranking {
	isAhead := func(r *pb.PeerReport) bool { return CompareVersions(r, own) > 0 }
	servesAll := func(r *pb.PeerReport) bool { return !r.GetLacksEnvironment() && CompareVersions(r, own) >= 0 }
	leads := func(r *pb.PeerReport) bool { return len(r.GetRaftContacts()) > 0 }
	return Ranking{
		Overtaken:      e.proves(own, isAhead),
		PeerServesMore: own.GetLacksEnvironment() && e.proves(own, servesAll),
		PeerLeads:      slices.Contains(e.Voters, own.GetNodeId()) && e.proves(own, leads),
	}
}

// proves reports whether another ready voter with the same default environment has a property.
func (e Evidence) proves(own *pb.PeerReport, has func(*pb.PeerReport) bool) bool {
	counts := func(r *pb.PeerReport) bool {
		isPeer := r.GetNodeId() != own.GetNodeId() && r.GetEnvironment() == own.GetEnvironment()
		return isPeer && r.GetReady() && has(r)
	}
	recorded := 0
	for _, id := range e.Voters {
		fresh := e.Fresh.Of(id)
		if counts(fresh) {
			return true
		}
		if fresh == nil && counts(e.Recorded.Of(id)) {
			recorded++
		}
	}
	return 2*recorded > len(e.Voters)
}

// CompareVersions orders what two nodes serve: by the activation of the default environment, and then by withdrawals.
// Before format 12, only erasures count as those. The order is total.
func CompareVersions(a, b *pb.PeerReport) int {
	return cmp.Or(
		cmp.Compare(a.GetEpoch(), b.GetEpoch()),
		cmp.Compare(a.GetActivationIndex(), b.GetActivationIndex()),
		cmp.Compare(a.GetWithdrawalIndex(), b.GetWithdrawalIndex()),
		cmp.Compare(a.GetErasureIndex(), b.GetErasureIndex()),
	)
}
