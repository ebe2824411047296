package clusterapply

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/view"
)

// planNodes plans the steps of each node of an existing cluster.
func (p *planner) planNodes() {
	var running []Node
	for _, node := range p.Nodes {
		if p.selected(node) && p.planUnlessRunning(node) {
			running = append(running, node)
		}
	}
	for _, node := range running { // whether one may stop depends on which others the plan brings back
		p.planRunning(node)
	}
	if p.Cluster == nil {
		p.awaitTogether()
		return
	}
	for _, server := range p.unlistedMembers() {
		p.skip("unlisted", server.ID, "it is a member, but the directory lacks it. Remove it with honua cluster remove %s, "+
			"or add it with honua cluster add-node --dir %s %[1]s=%[3]s", server.ID, p.quotedPath(), server.GRPCAddress)
	}
}

// unlistedMembers returns the members that the directory lacks.
func (p *planner) unlistedMembers() []view.Server {
	if p.Cluster == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Cluster.Servers), func(server view.Server) bool { return p.hasNode(server.ID) })
}

// planUnlessRunning handles every node but a running member, for which it returns true. Guards come first.
func (p *planner) planUnlessRunning(node Node) (running bool) {
	name := node.name()
	host := node.Host
	d, managed := p.drifts[name]
	switch {
	case host.Unreachable != "":
		p.block("unreachable", name, "%s", host.Unreachable)
	case p.unmanaged[name] != nil:
		p.block("unmanaged", name, "%v", p.unmanaged[name])
	case p.removed(node) && !p.named(node):
		p.skip("removed", name, "it is not a member. Bring it back with %s, or drop it with honua cluster remove %s --dir %s",
			p.command(name), name, p.quotedPath())
	case !host.HasState && p.Cluster == nil:
		p.block("no_leader", name, "it has no data, and can only join a cluster that has a leader. "+
			"If most voters are lost, see docs/operations/disaster-recovery.md")
	case !host.HasState && p.runsElsewhere(node) != "":
		p.block("runs_elsewhere", name, "it is running at %s. Correct nodes.json, or shut that machine down to replace it",
			p.runsElsewhere(node))
	case !host.HasState || !managed:
		step := p.installStep(node)
		step.awaits = []string{name}
		p.Steps = append(p.Steps, step)
	case host.Service == Stopped && !p.named(node):
		p.skip("stopped", name, "it is stopped. Update and start it with: %s", p.command(name))
	case p.Cluster == nil && (len(d.keys.Of(config.ClassShared)) > 0 || slices.Contains(d.files, nodearchive.GossipKey)):
		p.block("no_leader", name, "its shared settings or its gossip key would change, which needs a leader to compare them with")
	case host.Service != Running || p.removed(node):
		step := p.nodeStep(Start, node, "start")
		step.restart = host.Service != Stopped
		step.awaits = []string{name}
		p.Steps = append(p.Steps, step)
	default:
		return true
	}
	return false
}

func (p *planner) planRunning(node Node) {
	name := node.name()
	d := p.drifts[name]
	p.reportUnit(node)
	reasons := d.restartFor
	if p.upgradeFor(node) != nil {
		reasons = slices.Compact(append([]string{newBinary}, reasons...))
	}
	if p.repairsUnit(node) {
		reasons = append(slices.Clone(reasons), unitName)
	}
	if len(reasons) > 0 {
		p.planRestart(node, strings.Join(reasons, ", "))
		return
	}
	for _, problem := range p.Cluster.unserved(name) {
		p.skip("unserved", name, "%s", problem)
	}
	enables := node.Host.Disabled && p.named(node)
	if !d.changesFiles() && !d.reload && !enables {
		p.warnOfRole(node)
		return
	}
	step := p.filesStep(Update, node)
	step.reload = d.reload
	var verbs []string
	if enables {
		verbs = append(verbs, "enable the unit")
	}
	if d.reload {
		verbs = append(verbs, "reload")
	}
	step.Description = describe(node, step, verbs...)
	p.Steps = append(p.Steps, step)
}

