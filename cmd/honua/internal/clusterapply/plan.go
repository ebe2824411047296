package clusterapply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
	"github.com/honua-io/honua-gitops/internal/view"
)

// Action is the kind of a step.
type Action string

// The actions, in the order in which a plan has them.
const (
	// Renew issues a certificate in the directory.
	Renew Action = "renew"
	// Share applies the shared settings. It comes before the files, whose majority the cluster would otherwise follow
	// without an audit record of who asked.
	Share Action = "settings"
	// Start updates and starts a node that is down.
	Start   Action = "start"
	Install Action = "install"
	// Update changes the files of a node that keeps running.
	Update Action = "update"
	// Restart updates and restarts a node, once the cluster can spare it.
	Restart Action = "restart"
	// Wait waits until nodes have joined the cluster.
	Wait Action = "wait"
	// RotateCA is a phase of the move to a new CA.
	RotateCA Action = "rotate-ca"
)

// Step is one change. It names keys and files, and never has their values.
type Step struct {
	Action Action `json:"action"`
	// Node is empty for a step of the whole cluster.
	Node        string   `json:"node,omitempty"`
	Description string   `json:"description"`
	Keys        []string `json:"keys,omitempty"`
	Files       []string `json:"files,omitempty"`
	Deleted     []string `json:"deleted,omitempty"`
	Done        bool     `json:"done"`

	// binary replaces the host's, unless it is nil.
	binary *Binary
	// installer is set for the first step of each host.
	installer installerSource
	// These are as in installer.Request.
	unit, reload, restart, founds, paused, skipHostCheck bool
	trust                                                []byte
	// certificateOnly holds back the other files of the archive.
	certificateOnly bool
	// rolesRevision is set if the step installs only the archive's roles. It is the revision that the host then has.
	rolesRevision string
	// testsRepository is set if the host's check shows whether a changed repository can be read.
	testsRepository bool
	phase           caPhase
	// These replace parts of the directory's archive, if they are set.
	join        []string
	certificate []byte
	// awaits has the nodes that must have joined the cluster when the step ends.
	awaits []string
}

// onHost reports whether the step changes a host.
func (s Step) onHost() bool { return s.Node != "" && s.Action != Renew }

// Finding is something that a run does not change, with what a person can do about it.
type Finding struct {
	Code    string `json:"code"`
	Node    string `json:"node,omitempty"`
	Message string `json:"message"`
}

// Plan is what a run does and leaves.
type Plan struct {
	// Conflicts stop the run before any change. A plan with conflicts has no steps.
	Conflicts []Finding `json:"conflicts"`
	Steps     []Step    `json:"steps"`
	// Settings has the changes of the step Share. Shared settings only refer to secrets.
	Settings []view.SettingChange `json:"settings"`
	// Blocked has what the run cannot do or check, so that it fails after the other steps.
	Blocked []Finding `json:"blocked"`
	// Skipped has what the run leaves to a person's decision.
	Skipped  []Finding `json:"skipped"`
	Warnings []string  `json:"warnings"`

	// founding is set if the steps create a cluster.
	founding bool
}

// planner builds a plan.
type planner struct {
	*Facts
	Plan
	// drifts has the installed nodes that the directory can manage, and unmanaged says why it cannot manage the others.
	drifts    map[string]drift
	unmanaged map[string]error
}

// NewPlan decides what to do. It has no side effects.
func NewPlan(facts *Facts) Plan {
	p := &planner{Facts: facts, drifts: map[string]drift{}, unmanaged: map[string]error{}}
	p.Plan = Plan{
		Conflicts: []Finding{}, Steps: []Step{}, Settings: []view.SettingChange{},
		Blocked: []Finding{}, Skipped: []Finding{}, Warnings: []string{},
	}
	p.compareNodes()
	p.checkUpgrade()
	p.checkCaller()
	if admin := p.Directory.Admin; admin != nil && renewalDue(admin, p.Nodes[0].Archive, p.Now) {
		p.renew(clusterdir.Admin)
	}
	if p.clusterExists() {
		p.checkDirectoryIsCurrent()
		p.planSharedSettings()
		p.planNodes()
		p.holdUntestedRepository()
	} else {
		p.planFounding()
	}
	p.orderSteps()
	p.planCARotation()
	p.planUploads()
	p.reportMixedVersions()
	slices.Sort(p.Warnings)
	p.Warnings = slices.Compact(p.Warnings)
	if len(p.Conflicts) > 0 {
		p.Steps = p.Steps[:0]
		p.Settings = p.Settings[:0]
	}
	return p.Plan
}

func (p *planner) compareNodes() {
	keepJoin := !p.membersMatch()
	for _, node := range p.Nodes {
		if !node.Host.installed() {
			continue
		}
		d, err := compare(node, keepJoin, p.Now)
		if err != nil {
			p.unmanaged[node.name()] = err
			continue
		}
		p.drifts[node.name()] = d
		p.Warnings = append(p.Warnings, d.ignored...)
		p.warnOfLostVariables(node)
	}
}

// warnOfLostVariables names the variables that a host loses when its honua.env is replaced or deleted.
func (p *planner) warnOfLostVariables(node Node) {
	own, _ := nodearchive.ParseEnvironment(node.Host.Environment) // systemd skips invalid lines too
	kept := nodearchive.VariableNames(nextEnviron(node, p.drifts[node.name()].deleted))
	lost := slices.DeleteFunc(nodearchive.VariableNames(own), func(name string) bool { return slices.Contains(kept, name) })
	if len(lost) > 0 && p.selected(node) {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s loses the variables %s, which the directory's %s lacks",
			node.name(), strings.Join(lost, ", "), nodearchive.Environment))
	}
}

