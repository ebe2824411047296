package attention

import (
	"fmt"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func clusterEntry(f Finding) []*pb.AttentionEntry { return []*pb.AttentionEntry{f.entry("cluster")} }

// leadership reports why the node that answers has no leader.
func leadership(c Cluster) []*pb.AttentionEntry {
	status, self := c.Status, c.Status.GetNodeId()
	switch {
	case status.GetWaitsFor() != "":
		if c.reportsDiskProblem(self) {
			return nil // that entry has the same cause
		}
		return []*pb.AttentionEntry{nodeEntry(Finding{Code: CodeNodeWaiting, Message: status.GetWaitsFor()}, []string{self})}
	case len(c.Nodes) == 0 && status.GetClusterId() != "":
		return clusterEntry(Finding{
			Code: CodeNodeStarting, Message: self + " is starting",
			Remedy: "ask again in a moment, or ask another node with --address",
		})
	case len(c.Nodes) == 0:
		return clusterEntry(Finding{
			Code: CodeNoCluster,
			Message: "no cluster yet: a new one begins once as many nodes as their Cluster.BootstrapExpect says reach each other, " +
				"an existing one admits " + self + " when its leader answers",
			Remedy: "its log messages say what it waits for",
		})
	case status.GetLeaderId() == "" || !status.GetHasQuorum():
		return clusterEntry(Finding{
			Code: CodeNoLeader, Message: "no leader, so nothing can be changed",
			Remedy: fmt.Sprintf("start nodes until %d voters reach each other; if too many are lost for good, see docs/operations/disaster-recovery.md", status.GetQuorum()),
		})
	}
	return nil
}

// maxShortTerms is more than a few rolling restarts in a row cause.
const maxShortTerms = 8

func unstableLeadership(c Cluster) []*pb.AttentionEntry {
	if c.ShortTerms <= maxShortTerms {
		return nil
	}
	return clusterEntry(Finding{
		Code: CodeLeaderUnstable, Message: fmt.Sprintf("the last %d leaders each lasted less than five minutes", c.ShortTerms),
		Remedy: "check the nodes' logs for crashes; on slow machines or networks, raise Cluster.RaftMultiplier",
	})
}

// twoVoters is informational, because every cluster that grows or replaces a machine has two voters for a while.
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
	return clusterEntry(Finding{
		Code: CodeTwoVoters, Message: "there are two voters, so nothing can be deployed if either fails",
		Remedy: "add a third voter", Informational: true,
	})
}

func (c Cluster) reportsDiskProblem(id string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool {
		return n.GetId() == id && slices.ContainsFunc(n.Problems, func(f Finding) bool { return f.Code == CodeNodeDisk })
	})
}

// unfinishedUpgrade reports what keeps the newest format that a node supports from being enabled.
func unfinishedUpgrade(c Cluster) []*pb.AttentionEntry {
	if !c.Status.GetHasQuorum() { // the node may not have read its log yet, and then does not know the enabled format
		return nil
	}
	enabled, newest := c.Status.GetFormat(), uint32(0)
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
		return clusterEntry(Finding{
			Code:    CodeUpgradeUnfinished,
			Message: fmt.Sprintf("format %d is enabled; the features of format %d stay off until every node supports it", enabled, newest),
			Remedy:  "upgrade " + strings.Join(outdated, ", "),
		})
	}
	return clusterEntry(Finding{
		Code:    CodeUpgradeUnfinished,
		Message: fmt.Sprintf("format %d is enabled, and every node supports format %d", enabled, newest),
		Remedy:  "honua cluster finish-upgrade enables it, or it is enabled automatically once all nodes have run for a day; until then each node can be downgraded",
	})
}

func freeze(c Cluster) []*pb.AttentionEntry {
	if c.Freeze == nil {
		return nil
	}
	return clusterEntry(Finding{
		Code: CodeFrozen, Message: "all environments are " + pauseText(c.Freeze),
		Remedy: "to continue: honua environment resume --all",
	})
}

func pauseText(p *pb.Pause) string {
	text := fmt.Sprintf("paused by %s since %s: %s", p.GetActor(), utc(p.GetSince().AsTime()), p.GetReason())
	if p.GetUntil() != nil {
		text += ", until " + utc(p.GetUntil().AsTime())
	}
	return text
}

// notificationEntries reports the targets that do not get their messages.
func notificationEntries(c Cluster) []*pb.AttentionEntry {
	var entries []*pb.AttentionEntry
	for _, target := range c.Notifications {
		name, refused := target.GetName(), target.GetSetAside()
		f := Finding{Code: CodeNotification, Remedy: "to try it: honua notification test " + name}
		switch {
		case len(refused) > 0:
			f.Message = name + " refused messages: " + refused[len(refused)-1].GetProblem()
			f.Remedy = "once that is corrected: honua notification retry " + name
		case target.GetProblem() == "":
			continue
		case target.GetWaiting() > 0:
			f.Message = fmt.Sprintf("messages for %s have waited since %s: %s", name, utc(target.GetWaitingSince().AsTime()), target.GetProblem())
		default:
			f.Message = fmt.Sprintf("the newest message for %s: %s", name, target.GetProblem())
		}
		entries = append(entries, f.entry(name))
	}
	return entries
}
