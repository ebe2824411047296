package membership

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Join registers a node and adds it to the configuration. It can be repeated.
// A new node has no vote until it has kept up for a while. A node that lost its
// log is removed first, because it forgot its votes.
func (m *Manager) Join(ctx context.Context, r *pb.JoinRequest) error {
	if err := m.Lock(ctx); err != nil {
		return err
	}
	defer m.Unlock()
	lead, err := m.cfg.Established()
	if err != nil {
		return err
	}
	if err := m.cfg.CheckJoin(ctx, r); err != nil {
		return err
	}
	if err := m.freeAddress(ctx, lead, raft.ServerID(r.GetNodeId()), raft.ServerAddress(r.GetRaftAddress())); err != nil {
		return err
	}
	m.cfg.Group.Contacts().JoinRequested(raft.ServerID(r.GetNodeId()))
	server, known := m.cfg.Group.Server(r.GetNodeId())
	if known && m.lostItsLog(r) {
		m.cfg.Logger.Warn("a node returned without its log: it starts again as a learner", "joining", r.GetNodeId())
		if _, err := m.removeServer(ctx, lead, server.ID); err != nil {
			return err
		}
		known = false
	}
	if err := m.register(ctx, lead.Number, r); err != nil {
		return err
	}
	address := raft.ServerAddress(r.GetRaftAddress())
	switch {
	case !known:
		m.cfg.Group.Contacts().ForgetLog(raft.ServerID(r.GetNodeId()))
		return m.configureServer(ctx, lead, raft.Server{ID: raft.ServerID(r.GetNodeId()), Address: address, Suffrage: raft.Nonvoter})
	case server.Address != address:
		return m.changeAddress(ctx, lead, server, address)
	}
	if server.Suffrage == raft.Voter && !r.GetVoter() {
		return m.demote(ctx, lead, server)
	}
	return nil
}

// demote removes the vote of a node whose settings say that it has none.
func (m *Manager) demote(ctx context.Context, lead *raftgroup.Term, server raft.Server) error {
	if err := checkRemovable(server, m.cfg.Group.Servers(), m.cfg.Group.InContact); err != nil {
		return err
	}
	err := m.cfg.Group.Await(ctx, func() raft.Future {
		return lead.Raft.DemoteVoter(server.ID, 0, m.cfg.Group.ElectionTime())
	})
	if err != nil {
		return raftgroup.ClassifyError(err)
	}
	m.cfg.Logger.Info("configuration changed", "server", string(server.ID), "voter", false)
	return nil
}

// lostItsLog reports whether a node in the configuration comes back with
// another data directory, or without its log.
func (m *Manager) lostItsLog(r *pb.JoinRequest) bool {
	if r.GetNodeId() == m.cfg.Group.Self() {
		return false
	}
	record := m.cfg.Store.State().Node(r.GetNodeId())
	return r.GetClusterId() == "" || (record != nil && record.Incarnation != r.GetIncarnation())
}

// register records the node, if its record differs.
func (m *Manager) register(ctx context.Context, term uint64, r *pb.JoinRequest) error {
	if state := m.cfg.Store.State(); matchesRecord(state.Node(r.GetNodeId()), r) && !state.NodeRemoved(r.GetNodeId()) {
		return nil
	}
	return m.cfg.Propose(ctx, term, &pb.Payload{
		Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{
			NodeId: r.GetNodeId(), Incarnation: r.GetIncarnation(), RaftAddress: r.GetRaftAddress(),
			GrpcAddress: r.GetGrpcAddress(), HttpAddress: r.GetHttpAddress(), GossipAddress: r.GetGossipAddress(),
			Voter: r.GetVoter(), Version: r.GetVersion(),
		}},
	})
}

func matchesRecord(record *fsm.Node, r *pb.JoinRequest) bool {
	return record != nil && record.Incarnation == r.GetIncarnation() && record.RaftAddress == r.GetRaftAddress() &&
		record.GRPCAddress == r.GetGrpcAddress() && record.HTTPAddress == r.GetHttpAddress() &&
		record.GossipAddress == r.GetGossipAddress() && record.Voter == r.GetVoter() && record.Version == r.GetVersion()
}
