package attention

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/nodecondition"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Node is a member of the cluster, with its notices as fields.
type Node struct {
	*pb.Server
	// Problems concern the node itself.
	Problems []Finding
	// Behind names the environments whose active version the node does not serve.
	Behind []string
	// Faults are what is wrong with the active versions that it serves.
	Faults []Fault
}

type nodeRule func(Cluster, Node) []Finding

// nodeRules returns the rules for nodes, the most urgent first.
func nodeRules() []nodeRule {
	return []nodeRule{down, ownProblems, behind, warnings, backup, overruledSettings}
}

// nodeEntries applies nodeRules. Nodes with the same finding share an entry.
func nodeEntries(c Cluster) []*pb.AttentionEntry {
	var order []Finding
	affected := map[Finding][]string{}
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

func nodeEntry(f Finding, nodes []string) *pb.AttentionEntry {
	entry := f.entry(strings.Join(nodes, ", "))
	entry.Nodes = nodes
	return entry
}

func down(_ Cluster, n Node) []Finding {
	if !n.GetHealthy() && len(n.GetNotices()) == 0 {
		return []Finding{{
			Code: CodeNodeDown, Message: "is not healthy",
			Remedy: "look at its log messages, or ask it: honua health gitops --http-address " + n.GetHttpAddress(),
		}}
	}
	return slices.DeleteFunc(slices.Clone(n.Problems), func(f Finding) bool { return f.Code != CodeNodeDown })
}

func ownProblems(_ Cluster, n Node) []Finding {
	return slices.DeleteFunc(slices.Clone(n.Problems), func(f Finding) bool { return f.Code == CodeNodeDown })
}

func behind(_ Cluster, n Node) []Finding {
	if len(n.Behind) == 0 {
		return nil
	}
	missing := "it does not serve the active version of " + enumerate(n.Behind, "environments") + " yet"
	switch nodecondition.Condition(n.GetCondition()) {
	case nodecondition.ShortOfMemory:
		return []Finding{{
			Code: CodeNodeMemory, Message: "its imports are killed, probably for lack of memory: " + missing,
			Remedy: "give it more memory; it retries at least once a minute",
		}}
	case nodecondition.ShortOfDisk:
		return []Finding{{
			Code: CodeNodeDisk, Message: "is short of disk space: " + missing,
			Remedy: "free or add disk space; it then catches up automatically",
		}}
	default:
		return []Finding{{
			Code: CodeNodeBehind, Message: "is catching up: " + missing,
			Remedy: "if that lasts: honua environment drift " + n.Behind[0],
		}}
	}
}

func warnings(_ Cluster, n Node) []Finding { return FreeText(CodeNodeWarning, n.GetWarnings()) }

func backup(c Cluster, n Node) []Finding {
	b := n.GetBackup()
	last, interval := time.UnixMilli(b.GetLastSuccessMs()), time.Duration(b.GetIntervalMs())*time.Millisecond
	exists := b.GetLastSuccessMs() != 0
	newest := "there is none yet"
	if exists {
		newest = "the newest is of " + utc(last)
	}
	switch {
	case b.GetError() != "":
		return []Finding{{
			Code: CodeBackupFailed, Message: fmt.Sprintf("its backups to %s fail: %s; %s", b.GetDirectory(), b.GetError(), newest),
			Remedy: "check the free space and the permissions of that directory",
		}}
	case exists && c.Now.Sub(last) > 2*interval:
		return []Finding{{
			Code: CodeBackupOverdue, Message: fmt.Sprintf("no backup to %s for two intervals, %s", b.GetDirectory(), newest),
			Remedy: "its log messages say why",
		}}
	case b.GetLimitedByDisk():
		return []Finding{{
			Code:    CodeBackupSpace,
			Message: fmt.Sprintf("only %d of %d backups are kept in %s, because the disk has no room for more", b.GetKept(), b.GetKeep(), b.GetDirectory()),
			Remedy:  "free or add disk space, move Backup.Directory to another disk, or lower Backup.Keep",
		}}
	}
	return nil
}

func overruledSettings(_ Cluster, n Node) []Finding {
	if len(n.GetOverruledKeys()) == 0 {
		return nil
	}
	return []Finding{{
		Code:    CodeSettingsOverruled,
		Message: "honua settings apply has overruled the settings file in " + strings.Join(n.GetOverruledKeys(), ", "),
		Remedy:  "change the file too and restart the node, or its old values return with the next change of the file",
	}}
}
