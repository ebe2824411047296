package clusterapply

import (
	"net"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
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
	for _, server := range p.Cluster.Servers {
		if !p.hasNode(server.ID) {
			p.skip("unlisted", server.ID, "it is a member, but the directory lacks it. Remove it with honua cluster remove %s, "+
				"or add it with honua cluster add-node --dir %s %[1]s=%[3]s", server.ID, p.quotedPath(), server.GRPCAddress)
		}
	}
}

// planUnlessRunning handles every node but a running member, for which it returns true. Guards come first.
func (p *planner) planUnlessRunning(node Node) (running bool) {
	name, host := node.name(), node.Host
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
		step.install = true // this also enables the unit
		step.restart = host.Service != Stopped
		step.awaits = []string{name}
		p.Steps = append(p.Steps, step)
	default:
		return true
	}
	return false
}

func (p *planner) planRunning(node Node) {
	d := p.drifts[node.name()]
	reasons := d.restartFor
	if p.upgradeFor(node) != nil {
		reasons = append([]string{"its new binary"}, reasons...)
		reasons = slices.Compact(reasons)
	}
	if len(reasons) > 0 {
		obstacle := p.restartObstacle(node.name())
		if obstacle == "" {
			step := p.nodeStep(Restart, node, "restart")
			step.restart = true
			if step.binary == nil && !step.install {
				step.Description = "restart for " + strings.Join(reasons, ", ")
			}
			p.Steps = append(p.Steps, step)
			return
		}
		// Its files change all the same, because certificates and credentials need no restart.
		p.block("restart_blocked", node.name(), "it needs a restart for %s, but %s", strings.Join(reasons, ", "), obstacle)
	}
	// A reload also tells the cluster that shared keys in the file are no new edit, which it would follow after a restart.
	reload := node.Host.ReloadPending || len(d.keys.Of(config.ClassReload, config.ClassShared)) > 0
	if !d.changesFiles() && !reload {
		p.warnOfRole(node)
		return
	}
	step := p.filesStep(Update, node)
	step.reload = reload
	step.Description = describe(step, "")
	if reload {
		step.Description = describe(step, "reload")
	}
	p.Steps = append(p.Steps, step)
}

// restartObstacle says why a node cannot be restarted in this run, or returns "". A voter that merely lags is no
// obstacle, because the restart waits for it.
func (p *planner) restartObstacle(name string) string {
	if p.Cluster == nil {
		return "no leader can confirm that this is safe"
	}
	for _, member := range p.Cluster.Quorum.Check(name).WaitsFor {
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
		Action: action, Node: node.name(), Keys: d.keys.Names(), Files: d.files,
		install: d.changesFiles(), skipHostCheck: p.Request.SkipHostCheck, join: d.join, certificate: d.certificate,
	}
}

// nodeStep is like filesStep for a step that ends with a new process, and so can upgrade the binary too.
func (p *planner) nodeStep(action Action, node Node, verb string) Step {
	step := p.filesStep(action, node)
	step.binary = p.upgradeFor(node)
	step.Description = describe(step, verb)
	return step
}

func (p *planner) installStep(node Node) Step {
	if !node.Host.Systemd {
		p.conflict("no_systemd", node.name(), "its host does not run systemd: install it with honua node install --root")
	}
	step := Step{Action: Install, Node: node.name(), skipHostCheck: p.Request.SkipHostCheck}
	if node.Host.installed() {
		step = p.filesStep(Install, node)
		step.stop = node.Host.Service != Stopped // it waits for a cluster with its old settings
	} else if needsCertificate(node.Archive, node.Archive.Files[nodearchive.Certificate], p.Now) {
		p.renew(node.name())
	}
	step.install = true
	step.binary = p.binaryToInstall(node)
	step.paused = p.Request.NewCluster && !node.Host.HasState
	step.Description = "install a " + node.Archive.Node.Role() + " on " + node.Archive.Node.Host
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

// describe lists what a step changes, followed by a verb if there is one.
func describe(step Step, verb string) string {
	var parts []string
	if step.binary != nil {
		parts = append(parts, "upgrade to "+step.binary.Path)
	}
	if changed := slices.Concat(step.Keys, step.Files); len(changed) > 0 {
		parts = append(parts, "update "+strings.Join(changed, ", "))
	}
	if verb != "" {
		parts = append(parts, verb)
	}
	return strings.Join(parts, "; ")
}