// membersMatch reports whether the directory has the cluster's voters. If not, it may be an old copy, whose list of
// peers must not replace the nodes' own.
func (p *planner) membersMatch() bool {
	if p.Cluster == nil {
		return !p.clusterExists()
	}
	for _, server := range p.Cluster.Servers {
		if server.Voter && !p.hasNode(server.ID) {
			return false
		}
	}
	return !slices.ContainsFunc(p.Nodes, func(node Node) bool {
		return (p.removed(node) && !p.named(node)) || (p.runsElsewhere(node) != "" && !node.Host.HasState)
	})
}

func (p *planner) orderSteps() {
	order := []Action{Renew, Share, Start, Install, Update, Restart, Wait}
	slices.SortStableFunc(p.Steps, func(a, b Step) int {
		if a.Action == Restart && b.Action == Restart {
			return p.Cluster.position(a.Node) - p.Cluster.position(b.Node)
		}
		return slices.Index(order, a.Action) - slices.Index(order, b.Action)
	})
}

// planFounding installs all nodes of a new cluster. They can only join, apart from the one permission that the first
// voter gets, so hosts that lose their disks later never found a cluster by themselves.
func (p *planner) planFounding() {
	for _, node := range p.Nodes {
		switch {
		case node.Host.Unreachable != "":
			p.conflict("unreachable", node.name(), "%s. No other host has a cluster, and a new one needs every host",
				node.Host.Unreachable)
		case p.unmanaged[node.name()] != nil:
			p.conflict("unmanaged", node.name(), "%v", p.unmanaged[node.name()])
		case !p.selected(node):
			p.conflict("not_named", node.name(), "no host has a cluster, and a new one needs every node: name none")
		}
	}
	if len(p.Conflicts) > 0 {
		return
	}
	interrupted := p.Directory.Founding && len(p.drifts) > 0
	if !p.Directory.Unused && !interrupted && !p.Request.NewCluster {
		p.conflict("no_cluster", "", "no host has a cluster, but %s is not new, so its cluster may be lost, or on other hosts. "+
			"To create a new one, which stays paused until you restore a backup or resume it, run: %s",
			p.Directory.Path, p.command("--new-cluster"))
		return
	}
	p.founding = true
	nodes := slices.SortedFunc(slices.Values(p.Nodes), func(a, b Node) int { return strings.Compare(a.name(), b.name()) })
	// Only the first voter by name may found. It comes first, because only its installation insists on Git. A paused
	// cluster needs no Git, and its founder comes last, or nodes that are not paused yet could take part.
	first := slices.IndexFunc(nodes, func(node Node) bool { return !node.Archive.Node.Replica })
	founder := nodes[first]
	others := slices.Delete(nodes, first, first+1)
	nodes = slices.Concat([]Node{founder}, others)
	if p.Request.NewCluster {
		nodes = slices.Concat(others, []Node{founder})
	}
	wait := Step{Action: Wait, Description: "wait until all nodes have formed the cluster"}
	for _, node := range nodes {
		step := p.installStep(node)
		if node.name() == founder.name() {
			step.founds = true
			step.Description += ", and create the cluster"
		}
		p.Steps = append(p.Steps, step)
		wait.awaits = append(wait.awaits, node.name())
	}
	p.Steps = append(p.Steps, wait)
	if p.Request.NewCluster {
		p.Warnings = append(p.Warnings, "the new cluster deploys nothing until you restore a backup, or run honua environment resume --all")
	}
}

func (p *planner) renew(name string) {
	p.Steps = append(p.Steps, Step{Action: Renew, Node: name, Description: "issue a certificate for a year"})
}

func (p *planner) hasNode(name string) bool {
	return slices.ContainsFunc(p.Nodes, func(node Node) bool { return node.name() == name })
}

func (p *planner) named(node Node) bool { return slices.Contains(p.Request.Named, node.name()) }

func (p *planner) selected(node Node) bool { return len(p.Request.Named) == 0 || p.named(node) }

// command returns a command line for this directory.
func (p *planner) command(args ...string) string {
	return strings.Join(append([]string{clusterdir.ApplyCommand(p.Directory.Path)}, args...), " ")
}

func (p *planner) quotedPath() string { return shell.QuoteIfNeeded(p.Directory.Path) }

func (p *planner) settingsApplyCommand() string {
	return "honua settings apply " + shell.QuoteIfNeeded(p.Directory.Path+"/"+nodearchive.SharedSettings)
}

func (p *planner) conflict(code, node, format string, args ...any) {
	p.Conflicts = append(p.Conflicts, Finding{Code: code, Node: node, Message: fmt.Sprintf(format, args...)})
}

func (p *planner) block(code, node, format string, args ...any) {
	p.Blocked = append(p.Blocked, Finding{Code: code, Node: node, Message: fmt.Sprintf(format, args...)})
}

func (p *planner) skip(code, node, format string, args ...any) {
	p.Skipped = append(p.Skipped, Finding{Code: code, Node: node, Message: fmt.Sprintf(format, args...)})
}
