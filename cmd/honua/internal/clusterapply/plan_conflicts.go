package clusterapply

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/view"
)

// checkDirectoryIsCurrent finds what the directory would overwrite although somebody else has decided it.
func (p *planner) checkDirectoryIsCurrent() {
	replacesGossipKey := false
	for _, node := range p.Nodes {
		d, managed := p.drifts[node.name()]
		if !managed || !node.Host.HasState {
			continue
		}
		replacesGossipKey = replacesGossipKey || slices.Contains(d.files, nodearchive.GossipKey)
		// planSharedSettings compares the shared keys with the cluster, which knows better than a file.
		keys := d.keys.Where(func(key config.Key) bool { return key.NeedsRestart() || key.Class == config.ClassReload })
		if differences := append(keys.Names(), d.otherDigests(node)...); len(differences) > 0 && d.fromElsewhere(node) {
			p.conflict("outdated_directory", node.name(), "it has received settings or files that this directory never had, "+
				"and they differ in %s. Use the current copy of the directory. Or else copy the host's %s to settings.json, "+
				"copy the other files from /etc/honua, correct nodes.json, apply that, and make your change again",
				strings.Join(differences, ", "), nodearchive.Layout{}.ReceivedSettings())
		}
		if slices.Contains(d.files, nodearchive.Key) && !d.renew && hostCertificateIsNewer(node) {
			p.conflict("outdated_directory", node.name(), "it has a newer key than this directory. "+
				"Use the current copy of the directory")
		}
	}
	if p.Cluster == nil {
		return
	}
	key := p.Directory.GossipKey
	superseded := replacesGossipKey && !slices.Contains(p.Cluster.PrimaryKeys, key)
	if !slices.Contains(p.Cluster.GossipKeys, key) || superseded {
		p.conflict("gossip_key", "", "the cluster does not use the directory's gossip key %s. Use the current copy of the "+
			"directory, or rotate the key with honua cluster gossip-key install --dir %s and use --dir %[2]s", key, p.quotedPath())
	}
}

// planSharedSettings compares three ways. A value that differs between the directory and the cluster is the directory's
// change only if the cluster still has the baseline's value.
func (p *planner) planSharedSettings() {
	if p.Cluster == nil {
		p.block("no_leader", "", "the shared settings, the gossip key and the members were not compared: %s", p.ClusterError)
		return
	}
	changes, err := p.Cluster.Shared.Changes(p.Directory.Shared)
	if err != nil {
		p.conflict("shared_setting", "", "%v", err)
	}
	if len(changes) == 0 {
		return
	}
	p.checkAgainstBaseline(changes)
	for _, name := range slices.Sorted(maps.Keys(p.Cluster.Shared.GitOps.Environments)) {
		if _, kept := p.Directory.Shared.GitOps.Environments[name]; !kept {
			p.conflict("retires_environment", "", "the directory lacks the environment %s. Add it, or retire it with: %s",
				name, p.settingsApplyCommand())
		}
	}
	if p.Cluster.RepositoryUnconfirmed {
		p.conflict("repository_unconfirmed", "", "a change of the shared settings would confirm the repository of this "+
			"restored cluster. Compare the URLs in honua status, and then run: %s", p.settingsApplyCommand())
	}
	step := Step{Action: Share}
	for _, change := range changes {
		step.Keys = append(step.Keys, change.Key)
	}
	step.Description = "apply the shared settings " + strings.Join(step.Keys, ", ")
	p.Steps = append(p.Steps, step)
	p.Settings = changes
	p.Warnings = append(p.Warnings, p.Cluster.Weakened...)
}

// holdUntestedRepository leaves the shared settings as they are if they name another repository or branch, and no voter
// tests that first.
func (p *planner) holdUntestedRepository() {
	shares := func(step Step) bool { return step.Action == Share }
	moves := slices.ContainsFunc(p.Nodes, func(node Node) bool { return p.drifts[node.name()].movesRepository })
	tested := slices.ContainsFunc(p.Steps, func(step Step) bool { return step.testsRepository })
	if !moves || tested || !slices.ContainsFunc(p.Steps, shares) {
		return
	}
	p.Steps = slices.DeleteFunc(p.Steps, shares)
	p.Settings = p.Settings[:0]
	p.block("repository_untested", "", "the shared settings stay as they are, because no voter can test the changed repository in this run. "+
		"To apply them untested, run: %s", p.settingsApplyCommand())
}

func (p *planner) checkAgainstBaseline(changes []view.SettingChange) {
	baseline := p.baseline()
	var inCluster []view.SettingChange
	if baseline != nil {
		var err error
		inCluster, err = baseline.Changes(p.Cluster.Shared)
		if err != nil {
			baseline = nil
		}
	}
	for _, change := range changes {
		cause := "It was changed in the cluster"
		if baseline == nil {
			cause = "The hosts do not show which is newer"
		} else if !slices.ContainsFunc(inCluster, func(other view.SettingChange) bool { return other.Key == change.Key }) {
			continue
		}
		p.conflict("shared_setting", "", "%s is %s in the cluster, and %s in the directory. %s. "+
			"Put the cluster's value into settings.json, or overwrite it with: %s",
			change.Key, cmp.Or(change.Before, "not set"), cmp.Or(change.After, "not set"), cause, p.settingsApplyCommand())
	}
}

// baseline returns the shared settings that a host received last. It returns nil if a host has settings from another
// copy of the directory, because this one's differences are then no changes of them.
func (p *planner) baseline() *view.Settings {
	var newest *Node
	for i, node := range p.Nodes {
		d, managed := p.drifts[node.name()]
		switch {
		case !managed || !node.Host.HasState || node.Baseline == nil:
		case d.fromElsewhere(node):
			return nil
		case newest == nil || node.Host.ReceivedAt > newest.Host.ReceivedAt:
			newest = &p.Nodes[i]
		}
	}
	if newest == nil {
		return nil
	}
	return newest.Baseline
}
