package membership

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	reconcileInterval = time.Second
	// maxPromotionLag is how many entries a learner may be behind and still count as up
	// to date. A leader under load writes about as many between two heartbeats.
	maxPromotionLag = 512
	// leaveGrace is how long a non-voter that has left gossip must also be silent in Raft before it is removed.
	leaveGrace = 2 * time.Second
)

// learners says since when each non-voter has been up to date in this term.
type learners map[raft.ServerID]moment

// moment is a time, and the end of the leader's log at that time.
type moment struct {
	at    time.Time
	index uint64
}

// Reconcile keeps the configuration up to date while this node leads. It corrects addresses, promotes learners, removes
// non-voters that are gone, and deletes the records of nodes that are not in the configuration. Only operators remove
// voters.
func (m *Manager) Reconcile(ctx context.Context, term uint64) {
	since := learners{}
	for clock.Tick(ctx, min(reconcileInterval, m.cfg.PromotionDelay)) {
		if err := m.reconcileOnce(ctx, term, since); err != nil && ctx.Err() == nil && !errors.Is(err, failure.ErrYielded) {
			m.cfg.Logger.Warn("membership not reconciled", "term", term, "error", err)
		}
	}
}

func (m *Manager) reconcileOnce(ctx context.Context, term uint64, since learners) error {
	if err := m.Lock(ctx); err != nil {
		return err
	}
	defer m.Unlock()
	lead, err := m.cfg.Established()
	if err != nil || lead.Number != term {
		return err
	}
	if err := m.correctAddresses(ctx, lead); err != nil {
		return err
	}
	present := map[string]bool{}
	for _, s := range m.cfg.Group.Servers() {
		present[string(s.ID)] = true
		if s.Suffrage == raft.Voter {
			delete(since, s.ID)
			continue
		}
		if err := m.reconcileNonvoter(ctx, lead, s, since); err != nil {
			return err
		}
	}
	for record := range m.cfg.Store.State().Nodes() {
		if present[record.ID] {
			continue
		}
		if err := m.deregister(ctx, lead.Number, record.ID, "not in the configuration"); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manager) reconcileNonvoter(ctx context.Context, lead *raftgroup.Term, s raft.Server, since learners) error {
	if m.expired(lead, string(s.ID)) {
		delete(since, s.ID)
		_, err := m.removeServer(ctx, lead, s.ID)
		return err
	}
	record := m.cfg.Store.State().Node(string(s.ID))
	// The length of the learner's log proves nothing: it may be short of a snapshot, or end with another leader's entries.
	last := lead.Raft.LastIndex()
	keepsUp := m.cfg.Group.HasEntry(s.ID, last-min(last, maxPromotionLag))
	if record == nil || !record.Voter || !keepsUp {
		delete(since, s.ID)
		return nil
	}
	if _, known := since[s.ID]; !known {
		since[s.ID] = moment{at: time.Now(), index: last}
	}
	// A learner grants no votes until it has caught up to its admission. Promoting it earlier could block an election (I14).
	if !m.cfg.Group.HasEntry(s.ID, since[s.ID].index) {
		return nil
	}
	// Raft does not carry the data files, so a vote without them would weaken the majority that has them (I20).
	if time.Since(since[s.ID].at) < m.cfg.PromotionDelay || len(m.cfg.Store.State().DataMissingAt(record.ID)) > 0 {
		return nil
	}
	delete(since, s.ID)
	return m.configureServer(ctx, lead, raft.Server{ID: s.ID, Address: s.Address, Suffrage: raft.Voter})
}

// expired reports whether a non-voter has left, or was away for too long. The time
// begins again with a new leader, or when the node comes back, because gossip
// may then still report that it left.
func (m *Manager) expired(lead *raftgroup.Term, id string) bool {
	silent := time.Since(latest(m.cfg.Group.LastContact(id), m.cfg.Group.Contacts().Get(raft.ServerID(id)).JoinRequestedAt, lead.Since))
	if member, ok := m.cfg.Gossip(id); ok && member.Status == gossip.MemberLeft {
		return silent > leaveGrace
	}
	return silent > m.cfg.NonvoterExpiry
}

func latest(times ...time.Time) time.Time {
	return slices.MaxFunc(times, time.Time.Compare)
}
