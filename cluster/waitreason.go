package cluster

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/status"
)

const (
	// waitLogInterval is how often a node says again what it waits for.
	waitLogInterval = time.Minute
	// waitLogDelay is how long a node waits before it logs anything. Nodes that start together find each other faster.
	waitLogDelay = 5 * time.Second
)

// waitState is the current reason, and since when the node has been waiting.
type waitState struct {
	reason string
	since  time.Time
	// logged is the reason that was logged last, and loggedAt the time of that.
	logged   string
	loggedAt time.Time
}

// waitReason tells the operator why this node is not ready.
type waitReason struct {
	log     *slog.Logger
	current atomic.Pointer[waitState]
}

// set records why this node is not ready, and the remedy. The text is shown in the status, and logged every minute and
// whenever it changes. An empty text clears it.
func (w *waitReason) set(format string, args ...any) {
	next := waitState{reason: fmt.Sprintf(format, args...), since: time.Now()}
	now := time.Now()
	if next.reason == "" {
		w.current.Store(nil)
		return
	}
	if before := w.current.Load(); before != nil {
		next.since = before.since
		next.logged = before.logged
		next.loggedAt = before.loggedAt
	}
	if now.Sub(next.since) >= waitLogDelay && (next.logged != next.reason || now.Sub(next.loggedAt) >= waitLogInterval) {
		next.logged = next.reason
		next.loggedAt = now
		w.log.Warn("node is not ready", "reason", next.reason)
	}
	w.current.Store(&next)
}

// get returns why this node is not ready, or "".
func (w *waitReason) get() string {
	if o := w.current.Load(); o != nil {
		return o.reason
	}
	return ""
}

const recoverCommand = "honua cluster recover --config FILE"

// explainNoCluster says why a node without a log neither joins a cluster nor bootstraps one, and what to do.
func (n *Node) explainNoCluster(replies peerStates, refusals map[string]error) string {
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		reply := replies[id]
		switch {
		case !reply.GetHasState():
		case reply.GetWaitsFor() != "":
			return fmt.Sprintf("%s has the state of a cluster, and waits: %s", id, reply.GetWaitsFor())
		case reply.GetLeaderId() == "":
			return fmt.Sprintf("%s has the state of a cluster without a leader: this node joins once there is one", id)
		case refusals[id] != nil:
			return fmt.Sprintf("the leader %s does not admit this node: %s", reply.GetLeaderId(), status.Convert(refusals[id]).Message())
		}
	}
	if seeds := n.gossip.KeyMismatches(); len(seeds) > 0 {
		return fmt.Sprintf("this node's gossip key differs from that of %s: put the cluster's current key into Cluster.GossipKey "+
			"(/etc/honua/tls/gossip.key on an installed node) wherever it differs, and restart that node", strings.Join(seeds, ", "))
	}
	if !n.cfg.Voter {
		return "this node has no vote, and no node of a cluster responds: start those that vote, and name them in Cluster.Join"
	}
	return explainNoBootstrap(n.cfg.NodeID, n.cfg.BootstrapExpect, replies)
}

// explainNoBootstrap says why empty nodes do not bootstrap a cluster.
func explainNoBootstrap(self string, expect int, replies peerStates) string {
	expected := map[int][]string{expect: {self}}
	voters := []string{self}
	for id, reply := range replies {
		if len(reply.GetBootstrapIds()) == 0 { // a read replica, whose BootstrapExpect has no effect
			continue
		}
		voters = append(voters, id)
		value := int(reply.GetBootstrapExpect())
		expected[value] = append(expected[value], id)
	}
	if len(expected) > 1 || expect == 1 {
		var values []string
		for _, value := range slices.Sorted(maps.Keys(expected)) {
			slices.Sort(expected[value])
			values = append(values, fmt.Sprintf("%d on %s", value, strings.Join(expected[value], ", ")))
		}
		right := strconv.Itoa(len(voters))
		if len(voters) == 1 {
			right = "the number of nodes that begin the cluster"
		}
		return fmt.Sprintf("found no cluster to join: start its nodes, and open their gossip and gRPC ports. "+
			"To create a new cluster instead, run honua node install --new-cluster on the first node, or change the settings: "+
			"Cluster.BootstrapExpect is %s; set it to %s on all of them", strings.Join(values, ", "), right)
	}
	slices.Sort(voters)
	if len(voters) >= expect {
		return fmt.Sprintf("%s are here to begin a cluster, and do not all see each other yet: each has to reach the gossip and gRPC addresses of the others",
			strings.Join(voters, ", "))
	}
	return fmt.Sprintf("a new cluster begins with %d nodes, as Cluster.BootstrapExpect says; here are %s: start the others, and see that Cluster.Join names them",
		expect, strings.Join(voters, ", "))
}

