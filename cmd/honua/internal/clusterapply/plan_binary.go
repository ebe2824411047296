package clusterapply

import (
	"slices"
	"strings"
)

// checkUpgrade refuses a binary that some host cannot take.
func (p *planner) checkUpgrade() {
	binary := p.Request.Upgrade
	if binary == nil {
		return
	}
	for _, node := range p.Nodes {
		host := node.Host
		switch {
		case !p.selected(node) || host.Unreachable != "" || host.BinaryDigest == binary.Digest:
		case host.Packaged:
			p.conflict("packaged", node.name(), "a package manages its binary: upgrade the package, and leave out --binary")
		case host.Platform != binary.Platform:
			p.conflict("platform", node.name(), "its host is %s, but %s is for %s", host.Platform, binary.Path, binary.Platform)
		case host.HasState:
			p.Warnings = append(p.Warnings, "an upgrade finishes once every node has run the new version for a day, "+
				"and cannot be undone after that. Each host keeps its old binary as /usr/local/bin/honua.previous")
		}
	}
}

// upgradeFor returns the binary of --binary, unless the host has it.
func (p *planner) upgradeFor(node Node) *Binary {
	if binary := p.Request.Upgrade; binary != nil && binary.Digest != node.Host.BinaryDigest {
		return binary
	}
	return nil
}

// binaryToInstall returns the binary for a new node, or nil if the host has the right one. A node of another version
// would begin an upgrade that nobody asked for, or could not join.
func (p *planner) binaryToInstall(node Node) *Binary {
	if p.Request.Upgrade != nil {
		return p.upgradeFor(node)
	}
	host, own := node.Host, p.Request.Own
	versions := p.clusterVersions()
	if !p.clusterExists() {
		versions = []string{own.Version}
	}
	wanted := strings.Join(versions, " or ")
	switch {
	case host.Packaged && !p.clusterExists():
	case slices.Contains(versions, host.Version):
	case host.Packaged:
		p.conflict("version", node.name(), "its package has version %s: install the cluster's version, %s", host.Version, wanted)
	case !slices.Contains(versions, own.Version):
		p.conflict("version", node.name(), "it needs the cluster's version, %s, but this CLI is %s: pass that binary with --binary",
			wanted, own.Version)
	case host.Platform != own.Platform:
		p.conflict("platform", node.name(), "its host is %s, but this CLI is for %s: pass a binary of version %s with --binary",
			host.Platform, own.Platform, wanted)
	default:
		return own
	}
	return nil
}

// clusterVersions returns the versions of the members: several during an upgrade.
func (p *planner) clusterVersions() (versions []string) {
	for _, node := range p.Nodes {
		if _, managed := p.drifts[node.name()]; managed && node.Host.HasState && node.Host.Version != "" {
			versions = append(versions, node.Host.Version)
		}
	}
	if len(versions) == 0 && p.Cluster != nil {
		for _, server := range p.Cluster.Servers {
			versions = append(versions, server.Version)
		}
	}
	slices.Sort(versions)
	return slices.DeleteFunc(slices.Compact(versions), func(version string) bool { return version == "" })
}
