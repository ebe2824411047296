package membership

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
)

const (
	// placeholderSuffix is the end of the address of a server whose real address is unknown at the moment. No name under
	// invalid is ever resolved (RFC 6761).
	placeholderSuffix = ".moved.invalid:1"
)

// changeAddress sets a server's address in the Raft configuration. The caller has verified the address.
func (m *Manager) changeAddress(ctx context.Context, lead *raftgroup.Term, s raft.Server, address raft.ServerAddress) error {
	if err := m.freeAddress(ctx, lead, s.ID, address); err != nil {
		return err
	}
	s.Address = address
	place := func() error { return m.configureServer(ctx, lead, s) }
	if string(s.ID) == m.cfg.Group.Self() {
		return place()
	}
	return m.cfg.Group.Transport().Readdress(ctx, s, place)
}

// freeAddress frees an address for a server. Raft changes one server at a time and refuses two with the same address. A
// server that is not there any more therefore gets a placeholder until its new address is known. Without this, nodes
// could not swap their addresses.
func (m *Manager) freeAddress(ctx context.Context, lead *raftgroup.Term, id raft.ServerID, address raft.ServerAddress) error {
	for _, s := range m.cfg.Group.Servers() {
		if s.ID == id || s.Address != address {
			continue
		}
		if m.listensAt(s.ID, address) {
			return fmt.Errorf("%w: %s is %s's; remove that node first", failure.ErrAddressInUse, s.Address, s.ID)
		}
		m.cfg.Logger.Warn("a node is not at its address any more, another one has it", "server", string(s.ID), "raft_address", string(address), "other", string(id))
		return m.changeAddress(ctx, lead, s, raft.ServerAddress(s.ID)+placeholderSuffix)
	}
	return nil
}

// listensAt reports whether a server responds at an address.
func (m *Manager) listensAt(id raft.ServerID, address raft.ServerAddress) bool {
	if string(id) == m.cfg.Group.Self() {
		return string(address) == m.cfg.RaftAdvertise
	}
	return m.cfg.Group.Transport().Reaches(id, address, m.cfg.Group.Timeouts().Base())
}

// correctAddresses records the present addresses of the servers. Each node reports its address when it starts, but at
// that time another node may have had the address, or the leader may have been about to end.
func (m *Manager) correctAddresses(ctx context.Context, lead *raftgroup.Term) error {
	for _, s := range m.cfg.Group.Servers() {
		address := raft.ServerAddress(m.cfg.RaftAdvertise)
		if string(s.ID) != m.cfg.Group.Self() {
			member, _ := m.cfg.Gossip(string(s.ID))
			if member.Status != gossip.MemberAlive || !m.cfg.Group.InContact(member.ID) {
				continue
			}
			address = raft.ServerAddress(member.Raft)
		}
		if s.Address == address || !m.listensAt(s.ID, address) {
			continue
		}
		if err := m.changeAddress(ctx, lead, s, address); err != nil {
			return err
		}
	}
	return nil
}
