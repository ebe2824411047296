package attention

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func clusterEntry(f health.Finding) []*pb.AttentionEntry {
	return []*pb.AttentionEntry{newEntry(f, "cluster")}
}

func lostData(c Cluster) (entries []*pb.AttentionEntry) {
	for _, f := range c.LostData {
		entries = append(entries, clusterEntry(f)...)
	}
	return entries
}

// leadership reports why the node that answers has no leader.
func leadership(c Cluster) []*pb.AttentionEntry {
	status := c.Status
	self := c.Status.GetNodeId()
	switch {
	case status.GetWaitsFor() != "":
		if c.reportsDiskProblem(self) {
			return nil // that entry has the same cause
		}
		return []*pb.AttentionEntry{nodeEntry(health.NodeWaiting.With(status.GetWaitsFor()), []string{self})}
	case len(c.Nodes) == 0 && status.GetClusterId() != "":
		return clusterEntry(health.Finding{
			Code: health.NodeStarting.Code, Message: self + " is starting",
			Remedy: "ask again in a moment, or ask another node with --address",
		})
	case len(c.Nodes) == 0:
		return clusterEntry(health.NoCluster.With(self))
	case status.GetLeaderId() == "" || !status.GetHasQuorum():
		return clusterEntry(noLeader(c))
	}
	return nil
}

// noLeader blames slow or hung disks, or else failing links, if enough voters run.
func noLeader(c Cluster) health.Finding {
	running := 0
	var impaired []string
	for _, n := range c.Nodes {
		if !n.GetVoter() || len(down(c, n)) > 0 {
			continue
		}
		running++
		if n.Disk.Slow() || n.Disk.Hangs() {
			impaired = append(impaired, n.GetId())
		}
	}
	if len(impaired) > 0 && running >= int(c.Status.GetQuorum()) {
		return health.NoLeaderForDisks.With(enumerate(impaired, "nodes"))
	}
	if len(c.Status.GetFailingLinks()) > 0 && running >= int(c.Status.GetQuorum()) {
		return health.NoLeaderForLinks.With(c.Status.GetNodeId())
	}
	return health.NoLeader.With(c.Status.GetQuorum())
}

// maxShortTerms is how many short terms in a row may end unplanned without a warning.
const maxShortTerms = 8

func unstableLeadership(c Cluster) []*pb.AttentionEntry {
	if unplannedShortTerms(c) <= maxShortTerms {
		return nil
	}
	return clusterEntry(health.LeaderUnstable.With(c.ShortTerms))
}

// unplannedShortTerms returns how many of the short terms nobody meant to end. The log counts the terms, but only the nodes
// know the causes, and they forget them when they restart or crash. A planned change among the remembered ones shows that
// an operator is at work, who is then also taken to have caused the forgotten ones.
func unplannedShortTerms(c Cluster) int {
	changes := c.Status.GetLeaderChanges() // the newest first
	remembered := changes[:min(len(changes), c.ShortTerms)]
	planned := 0
	for _, change := range remembered {
		if leaderchange.Cause(change.GetCause()).Planned() {
			planned++
		}
	}
	if planned == 0 {
		return c.ShortTerms
	}
	return len(remembered) - planned
}

// RepositoryConflict has the URL that a restored cluster follows, and the other one in its backup.
type RepositoryConflict struct{ Followed, InBackup string }

func conflictingRepositories(c Cluster) []*pb.AttentionEntry {
	if c.RepositoryConflict == nil {
		return nil
	}
	return clusterEntry(health.RepositoryDiffers.With(c.RepositoryConflict.Followed, c.RepositoryConflict.InBackup))
}

func twoVoters(c Cluster) []*pb.AttentionEntry {
	voters := 0
	for _, n := range c.Nodes {
		if n.GetVoter() {
			voters++
		}
	}
	if voters != 2 {
		return nil
	}
	return clusterEntry(health.TwoVoters.With())
}

