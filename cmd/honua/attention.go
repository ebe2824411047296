package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// attention lists what is wrong in a cluster and what to do about it, the worst first.
func attention(o overview) []string {
	lines := []string{}
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	switch {
	case o.Cluster.WaitsFor != "":
		if !noticed(o.Cluster.Servers, o.Cluster.WaitsFor) {
			say("%s: %s", o.Cluster.NodeID, o.Cluster.WaitsFor)
		}
	case o.Cluster.Starting():
		say("%s is starting: ask again in a moment, or ask another node with --address", o.Cluster.NodeID)
	case !o.Cluster.Founded():
		say("no cluster yet: a new one begins once as many nodes as their Cluster.BootstrapExpect says reach each other, "+
			"an existing one admits %s when its leader answers; its log messages say what it waits for", o.Cluster.NodeID)
	case !o.Cluster.Led():
		say("no leader: start nodes until %d voters reach each other; nothing can be changed before. Are so many lost for good? docs/disaster-recovery.md", o.Cluster.Quorum)
	}
	ofNodes, explained := nodesAttention(o)
	lines = append(lines, ofNodes...)
	for _, server := range o.Cluster.Servers {
		if line := backupAttention(server, time.Now()); line != "" {
			lines = append(lines, line)
		}
	}
	lines = append(lines, overruled(o.Cluster)...)
	if line := heldBack(o.Cluster); line != "" {
		lines = append(lines, line)
	}
	if o.Freeze != nil {
		say("all environments are paused%s; to continue: honua environment resume --all", pauseText(*o.Freeze))
	}
	environments := slices.Clone(o.Environments)
	for i, e := range environments {
		if explained[e.Name] && e.Health == "Degraded" {
			environments[i].Health = "" // its message repeats what the nodes say
		}
	}
	lines = append(lines, environmentsAttention(environments)...)
	for _, n := range o.Notifications {
		if line := notificationAttention(n); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// noticed reports whether a notice of a node has this text already.
func noticed(servers []view.Server, text string) bool {
	return slices.ContainsFunc(servers, func(s view.Server) bool {
		return slices.ContainsFunc(s.Notices, func(notice string) bool { return strings.Contains(notice, text) })
	})
}

// notificationAttention returns the reason why messages do not reach a target, or "" if they do.
func notificationAttention(n view.Notification) string {
	switch {
	case len(n.SetAside) > 0:
		return fmt.Sprintf("%s refused messages: %s; once that is corrected: honua notification retry %s",
			n.Name, n.SetAside[len(n.SetAside)-1].Problem, n.Name)
	case n.Problem != "" && n.Waiting > 0:
		return fmt.Sprintf("messages for %s have waited since %s: %s; to try it: honua notification test %s", n.Name, utc(n.WaitingSince), n.Problem, n.Name)
	case n.Problem != "":
		return fmt.Sprintf("the newest message for %s: %s", n.Name, n.Problem)
	}
	return ""
}

// backupAttention returns what is wrong with a node's scheduled backups, or "" if nothing is.
func backupAttention(server view.Server, now time.Time) string {
	b := server.Backup
	if b == nil {
		return ""
	}
	newest := "there is none yet"
	if b.LastSuccess != nil {
		newest = "the newest is of " + utc(b.LastSuccess)
	}
	switch {
	case b.Error != "":
		return fmt.Sprintf("%s: its backups to %s fail: %s; %s", server.ID, b.Directory, b.Error, newest)
	case b.LastSuccess != nil && now.Sub(b.LastSuccess.Time).Seconds() > 2*b.IntervalSeconds:
		return fmt.Sprintf("%s: no backup to %s for two intervals, %s: its log messages say why", server.ID, b.Directory, newest)
	}
	return ""
}

// overruled returns a line for the nodes whose settings files differ from what
// `settings apply` put in force. Nodes that differ in the same keys share a
// line.
func overruled(c view.ClusterStatus) []string {
	nodes := map[string][]string{}
	for _, server := range c.Servers {
		if len(server.OverruledKeys) > 0 {
			keys := strings.Join(server.OverruledKeys, ", ")
			nodes[keys] = append(nodes[keys], server.ID)
		}
	}
	var lines []string
	for _, keys := range sortedKeys(nodes) {
		lines = append(lines, fmt.Sprintf("%s: honua settings apply has overruled the settings file in %s: "+
			"change the file too and restart the node, or its old values return with the next change of the file",
			strings.Join(nodes[keys], ", "), keys))
	}
	return lines
}

// heldBack says what keeps the newest format that a node supports from coming into force: nodes that have to be
// upgraded, or the operator's consent. It returns "" if nothing does.
func heldBack(c view.ClusterStatus) string {
	if !c.HasQuorum { // a node that has no leader may not have read its log yet, and does not know the format in force
		return ""
	}
	newest := uint32(0)
	for _, server := range c.Servers {
		newest = max(newest, server.Format)
	}
	var old []string
	for _, server := range c.Servers {
		if server.Format < newest {
			old = append(old, server.ID)
		}
	}
	switch {
	case newest <= c.Format:
		return ""
	case len(old) == 0:
		return fmt.Sprintf("format %d is in force, and every node knows format %d: honua cluster finish-upgrade takes it into use. Until then each node can "+
			"go back to the version before; it happens by itself when all have run for a day", c.Format, newest)
	}
	return fmt.Sprintf("format %d is in force; what format %d brings stays off until every node knows it: upgrade %s",
		c.Format, newest, strings.Join(old, ", "))
}

// environmentsAttention lists what is wrong with environments. Those with the same problem share a line, because one commit
// or one repository that cannot be read can stop all of them.
func environmentsAttention(environments []view.Environment) []string {
	const whichever = "ENVIRONMENT"
	type problem struct {
		own          string
		environments []string
	}
	problems := map[string]*problem{}
	var order []string
	for _, e := range environments {
		unnamed := e
		unnamed.Name = whichever
		if e.CurrentDeployment != nil {
			d := *e.CurrentDeployment
			d.ID, d.ErrorMessage = "ID", strings.ReplaceAll(d.ErrorMessage, "environments/"+e.Name+"/", "environments/"+whichever+"/")
			unnamed.CurrentDeployment = &d
		}
		own := environmentAttention(e)
		for i, line := range environmentAttention(unnamed) {
			if problems[line] == nil {
				problems[line] = &problem{own: own[i]}
				order = append(order, line)
			}
			problems[line].environments = append(problems[line].environments, e.Name)
		}
	}
	lines := make([]string, len(order))
	for i, line := range order {
		lines[i] = problems[line].own
		if names := problems[line].environments; len(names) > 1 {
			lines[i] = enumerate(names, "environments") + strings.TrimPrefix(line, whichever)
		}
	}
	return lines
}

func environmentAttention(e view.Environment) []string {
	var lines []string
	say := func(format string, args ...any) { lines = append(lines, e.Name+": "+fmt.Sprintf(format, args...)) }
	for _, warning := range e.DataWarnings {
		say("%s", warning)
	}
	switch {
	case e.PollError == "":
	case strings.Contains(e.PollError, leader.WaitsForUpgrade):
		say("%s", e.PollError)
	case strings.Contains(e.PollError, gitsync.ErrStorage.Error()):
		say("the leader cannot store the commit: %s; free space on its disk, or run honua cluster transfer-leader", e.PollError)
	case strings.Contains(e.PollError, "GitOps.Limits."):
		say("the repository cannot be read: %s; nodes serve what they have and try again: raise this limit if the Git server is well", e.PollError)
	case strings.Contains(e.PollError, "GitOps.Directory"), strings.Contains(e.PollError, gitsync.ErrTagNotFound.Error()):
		say("nothing new is deployed: %s", e.PollError)
	default:
		say("the repository cannot be read: %s; nodes serve what they have and try again: check it and its credentials, on a node: honua config check --git FILE", e.PollError)
	}
	if e.Health == "Unhealthy" || e.Health == "Degraded" {
		say("%s: %s; to see what to correct: honua environment drift %s", e.Health, orElse(e.HealthMessage, "no node says why"), e.Name)
	}
	if len(e.KeptPrivate) > 0 {
		say(`kept private, although the version that came back calls them public: %s; the next deployment decides: commit "access": "private" or "public"`,
			strings.Join(e.KeptPrivate, ", "))
	}
	if e.FeedsNotice != "" {
		say("%s", e.FeedsNotice)
	}
	if e.Pause != nil {
		say("paused%s; to continue: honua environment resume %s", pauseText(*e.Pause), e.Name)
	}
	hold, d := e.HoldOfLatest(), e.CurrentDeployment
	failed := d != nil && d.State == "Failed"
	if failed && hold != nil && hold.Commit == d.Commit && hold.Commit == e.LatestCommit {
		say("the newest commit %s failed: %s; fix it with a new commit, or try it again: honua environment sync %s --lift-hold; details: honua deployment show %s",
			view.Short(d.Commit), d.ErrorMessage, e.Name, d.ID)
		hold, failed = nil, false
	}
	if failed {
		say("%s failed: %s; details: honua deployment show %s", d.ID, d.ErrorMessage, d.ID)
	}
	for _, d := range e.Waiting {
		if d.AtClosedGate() {
			say("%s %s", d.ID, d.WaitingFor)
		}
	}
	if hold != nil {
		also := ""
		if hold.Commit != e.LatestCommit {
			also = ", because it has the same files as " + view.Short(hold.Commit)
		}
		say("the newest commit %s is on hold%s (%s); fix it with a new commit, or: honua environment sync %s --lift-hold",
			view.Short(e.LatestCommit), also, hold.Reason, e.Name)
	}
	return lines
}

func orElse(text, other string) string {
	if text == "" {
		return other
	}
	return text
}
