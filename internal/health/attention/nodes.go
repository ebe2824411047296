package attention

import (
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Node is a member of the cluster, with its notices as fields.
type Node struct {
	*pb.Server
	// Problems concern the node itself.
	Problems []health.Finding
	// Behind names the environments whose active version the node does not serve.
	Behind []string
	// Faults are what is wrong with the active versions that it serves.
	Faults []Fault
	Disk   health.Disk
	// RepositoryError is why the node's last attempt to read the repository failed, or "".
	RepositoryError string
}

type nodeRule func(Cluster, Node) []health.Finding

// nodeRules returns the rules for nodes, the most urgent first.
func nodeRules() []nodeRule {
	return []nodeRule{down, failingLinks, disk, ownProblems, behind, gitAccess, warnings, backup, overruledSettings}
}

// nodeEntries applies nodeRules. Nodes with the same finding share an entry.
func nodeEntries(c Cluster) []*pb.AttentionEntry {
	var order []health.Finding
	affected := map[health.Finding][]string{}
	for _, rule := range nodeRules() {
		for _, n := range c.Nodes {
			for _, f := range rule(c, n) {
				if affected[f] == nil {
					order = append(order, f)
				}
				affected[f] = appendUnique(affected[f], n.GetId())
			}
		}
	}
	entries := make([]*pb.AttentionEntry, len(order))
	for i, f := range order {
		entries[i] = nodeEntry(f, affected[f])
	}
	return entries
}

func nodeEntry(f health.Finding, nodes []string) *pb.AttentionEntry {
	entry := newEntry(f, strings.Join(nodes, ", "))
	entry.Nodes = nodes
	return entry
}

func down(_ Cluster, n Node) []health.Finding {
	if !n.GetHealthy() && len(n.GetNotices()) == 0 {
		return []health.Finding{{
			Code: health.NodeDown.Code, Message: "is not healthy",
			Remedy: "look at its log messages, or ask it: honua health gitops --http-address " + n.GetHttpAddress(),
		}}
	}
	return slices.DeleteFunc(slices.Clone(n.Problems), func(f health.Finding) bool { return f.Code != health.NodeDown.Code })
}

// failingLinks reports the ports of a node that its peers cannot use. Peers that fail at the same step share a finding.
func failingLinks(c Cluster, n Node) (findings []health.Finding) {
	type failure struct{ port, step string }
	var firsts []*pb.FailingLink
	sources := map[failure][]string{}
	for _, link := range c.Status.GetFailingLinks() {
		if link.GetToId() != n.GetId() {
			continue
		}
		key := failure{link.GetPort(), link.GetStep()}
		if sources[key] == nil {
			firsts = append(firsts, link)
		}
		sources[key] = append(sources[key], link.GetFromId())
	}
	portNames := map[string]string{peerreport.PortRaft: "Raft", peerreport.PortGRPC: "gRPC"}
	for _, link := range firsts {
		from := enumerate(sources[failure{link.GetPort(), link.GetStep()}], "nodes")
		cause, remedy := health.DescribeLink(link.GetStep(), link.GetError())
		findings = append(findings, health.LinkFailed.With(from, portNames[link.GetPort()], link.GetAddress(), cause, remedy))
	}
	return findings
}

// disk also reports a slow disk, which is none of the node's Problems: those block a rolling restart.
func disk(_ Cluster, n Node) []health.Finding { return n.Disk.Findings() }

func ownProblems(_ Cluster, n Node) []health.Finding {
	return slices.DeleteFunc(slices.Clone(n.Problems), func(f health.Finding) bool { return f.Code == health.NodeDown.Code })
}

func behind(_ Cluster, n Node) []health.Finding {
	if len(n.Behind) == 0 {
		return nil
	}
	environments := enumerate(n.Behind, "environments")
	switch nodecondition.Condition(n.GetCondition()) {
	case nodecondition.ShortOfMemory:
		return []health.Finding{health.ShortOfMemory.With(environments)}
	case nodecondition.ShortOfDisk:
		return []health.Finding{health.ShortOfDisk.With(environments)}
	default:
		return []health.Finding{health.Behind.With(environments, n.Behind[0])}
	}
}

func warnings(_ Cluster, n Node) []health.Finding {
	return FreeText(health.NodeWarning, n.GetWarnings())
}

func backup(c Cluster, n Node) []health.Finding {
	return append(backupFindings(c, n.GetBackup(), false), backupFindings(c, n.GetBackupUpload(), true)...)
}

func backupFindings(c Cluster, b *pb.BackupStatus, upload bool) []health.Finding {
	backups := health.Backups{
		Directory: b.GetDirectory(), Upload: upload, Interval: time.Duration(b.GetIntervalMs()) * time.Millisecond, Error: b.GetError(),
		LimitedByDisk: b.GetLimitedByDisk(), Kept: int(b.GetKept()), Keep: int(b.GetKeep()),
	}
	if b.GetLastSuccessMs() != 0 {
		backups.LastSuccess = time.UnixMilli(b.GetLastSuccessMs())
	}
	return backups.Findings(c.Now)
}

func overruledSettings(_ Cluster, n Node) []health.Finding {
	if len(n.GetOverruledKeys()) == 0 {
		return nil
	}
	return []health.Finding{health.SettingsOverruled.With(strings.Join(n.GetOverruledKeys(), ", "))}
}
