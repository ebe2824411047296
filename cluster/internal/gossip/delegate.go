package gossip

import (
	"fmt"

	"github.com/hashicorp/memberlist"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// delegate receives memberlist's callbacks.
type delegate struct {
	g *Members
	// generation identifies the memberlist whose callbacks these are.
	generation int
}

// NodeMeta returns the description of this node for the others.
func (d delegate) NodeMeta(int) []byte {
	d.g.mu.Lock()
	defer d.g.mu.Unlock()
	return d.g.meta
}

// NotifyMsg ignores messages: there are none.
func (delegate) NotifyMsg([]byte) {}

// GetBroadcasts has none.
func (delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState has none.
func (delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState has none.
func (delegate) MergeRemoteState([]byte, bool) {}

// NotifyJoin records a new member.
func (d delegate) NotifyJoin(n *memberlist.Node) { d.record(n, MemberAlive) }

// NotifyUpdate records a member's new metadata.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.record(n, MemberAlive) }

// NotifyLeave marks a member as left if it had announced that, and otherwise as failed.
func (d delegate) NotifyLeave(n *memberlist.Node) { d.record(n, MemberFailed) }

func (d delegate) record(n *memberlist.Node, status MemberStatus) {
	m, err := decodeMember(n.Name, n.Meta)
	if err != nil {
		return
	}
	if m.Status != MemberLeft {
		m.Status = status
	}
	d.g.put(d.generation, m)
}

// NotifyAlive refuses who is no node of this cluster.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	m, err := decodeMember(n.Name, n.Meta)
	if err != nil {
		return err
	}
	if m.ClusterName != d.g.cfg.Self.ClusterName {
		return fmt.Errorf("%w: %s belongs to cluster %q", failure.ErrForeignCluster, m.ID, m.ClusterName)
	}
	if d.g.hasNameConflict(m) {
		return fmt.Errorf("%w: %s is a node of another cluster with the same names", failure.ErrForeignCluster, m.ID)
	}
	return nil
}

// NotifyConflict handles a node that has changed its address, or two nodes with one id.
func (d delegate) NotifyConflict(existing, other *memberlist.Node) {
	d.g.log.Warn("a node moved, or two nodes have the same id", "node_id", existing.Name,
		"address", existing.Address(), "other_address", other.Address())
	if m, err := decodeMember(other.Name, other.Meta); err == nil {
		d.g.move(m)
	}
}
