package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
)

// ErrUnreachable says that nobody answers gossip at an address.
var ErrUnreachable = errors.New("no node of this cluster answers gossip there")

// Invite contacts a running node at its gossip address (host:port) and waits
// until it is admitted; it returns the node's id and an index at which it is.
// After that the nodes know each other, and the node asks the leader for
// admission. Gossip alone makes nobody a member.
func (n *Node) Invite(ctx context.Context, gossipAddress string) (nodeID string, index uint64, err error) {
	if err := n.gossip.Contact(gossipAddress); err != nil {
		return "", 0, fmt.Errorf("%w: %s: %w", ErrUnreachable, gossipAddress, err)
	}
	for _, m := range n.Members() {
		if m.Gossip == gossipAddress {
			nodeID = m.ID
		}
	}
	if nodeID == "" {
		return "", 0, fmt.Errorf("%w: %s answers under another address", ErrUnreachable, gossipAddress)
	}
	ctx, cancel := bound(ctx)
	defer cancel()
	state, err := n.store.Until(ctx, func(s *fsm.State) bool { return s.Node(nodeID) != nil })
	if err != nil {
		return "", 0, fmt.Errorf("%w: %s answers and does not ask to be admitted; if it was removed, restart it", ErrUnreachable, nodeID)
	}
	return nodeID, state.Index(), nil
}