// explainNoLeader says why a cluster has no leader, which node has its state, and what to do. It is empty if a majority
// of the voters responds and has its state.
func (n *Node) explainNoLeader(replies peerStates) string {
	var holders, emptied, silent []string
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		if other := replies[id].GetClusterId(); other != "" && other != n.expectedClusterID() {
			return fmt.Sprintf("%s belongs to cluster %s, and this data directory to cluster %s: correct Cluster.Join, or start this node on the data directory that it had",
				id, other, n.expectedClusterID())
		}
	}
	if conflicts := n.gossip.NameConflicts(); len(replies) == 0 && len(conflicts) > 0 {
		return fmt.Sprintf("%s belong to another cluster with the same names, and no node of this one responds: correct Cluster.Join, or start this node on the data directory that it had",
			strings.Join(conflicts, ", "))
	}
	for _, id := range n.newestVoters(replies).IDs {
		reply := replies[id]
		has := id == n.cfg.NodeID || (reply.GetHasState() && reply.GetClusterId() == n.expectedClusterID())
		switch {
		case has, reply == nil && n.reports.Fresh().Unreachable(id): // the status then names the failing link
			holders = append(holders, id)
		case reply == nil:
			silent = append(silent, id)
		default:
			emptied = append(emptied, id)
		}
	}
	for _, ids := range [][]string{emptied, silent} {
		slices.Sort(ids) // the configuration has them in the order in which they came
	}
	needed := (len(holders)+len(emptied)+len(silent))/2 + 1
	switch {
	case len(holders) >= needed || len(holders)+len(emptied)+len(silent) == 0:
		return ""
	case len(holders)+len(silent) >= needed:
		reason := fmt.Sprintf("there is no leader: %d voters with the state of the cluster have to reach each other; start %s",
			needed, strings.Join(silent, ", "))
		if len(emptied) > 0 {
			reason += fmt.Sprintf(" (%s: running with an empty data directory)", strings.Join(emptied, ", "))
		}
		return reason
	}
	states := append(slices.Collect(maps.Values(replies)), n.peerState("", ""))
	return explainRecovery(emptied, silent, rankLogs(n.expectedClusterID(), states...))
}

// explainRecovery returns the recovery instructions for a cluster that lost quorum because voters lost their data
// directories. emptied lists those voters, and silent the voters that do not respond.
func explainRecovery(emptied, silent []string, survivors logRanking) string {
	best, ok := survivors.best()
	if !ok {
		return "there is no leader, and no reachable node has the state of the cluster: start those that do, or create a new cluster and restore a backup"
	}
	lost := fmt.Sprintf("the data directories of %s were lost", strings.Join(emptied, ", "))
	if len(emptied) == 1 {
		lost = fmt.Sprintf("the data directory of %s was lost", emptied[0])
	}
	kept := best.node + " has the state of the cluster. To continue with it"
	if len(survivors) > 1 {
		kept = strings.Join(survivors.nodes(), ", ") + " have the state of the cluster. To continue with the newest log"
	}
	reason := fmt.Sprintf("there is no leader: %s, and %s, stop %s, run there: %s, and start it; the others join it",
		lost, kept, best.node, recoverCommand)
	if newer := survivors.newerThan(best); len(newer) > 0 {
		reason += fmt.Sprintf(". This loses changes that only ephemeral replicas have (%s), because those cannot be recovered",
			strings.Join(newer.nodes(), ", "))
	}
	if len(silent) > 0 {
		reason += fmt.Sprintf(". First start %s if possible, whose log may be newer", strings.Join(silent, ", "))
	}
	return reason
}
