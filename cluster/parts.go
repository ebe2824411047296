package cluster

import (
	"cmp"
	"context"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/cloneguard"
	"github.com/honua-io/honua-gitops/cluster/internal/compaction"
	"github.com/honua-io/honua-gitops/cluster/internal/diskmon"
	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/handover"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/linkmon"
	"github.com/honua-io/honua-gitops/cluster/internal/membership"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/readindex"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/termend"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/platform/quota"
)

// openParts returns a node with all its parts. It only reads the data directory.
func openParts(cfg Config, stored *identity.Identity, disk *storage.Disk, state *fsm.State) (n *Node, err error) {
	n = &Node{
		cfg: cfg, log: cfg.Logger.With("component", "cluster", "node_id", cfg.NodeID),
		identity: stored, disk: disk, store: fsm.NewStore(state), wasMember: stored.Directory().ClusterID != "",
	}
	n.progress, err = identity.OpenProgress(cfg.DataDirectory, n.log)
	if err != nil {
		return nil, err
	}
	n.starts, err = identity.OpenStarts(cfg.DataDirectory, stored.Directory().Incarnation, n.log)
	if err != nil {
		return nil, err
	}
	n.gossip, err = gossip.New(n.gossipConfig())
	if err != nil {
		return nil, err
	}
	n.assemble()
	return n, nil
}

// assemble creates the parts of a node, and gives each what it needs. Nothing runs yet.
func (n *Node) assemble() {
	n.waitReason.log = n.log
	n.callerLog = quota.NewLog(n.log)
	n.fence = openFence(n.cfg.DataDirectory, n.log)
	n.proposals = newProposals()
	n.peers = newPeers(&n.cfg, peerPolicy{n})
	n.group = raftgroup.New(raftgroup.Config{
		Self: n.cfg.NodeID, Timeouts: n.cfg.timeouts(), Disk: n.disk, Tasks: &n.tasks, Logger: n.log,
	})
	n.applier = applier.New(n.store)
	n.checker = &applier.Checker{
		Applier: n.applier, Group: n.group, Disk: n.disk, Self: n.self, Dial: n.dial,
		DataDirectory: n.cfg.DataDirectory, Logger: n.log,
	}
	n.reads = readindex.New(readindex.Config{
		Group: n.group, Disk: n.disk, Store: n.store, Tasks: &n.tasks, Leading: n.leading.Load, Fetch: n.fetchReadIndex,
		AwaitReadable: n.awaitReadable,
	})
	n.compactor = compaction.New(compaction.Config{
		Group: n.group, Disk: n.disk, Store: n.store, Identity: n.identity, Logger: n.log,
		DataDirectory: n.cfg.DataDirectory, SnapshotBytes: n.cfg.SnapshotBytes, TrailingLogs: n.cfg.TrailingLogs,
		EraseCopies: n.cfg.EraseCopies,
	})
	n.diskMonitor = diskmon.New(diskmon.Config{
		Group: n.group, Disk: n.disk, Tasks: &n.tasks, DataDirectory: n.cfg.DataDirectory, Logger: n.log,
	})
	n.reports = cmp.Or(n.cfg.PeerReports, &peerreport.Table{})
	n.reports.Replication = n.replication
	n.links = linkmon.New(linkmon.Config{
		Self: n.cfg.NodeID, Peers: linkPeers{n}, Reports: n.reports, Timeout: n.cfg.timeouts().MaxSilence(), Logger: n.log,
		Timeline: func() string { return n.self().RecoveryID },
	})
	holdDown := &handover.HoldDown{}
	n.failover = failover.New(failover.Config{
		Self: n.cfg.NodeID, Group: failoverGroup{n}, Timeout: n.cfg.timeouts().Base(), Silence: n.cfg.timeouts().Silence(),
		Paused: n.pauses.Since, Unreachable: n.links.LeaderUnreachable, HoldDown: holdDown, Logger: n.log,
	})
	n.termEnds = termend.New(termend.Config{
		Group: n.group, Disk: n.disk, Failover: n.failover, Pauses: &n.pauses, Dial: n.dial, Logger: n.log,
	})
	n.handovers = handover.New(handover.Config{
		Group: n.group, Disk: n.disk, DiskMonitor: n.diskMonitor, Tasks: &n.tasks, Logger: n.log,
		Self: n.self, Leading: n.leading.Load, SurveyPeer: n.surveyPeer, TermEnded: n.termEnds.Explain,
		Impaired: n.cfg.Impaired, RollbackWaits: func() bool { return rollbackWaits(n.store.State()) }, HoldDown: holdDown,
	})
	n.membership = membership.New(membership.Config{
		Group: n.group, Store: n.store, Logger: n.log, Gossip: n.gossip.Get,
		Established: n.established, Propose: n.proposeInTerm, ProposeRequest: n.proposeRequest,
		CheckJoin: n.checkIncarnation,
		HandOver: func(ctx context.Context) error {
			return n.handovers.HandOver(ctx, handover.Request{Trigger: handover.Planned, Cause: leaderchange.Transfer})
		},
		RaftAdvertise: n.cfg.RaftAdvertise, PromotionDelay: n.cfg.PromotionDelay, NonvoterExpiry: n.cfg.NonvoterExpiry,
	})
	n.clones = cloneguard.New(cloneguard.Config{
		Identity: n.identity, Starts: n.starts, Group: n.group, Store: n.store, Peers: n.peers, Tasks: &n.tasks,
		Logger: n.log, ClusterName: n.cfg.ClusterName,
		Self: n.self, GRPCAddress: n.grpcAddress, Dial: n.cfg.dial, SetWaitReason: n.waitReason.set,
	})
	n.watchdog = &watchdog{
		group: n.group, disk: n.disk, tasks: &n.tasks, proposals: n.proposals, handovers: n.handovers,
		leaderChanged: &n.leaderChanged, log: n.log, exit: n.cfg.Exit,
	}
}
