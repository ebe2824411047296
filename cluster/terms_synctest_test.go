package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A node that lost its leadership and won it again, and heard only of the wins, leads under the new term (I10).
func TestTermIsRegainedUnnoticed(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		other := l.awaitLeader()
		m := l.followers()[0]
		// Receivers are served in order: the node hears of the first win, this goroutine of the loss, the node of the next win.
		synctest.Wait()
		stolen := make(chan bool, 1)
		go func() { stolen <- <-m.node.group.Raft().LeaderCh() }()
		synctest.Wait()
		for _, step := range [][2]*machine{{other, m}, {m, other}, {other, m}} {
			from := step[0].node.group.Raft()
			to := step[1]
			if err := from.LeadershipTransferToServer(raft.ServerID(to.cfg.NodeID), raft.ServerAddress(to.cfg.RaftAdvertise)).Error(); err != nil {
				l.t.Fatal(err)
			}
			l.eventually(time.Minute, to.cfg.NodeID+" leads under the newest term", func() bool {
				lead := to.node.leading.Load()
				return lead != nil && lead.Number == to.node.group.Raft().CurrentTerm()
			})
		}
		if <-stolen {
			l.t.Error("the node heard of the loss")
		}
	})
}
