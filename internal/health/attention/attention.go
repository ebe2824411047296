// Package attention computes what an operator should know about a cluster: one entry for each cause, with its remedy.
//
// Entries is a pure function of a Cluster. To add a kind of entry, declare its condition in package health, write a
// rule, and list the rule in Entries, nodeRules or environmentRules. Equal findings are merged into one entry. The CLI
// and the console display any entry without knowing its code.
package attention

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Cluster is the input of Entries. It must contain only what the caller may see.
type Cluster struct {
	Now    time.Time
	Status *pb.GetStatusResponse
	// Freeze is the pause of all environments, or nil.
	Freeze *pb.Pause
	// AwaitsRestore means that Freeze is the pause with which a new cluster waits for a restore.
	AwaitsRestore bool
	Nodes         []Node
	Environments  []Environment
	// Retired are the environments that are still served, although the settings or a restored backup lack them.
	Retired       []*pb.Environment
	Notifications []*pb.Notification
	// ShortTerms is the number of leaders in a row that lasted less than five minutes.
	ShortTerms int
	// Denials counts the recently denied calls of each identity.
	Denials map[string]int
	// LostData is about the lost data files that no environment's DataProblems name.
	LostData []health.Finding
	// UpgradeBackupError is why the leader cannot save the backup that precedes the upgrade of the stored state, or "".
	UpgradeBackupError string
	// RepositoryConflict is nil unless a restore has left one.
	RepositoryConflict *RepositoryConflict
}

func newEntry(f health.Finding, subject string) *pb.AttentionEntry {
	return &pb.AttentionEntry{
		Code: f.Code, Subject: subject, Message: f.Message, Remedy: f.Remedy,
		DeploymentId: f.DeploymentID, Informational: f.Informational,
	}
}

// Entries returns what needs attention, the most urgent first.
func Entries(c Cluster) []*pb.AttentionEntry {
	c.Nodes = slices.SortedFunc(slices.Values(c.Nodes), func(a, b Node) int { return strings.Compare(a.GetId(), b.GetId()) })
	return nameLeader(c, slices.Concat(
		leadership(c),
		unstableLeadership(c),
		conflictingRepositories(c),
		nodeEntries(c),
		faultEntries(c),
		unfinishedUpgrade(c),
		freeze(c),
		environmentEntries(c),
		lostData(c),
		retiredEntries(c),
		notificationEntries(c),
		deniedCallers(c),
		twoVoters(c),
	))
}

// FreeText converts messages that include their remedy.
func FreeText(condition health.Condition, messages []string) []health.Finding {
	var findings []health.Finding
	for _, message := range messages {
		findings = append(findings, condition.With(message))
	}
	return findings
}

// enumerate writes "a, b and c", and only counts the last ones of a long list.
func enumerate(names []string, plural string) string {
	const limit = 5
	if more := len(names) - limit; more > 1 {
		names = append(names[:limit:limit], fmt.Sprintf("%d more %s", more, plural))
	}
	return english.WordSeries(names, "and")
}

func appendUnique(list []string, name string) []string {
	if name == "" || slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

func short(commit string) string { return commit[:min(7, len(commit))] }
