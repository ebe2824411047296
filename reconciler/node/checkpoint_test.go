package node

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/health/readiness"
	"github.com/honua-io/honua-gitops/internal/health/withdrawal"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// rollBack activates the previous version.
func (l *lab) rollBack() {
	l.t.Helper()
	l.decide("ann", &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: l.focus, Reason: "wrong"}}})
	l.beginRecorded("")
	l.activate()
}

// rankedNode is a node that serves a number of the cluster's rollbacks.
type rankedNode struct {
	rollbacks int
	restarted bool
	rank      withdrawal.Rank
}

// rankNodes returns a node that has served some rollbacks, before and after a restart without a leader.
func rankNodes(t *testing.T, rollbacks int) []rankedNode {
	l := newLab(t)
	l.caughtUp.Store(true)
	for _, layer := range []string{"roads", "rivers", "rails"} {
		l.begin("points.geojson", layer)
		l.activate()
		l.finish()
	}
	n := l.open()
	stop := l.run(n)
	for range rollbacks {
		l.rollBack()
		l.finish()
	}
	l.awaitServing(n, uint64(3+rollbacks))
	running := rankedNode{rollbacks, false, n.Rank()}
	stop()

	l.store = fsm.NewStore(fsm.New()) // Raft applies no log without a leader
	l.caughtUp.Store(false)
	n = l.open()
	defer n.Close()
	return []rankedNode{running, {rollbacks, true, n.Rank()}}
}

// I23, for every cluster of three voters, any of which may have restarted or be dead. The rollbacks are those of an environment
// other than the default one, so only the rank tells the nodes apart.
func TestExactlyTheBestNodesStayReadyAcrossRestarts(t *testing.T) {
	variants := slices.Concat(rankNodes(t, 0), rankNodes(t, 1), rankNodes(t, 2))
	voters := []string{"a", "b", "c"}
	choices := len(variants) + 1 // the last one is dead
	for combination := range choices * choices * choices {
		var nodes []rankedNode
		var reports peerreport.Reports
		best := 0
		for _, id := range voters {
			if choice := combination % choices; choice < len(variants) {
				n := variants[choice]
				nodes = append(nodes, n)
				reports = append(reports, &pb.PeerReport{NodeId: id, Ready: true, WithdrawalIndex: n.rank.Withdrawal, ErasureIndex: n.rank.Erasure})
				best = max(best, n.rollbacks)
			}
			combination /= choices
		}
		for i, own := range reports {
			ranking := readiness.Evidence{Voters: voters, Fresh: reports}.Rank(own)
			ready := len(readiness.Check(readiness.Facts{Uptime: time.Hour, Probed: true, Ranking: ranking}, readiness.Ordinary)) == 0
			if ready != (nodes[i].rollbacks == best) {
				t.Fatalf("node %d is ready: %t, in %+v", i, ready, nodes)
			}
		}
	}
}