func (c Cluster) reportsDiskProblem(id string) bool {
	isDisk := func(f health.Finding) bool { return f.Code == health.DiskNotWritable.Code }
	return slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return n.GetId() == id && slices.ContainsFunc(n.Problems, isDisk)
	})
}

// unfinishedUpgrade reports what keeps the newest format that a node supports from being enabled.
func unfinishedUpgrade(c Cluster) []*pb.AttentionEntry {
	if !c.Status.GetHasQuorum() { // the node may not have read its log yet, and then does not know the enabled format
		return nil
	}
	if c.UpgradeBackupError != "" {
		return clusterEntry(health.UpgradeBackupFailed.With(c.UpgradeBackupError))
	}
	enabled := c.Status.GetFormat()
	newest := uint32(0)
	for _, n := range c.Nodes {
		newest = max(newest, n.GetFormat())
	}
	if newest <= enabled {
		return nil
	}
	var outdated []string
	for _, n := range c.Nodes {
		if n.GetFormat() < newest {
			outdated = append(outdated, n.GetId())
		}
	}
	if len(outdated) > 0 {
		return clusterEntry(health.Finding{
			Code:    health.UpgradeUnfinished.Code,
			Message: fmt.Sprintf("format %d is enabled; the features of format %d stay off until every node supports it", enabled, newest),
			Remedy:  "upgrade " + strings.Join(outdated, ", "),
		})
	}
	remedy := "honua cluster finish-upgrade enables it, or it is enabled automatically once all nodes have run for a day"
	if slices.ContainsFunc(c.Environments, func(e Environment) bool { return len(e.UpgradeChanges) > 0 }) {
		remedy = "only honua cluster finish-upgrade enables it, because this release may read some files differently"
	}
	return clusterEntry(health.Finding{
		Code:    health.UpgradeUnfinished.Code,
		Message: fmt.Sprintf("format %d is enabled, and every node supports format %d", enabled, newest),
		Remedy:  remedy + "; until then each node can be downgraded",
	})
}

func freeze(c Cluster) (entries []*pb.AttentionEntry) {
	if c.AwaitsRestore {
		return clusterEntry(health.AwaitsRestore.With())
	}
	for _, pause := range describePauses(c.Freeze) {
		entries = append(entries, clusterEntry(health.Frozen.With(pause))...)
	}
	return entries
}

// describePauses returns a text for each person's pause. p may be nil.
func describePauses(p *pb.Pause) []string {
	if p == nil {
		return nil
	}
	var until time.Time
	if p.GetUntil() != nil {
		until = p.GetUntil().AsTime()
	}
	texts := []string{health.DescribePause(p.GetActor(), p.GetReason(), p.GetSince().AsTime(), until)}
	for _, other := range p.GetOthers() {
		texts = append(texts, describePauses(other)...)
	}
	return texts
}

// notificationEntries reports the targets that do not get their messages.
func notificationEntries(c Cluster) []*pb.AttentionEntry {
	var entries []*pb.AttentionEntry
	for _, target := range c.Notifications {
		name := target.GetName()
		refused := target.GetSetAside()
		f := health.Finding{Code: health.NotificationFailed.Code, Remedy: "to try it: honua notification test " + name}
		switch {
		case len(refused) > 0:
			f.Message = name + " refused messages: " + refused[len(refused)-1].GetProblem()
			f.Remedy = "once that is corrected: honua notification retry " + name
		case target.GetProblem() == "":
			continue
		case target.GetWaiting() > 0:
			since := health.UTC(target.GetWaitingSince().AsTime())
			f.Message = fmt.Sprintf("messages for %s have waited since %s: %s", name, since, target.GetProblem())
		default:
			f.Message = fmt.Sprintf("the newest message for %s: %s", name, target.GetProblem())
		}
		entries = append(entries, newEntry(f, name))
	}
	return entries
}
