package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/network/requestid"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Remove removes a member for an operator, and returns the index of the change. With keepData, it refuses to remove the
// last holder of a data file.
func (m *Manager) Remove(ctx context.Context, request requestid.Request, id string, keepData bool) (uint64, error) {
	if err := m.Lock(ctx); err != nil {
		return 0, err
	}
	defer m.Unlock()
	lead, err := m.cfg.Established()
	if err != nil {
		return 0, err
	}
	server, ok := m.cfg.Group.Server(id)
	// A retry finishes an interrupted removal, but must not remove a node that has joined again (I3).
	state := m.cfg.Store.State()
	interrupted := ok && state.NodeRemoved(id)
	if state.Request(request.ID) != nil && !interrupted {
		return state.Index(), m.recordRemoval(ctx, lead.Number, request, id) // this only checks that it is the same request
	}
	if !ok {
		return 0, fmt.Errorf("%w: %s", failure.ErrUnknownNode, id)
	}
	if err := m.awaitRemovable(ctx, lead, server); err != nil {
		return 0, err
	}
	if keepData {
		if err := m.checkLastHolder(id); err != nil {
			return 0, err
		}
	}
	if id == m.cfg.Group.Self() {
		// Whether the leadership moves or not, nothing is removed here.
		err := m.cfg.HandOver(ctx)
		return 0, fmt.Errorf("%w: the next leader removes %s (%w)", failure.ErrNotLeader, id, err)
	}
	if err := m.recordRemoval(ctx, lead.Number, request, id); err != nil {
		return 0, err
	}
	index, err := m.removeServer(ctx, lead, server.ID)
	if err != nil {
		return 0, err
	}
	return index, m.deregister(ctx, lead.Number, id, "removed by an operator")
}

// Leave removes a read replica at its own request. It can be repeated.
func (m *Manager) Leave(ctx context.Context, id, incarnation string) error {
	if err := m.Lock(ctx); err != nil {
		return err
	}
	defer m.Unlock()
	lead, err := m.cfg.Established()
	if err != nil {
		return err
	}
	server, ok := m.cfg.Group.Server(id)
	if !ok {
		return nil
	}
	if server.Suffrage == raft.Voter {
		return fmt.Errorf("%w: %s is a voter, and only an operator removes voters", failure.ErrDenied, id)
	}
	if record := m.cfg.Store.State().Node(id); record != nil && record.Incarnation != incarnation {
		return fmt.Errorf("%w: %s has another data directory now", failure.ErrDenied, id)
	}
	if err := m.checkLastHolder(id); err != nil {
		return err
	}
	if _, err := m.removeServer(ctx, lead, server.ID); err != nil {
		return err
	}
	return m.deregister(ctx, lead.Number, id, "left the cluster")
}

// awaitRemovable is like checkRemovable, but gives a newly elected leader time to hear from its followers.
func (m *Manager) awaitRemovable(ctx context.Context, lead *raftgroup.Term, gone raft.Server) error {
	for {
		err := checkRemovable(gone, m.cfg.Group.Servers(), m.cfg.Group.InContact)
		if !errors.Is(err, failure.ErrWouldLoseQuorum) || time.Since(lead.Since) > m.cfg.Group.Timeouts().MaxSilence() || !clock.Sleep(ctx, raftgroup.ContactPoll) {
			return err
		}
	}
}

// checkRemovable checks that the reachable voters still form a quorum after a server is removed.
func checkRemovable(gone raft.Server, servers []raft.Server, inContact func(id string) bool) error {
	if gone.Suffrage != raft.Voter {
		return nil
	}
	voters := 0
	alive := 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter || s.ID == gone.ID {
			continue
		}
		voters++
		if inContact(string(s.ID)) {
			alive++
		}
	}
	if voters == 0 {
		return fmt.Errorf("%w: %s", failure.ErrLastVoter, gone.ID)
	}
	if alive <= voters/2 {
		return fmt.Errorf("%w: without %s, %d of %d voters are reachable", failure.ErrWouldLoseQuorum, gone.ID, alive, voters)
	}
	return nil
}

// checkLastHolder fails if no other member has one of a node's data files. The caller holds the lock, so that two
// removals cannot each rely on the other node. It reads the Raft configuration, because the state may still list a node
// that was just removed.
func (m *Manager) checkLastHolder(id string) error {
	stays := map[string]bool{}
	for _, s := range m.cfg.Group.Servers() {
		stays[string(s.ID)] = string(s.ID) != id
	}
	state := m.cfg.Store.State()
	for f := range state.DataFiles() {
		holders := state.Holders(f)
		if f.Detached && f.Refs > 0 && slices.Contains(holders, id) && !slices.ContainsFunc(holders, func(other string) bool { return stays[other] }) {
			return fmt.Errorf("%w: only node %s has %s", failure.ErrLastHolder, id, f.Path)
		}
	}
	return nil
}

// recordRemoval is called on the leader before a node leaves the configuration, so that it is never taken for expired.
func (m *Manager) recordRemoval(ctx context.Context, term uint64, request requestid.Request, id string) error {
	return m.cfg.ProposeRequest(ctx, term, request, &pb.Payload{
		Command: &pb.Payload_RecordRemoval{RecordRemoval: &pb.RecordRemoval{NodeId: id}},
	})
}

// deregister deletes a node's record from the state. If that fails, Reconcile retries it.
func (m *Manager) deregister(ctx context.Context, term uint64, id, reason string) error {
	if m.cfg.Store.State().Node(id) == nil {
		return nil
	}
	return m.cfg.Propose(ctx, term, &pb.Payload{
		Command: &pb.Payload_ForgetNode{ForgetNode: &pb.ForgetNode{NodeId: id, Reason: reason}},
	})
}
