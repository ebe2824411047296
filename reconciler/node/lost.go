package node

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A lost decision is never silent (I3). Voters whose whole disks were reverted can elect a leader that lacks acknowledged
// entries, and nothing shows that in advance. But a node that had applied them still has its journal.

// findLostActivations compares the journal with the state, once the node has caught up. The node then follows the cluster,
// and keeps the evidence until it is reported. An error means that this node must stop.
func (n *Node) findLostActivations(ctx context.Context) error {
	state := n.config.Store.State()
	before := n.checkpoint
	if before.Incarnation == "" { // 0.12 wrote no checkpoint
		before = checkpoint{ClusterID: state.Meta().ClusterID, Incarnation: n.config.Incarnation}
	}
	// A new cluster gives up all decisions on purpose. After a recovery, nobody knows which ones are missing.
	sameCluster := before.ClusterID == state.Meta().ClusterID
	if sameCluster {
		n.updateUnreported(func([]Entry) []Entry { return before.Unreported })
	}
	var lost []Entry
	for _, environment := range sortedKeys(n.journaled) {
		entry := n.journaled[environment]
		if !entry.isMissingFrom(state) {
			continue
		}
		lost = append(lost, entry)
		if sameCluster && entry.Incarnation == before.Incarnation {
			n.addUnreported(ctx, entry)
		}
	}
	return n.giveUp(state, lost)
}

// checkServedActivations is findLostActivations for a node that keeps running. If it was cut off while the others were
// reverted, their snapshot replaces its state, and nothing else shows that the histories differ.
func (n *Node) checkServedActivations(ctx context.Context, state *fsm.State) error {
	lost := slices.DeleteFunc(n.ownActivations(), func(entry Entry) bool { return !entry.isMissingFrom(state) })
	if len(lost) == 0 {
		return nil
	}
	for _, entry := range lost {
		n.addUnreported(ctx, entry)
	}
	return n.giveUp(state, lost)
}

// ownActivations returns what this incarnation serves, apart from the activations that it knows to be lost.
func (n *Node) ownActivations() []Entry {
	n.mu.Lock()
	defer n.mu.Unlock()
	entries := make([]Entry, 0, len(n.serves))
	for _, s := range n.serves {
		if s.Incarnation == n.config.Incarnation && !s.lost {
			entries = append(entries, s.Entry)
		}
	}
	return entries
}

// giveUp makes the node follow a state that lacks some of its activations. It stores the evidence first, because the next
// activation replaces that in the journal.
func (n *Node) giveUp(state *fsm.State, lost []Entry) error {
	n.withdrawals.Limit(state)
	if err := n.saveCheckpoint(); err != nil {
		return err
	}
	for _, entry := range lost {
		if err := n.abandon(state, entry); err != nil {
			return err
		}
	}
	return nil
}

// isMissingFrom reports whether a current state lacks the entry's activation, although no restore has replaced it.
func (e Entry) isMissingFrom(state *fsm.State) bool {
	env := state.Environment(e.Environment)
	switch {
	case e.Phase == removed, e.Epoch < state.Meta().Epoch:
		return false
	case e.Epoch > state.Meta().Epoch, env == nil, e.ActivationIndex > env.LastActivation:
		return true
	}
	recorded := state.Activation(e.Environment, e.ActivationIndex) // nil if it has left the history
	return recorded != nil && recorded.Digest != e.Digest
}

func (e Entry) isSameActivation(other Entry) bool {
	return e.Environment == other.Environment && e.ActivationIndex == other.ActivationIndex && e.Digest == other.Digest
}

// abandon makes the node give up a lost activation, if it serves that.
func (n *Node) abandon(state *fsm.State, entry Entry) error {
	known, serves, _ := n.served(entry.Environment)
	if !serves || known.Incarnation != n.config.Incarnation {
		return nil
	}
	if env := state.Environment(entry.Environment); env == nil || env.Active == nil {
		return n.stopServing(known.Entry)
	}
	n.update(entry.Environment, func(s *serving) { s.lost = true })
	return nil
}

// followLostActivations reports lost activations until the context ends.
func (n *Node) followLostActivations(ctx context.Context) {
	for ctx.Err() == nil {
		_, _, advanced := n.served("")
		n.reportLostActivations(ctx)
		select {
		case <-ctx.Done():
		case <-advanced:
		}
	}
}

// reportLostActivations proposes a report of each lost activation, until the cluster has them all.
func (n *Node) reportLostActivations(ctx context.Context) {
	for n.config.Cluster != nil {
		unreported := n.unreportedActivations()
		if len(unreported) == 0 {
			return
		}
		entry := unreported[0]
		report := &pb.Payload{Command: &pb.Payload_ReportLostActivation{ReportLostActivation: &pb.ReportLostActivation{
			NodeId: n.config.NodeID, Environment: entry.Environment, ActivationIndex: entry.ActivationIndex,
			DeploymentId: entry.Deployment, Commit: entry.Commit,
		}}}
		if n.config.Cluster.Propose(ctx, report) == nil {
			n.updateUnreported(func(entries []Entry) []Entry { return entries[1:] })
		} else if !clock.Sleep(ctx, retryInterval) {
			return
		}
	}
}

func (n *Node) unreportedActivations() []Entry {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unreported
}

func (n *Node) addUnreported(ctx context.Context, entry Entry) {
	if slices.ContainsFunc(n.unreportedActivations(), entry.isSameActivation) {
		return
	}
	n.config.Logger.ErrorContext(ctx, "this node has performed an activation that the cluster lacks", "environment", entry.Environment,
		"activation_index", entry.ActivationIndex, "deployment", entry.Deployment)
	n.updateUnreported(func(entries []Entry) []Entry { return append(slices.Clip(entries), entry) })
}

// updateUnreported replaces the list, whose elements change must not overwrite.
func (n *Node) updateUnreported(change func([]Entry) []Entry) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unreported = change(n.unreported)
	if len(n.unreported) == 0 {
		n.unreported = nil // as it is read from the file
	}
	close(n.advanced)
	n.advanced = make(chan struct{})
}

// unreportedWarnings shows lost activations in the status while the cluster cannot record them, as during an upgrade.
func (n *Node) unreportedWarnings() (warnings []string) {
	for _, entry := range n.unreportedActivations() {
		warnings = append(warnings, health.DecisionLostOnNode.With(entry.Deployment, entry.Environment).String())
	}
	return warnings
}
