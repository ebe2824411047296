package node

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/withdrawal"
)

// Rank returns the withdrawals that are in effect for this node's readers (I23).
func (n *Node) Rank() withdrawal.Rank { return n.withdrawals.Rank(n.config.Store.State()) }

// servedEnvironments describes this node for its withdrawal.Tracker.
func (n *Node) servedEnvironments(state *fsm.State) (all []withdrawal.Served) {
	for _, environment := range n.Serves() {
		s, _, _ := n.served(environment.Environment)
		served := withdrawal.Served{
			Environment: s.Environment, Epoch: s.Epoch, Activation: s.ActivationIndex, Withholds: n.withholds(state, s),
		}
		for table, file := range s.captures {
			served.Captures = append(served.Captures, withdrawal.Capture{Table: table, ID: file.ID, SHA256: file.SHA256})
		}
		all = append(all, served)
	}
	return all
}