// planRestart installs a node's files only together with the restart that they need. Otherwise they would take effect at
// the next reboot, when nobody watches, and on all nodes at once.
func (p *planner) planRestart(node Node, reasons string) {
	obstacle := p.restartObstacle(node.name())
	if obstacle == "" {
		step := p.nodeStep(Restart, node, "restart")
		step.restart = true
		if step.binary == nil && len(step.Keys)+len(step.Files)+len(step.Deleted) == 0 {
			step.Description = "restart for " + reasons
		}
		p.Steps = append(p.Steps, step)
		return
	}
	p.block("restart_blocked", node.name(), "it needs a restart for %s, but %s. These changes wait until then", reasons, obstacle)
	p.planRoles(node)
	// A certificate for the same key and host needs no restart, and may be what the cluster needs to get a leader.
	d := p.drifts[node.name()]
	sameHost := d.installed.Node.Host == node.Archive.Node.Host
	if sameHost && slices.Contains(d.files, nodearchive.Certificate) && !slices.Contains(d.files, nodearchive.Key) {
		if d.renew {
			p.renew(node.name())
		}
		step := Step{Action: Update, Node: node.name(), Files: []string{nodearchive.Certificate}, certificateOnly: true}
		step.Description = describe(node, step)
		p.Steps = append(p.Steps, step)
	}
}

// planRoles gives a node that cannot restart the directory's roles, because a lockout must not wait (I34).
func (p *planner) planRoles(node Node) {
	d := p.drifts[node.name()]
	if !d.changesRoles || !node.Host.isCurrent() {
		return
	}
	next, err := node.Archive.UpdateRoles(nodearchive.Layout{}, d.installed)
	if err != nil {
		p.block("unmanaged", node.name(), "its roles cannot be updated: %v", err)
		return
	}
	step := Step{Action: Update, Node: node.name(), Keys: d.keys.Where(nodearchive.GivesRoles).Names(), reload: true, rolesRevision: next.Revision()}
	step.Description = describe(node, step, "reload")
	p.Steps = append(p.Steps, step)
}

// repairsUnit reports whether the run replaces an edited unit. Somebody may rely on the edit, so the node must be named.
func (p *planner) repairsUnit(node Node) bool {
	return node.Host.UnitEdited && !node.Host.Packaged && p.named(node)
}

// reportUnit reports a unit that the run leaves disabled or edited.
func (p *planner) reportUnit(node Node) {
	name := node.name()
	host := node.Host
	if host.Disabled && !p.named(node) {
		p.skip("unit_disabled", name, "its systemd unit is disabled, so it would not start after a reboot. Enable it with: %s", p.command(name))
	}
	if !host.UnitEdited || p.repairsUnit(node) {
		return
	}
	remedy := "restore the unit with: " + p.command(name)
	if host.Packaged {
		remedy = "delete " + installer.LocalUnit
	}
	p.skip("unit_edited", name, "its systemd unit was edited. Move the changes that you need to a drop-in, and %s", remedy)
}

// restartObstacle says why a node cannot be restarted in this run, or returns "". A voter that merely lags is no
// obstacle, because the restart waits for it.
func (p *planner) restartObstacle(name string) string {
	if p.Cluster == nil {
		return "no leader can confirm that this is safe"
	}
	for _, member := range p.Cluster.Quorum.Check(name).WaitsFor {
		if member.Replication == stopcheck.DiskFull {
			return "the quorum needs it while the disk of " + member.ID + " is full"
		}
		returns := slices.ContainsFunc(p.Steps, func(step Step) bool { return slices.Contains(step.awaits, member.ID) })
		runs := slices.ContainsFunc(p.Nodes, func(node Node) bool { return node.name() == member.ID && node.Host.Service == Running })
		if server := p.Cluster.server(member.ID); !returns && !runs && server != nil && server.Started == nil {
			return "the quorum needs it while " + member.ID + " is down"
		}
	}
	return ""
}

