package cluster

import "github.com/honua-io/honua-gitops/cluster/internal/raftgroup"

// assemble creates the parts of a node, and gives each what it needs. Nothing runs yet.
func (n *Node) assemble() {
	n.peers = newPeers(&n.cfg, peerPolicy{n})
	n.group = raftgroup.New(raftgroup.Config{
		Self: n.cfg.NodeID, Timeouts: n.cfg.timeouts(), Disk: n.disk, Tasks: &n.tasks, Logger: n.log,
	})
	n.initFailover()
}