// awaitTogether moves the waits to the end, because without a leader no node can join before the others have started.
func (p *planner) awaitTogether() {
	wait := Step{Action: Wait, Description: "wait until the cluster has a leader"}
	for i := range p.Steps {
		wait.awaits = append(wait.awaits, p.Steps[i].awaits...)
		p.Steps[i].awaits = nil
	}
	if len(wait.awaits) > 0 {
		p.Steps = append(p.Steps, wait)
	}
}

// filesStep returns a step that updates the files of an installed node, and plans the renewal that it may need.
func (p *planner) filesStep(action Action, node Node) Step {
	d := p.drifts[node.name()]
	if d.renew {
		p.renew(node.name())
	}
	p.warnOfRole(node)
	return Step{
		Action: action, Node: node.name(), Keys: d.keys.Names(), Files: slices.Concat(d.files, d.records), Deleted: d.deleted,
		testsRepository: d.movesRepository && !d.installed.Node.Replica,
		skipHostCheck:   p.Request.SkipHostCheck, join: d.join, certificate: d.certificate,
	}
}

// nodeStep is like filesStep for a step that ends with a new process, and so can upgrade the binary too.
func (p *planner) nodeStep(action Action, node Node, verb string) Step {
	step := p.filesStep(action, node)
	step.binary = p.upgradeFor(node)
	step.unit = p.repairsUnit(node) || (step.binary != nil && !node.Host.UnitEdited)
	step.Description = describe(node, step, verb)
	return step
}

func (p *planner) installStep(node Node) Step {
	if !node.Host.Systemd {
		p.conflict("no_systemd", node.name(), "its host does not run systemd: install it with honua node install --root")
	}
	step := Step{Action: Install, Node: node.name(), skipHostCheck: p.Request.SkipHostCheck}
	if node.Host.installed() {
		step = p.filesStep(Install, node)
		step.restart = node.Host.Service != Stopped // it waits for a cluster with its old settings
	} else if needsCertificate(node.Archive, node.Archive.Files[nodearchive.Certificate], p.Now) {
		p.renew(node.name())
	}
	step.binary = p.binaryToInstall(node)
	step.paused = p.Request.NewCluster && !node.Host.HasState
	version := node.Host.Version
	if step.binary != nil {
		version = step.binary.Version
	}
	step.Description = "install a " + node.Archive.Node.Role() + " on " + node.Archive.Node.Host + " (" + version + ")"
	return step
}

func (p *planner) warnOfRole(node Node) {
	if installed := p.drifts[node.name()].installed.Node; installed.Replica != node.Archive.Node.Replica {
		p.skip("role", node.name(), "the directory has a %s, but it stays a %s. To change that, set Cluster.Voter in %s, and apply again",
			node.Archive.Node.Role(), installed.Role(), nodearchive.Layout{}.Settings())
	}
}

// removed reports whether a node has been a member, and is none now.
func (p *planner) removed(node Node) bool {
	return p.Cluster != nil && p.Cluster.server(node.name()) == nil && (node.Joined || node.Host.HasState)
}

// runsElsewhere returns the address at which a node responds, if that is not on the directory's host.
func (p *planner) runsElsewhere(node Node) string {
	server := p.Cluster.server(node.name())
	if server == nil || server.Started == nil {
		return ""
	}
	if host, _, _ := net.SplitHostPort(server.GRPCAddress); host == node.Archive.Node.Host {
		return ""
	}
	return server.GRPCAddress
}

// describe lists what a step changes, followed by verbs.
func describe(node Node, step Step, verbs ...string) string {
	var parts []string
	if step.binary != nil {
		parts = append(parts, "replace the binary ("+cmp.Or(node.Host.Version, "unknown")+" -> "+step.binary.Version+")")
	}
	if changed := slices.Concat(step.Keys, step.Files); len(changed) > 0 {
		parts = append(parts, "update "+strings.Join(changed, ", "))
	}
	if len(step.Deleted) > 0 {
		parts = append(parts, "delete "+strings.Join(step.Deleted, ", "))
	}
	return strings.Join(append(parts, verbs...), "; ")
}
