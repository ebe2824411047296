package clusterapply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/internal/view"
)

// checkUpgrade refuses a binary that some host cannot take, or with which a node could not start.
func (p *planner) checkUpgrade() {
	for _, node := range p.Nodes {
		host := node.Host
		binary := p.upgradeFor(node)
		switch {
		case !p.selected(node) || host.Unreachable != "":
		case binary == nil && host.RunsOldBinary: // a package or a script has replaced it
			p.checkFormats(node, host.Release)
		case binary == nil:
		case host.Packaged:
			p.conflict("packaged", node.name(), "a package manages its binary: upgrade the package, and leave out --binary")
		case host.Platform != binary.Platform:
			p.conflict("platform", node.name(), "its host is %s, but %s is for %s", host.Platform, binary.Path, binary.Platform)
		default:
			p.checkFormats(node, binary.Release)
			if host.HasState {
				p.Warnings = append(p.Warnings, "an upgrade finishes once every node has run the new version for a day, "+
					"and cannot be undone after that. Each host keeps its old binary as /usr/local/bin/honua.previous")
			}
		}
	}
}

// checkFormats refuses a release that would exit in this cluster. Without a leader the format is unknown, but then no
// running node is restarted.
func (p *planner) checkFormats(node Node, release Release) {
	if p.Cluster == nil {
		return
	}
	olderPeer := slices.ContainsFunc(p.Cluster.Servers, func(server view.Server) bool {
		return server.ID != node.name() && server.Started != nil && server.Format < release.NewestFormat
	})
	switch {
	case release.NewestFormat == 0:
		p.conflict("format", node.name(), "the formats of its next binary (%s) are unknown, so it may not run in this cluster",
			cmp.Or(release.Version, "no version"))
	case release.NewestFormat < p.Cluster.Format:
		p.conflict("format", node.name(), "the cluster uses format %d, but version %s supports only the formats up to %d. "+
			"A finished upgrade cannot be undone: see docs/operations/upgrade.md", p.Cluster.Format, release.Version, release.NewestFormat)
	case p.Cluster.Format < release.OldestFormat && olderPeer:
		p.conflict("floor", node.name(), "the cluster uses format %d, but version %s needs format %d to run beside older nodes. "+
			"First upgrade to the release of that format, and run honua cluster finish-upgrade. Or stop every node, and then name them all",
			p.Cluster.Format, release.Version, release.OldestFormat)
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
	host := node.Host
	own := p.Request.Own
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

// reportMixedVersions reports the versions that the nodes will have after the plan, if they differ.
func (p *planner) reportMixedVersions() {
	var versions, nodes []string
	for _, node := range p.Nodes {
		version := node.Host.Version
		upgrades := func(step Step) bool { return step.Node == node.name() && step.binary != nil }
		if i := slices.IndexFunc(p.Steps, upgrades); i >= 0 {
			version = p.Steps[i].binary.Version
		}
		if p.Cluster.server(node.name()) != nil && version != "" {
			versions = append(versions, version)
			nodes = append(nodes, node.name()+" has "+version)
		}
	}
	slices.Sort(versions)
	if len(slices.Compact(versions)) > 1 {
		p.skip("mixed_versions", "", "the nodes have different versions: %s. Finish or undo the upgrade with: %s",
			strings.Join(nodes, ", "), p.command("--binary", "FILE"))
	}
}

// installerSource is the binary that performs a step on its host: one that is there by then, or else one to upload.
type installerSource struct {
	path   string
	upload *Binary
}

// planUploads chooses the installer of each step, and refuses uploads for which a host has no room.
func (p *planner) planUploads() {
	if len(p.Conflicts) > 0 { // the steps may lack their binaries
		return
	}
	for _, node := range p.Nodes {
		i := slices.IndexFunc(p.Steps, func(step Step) bool { return step.Node == node.name() && step.onHost() })
		if i < 0 {
			continue
		}
		first := &p.Steps[i] // later steps use the same installer
		first.installer = p.installerFor(node, *first)
		var size int64
		for _, binary := range []*Binary{first.binary, first.installer.upload} {
			if binary != nil {
				size += binary.Size
			}
		}
		if disk := node.Host.Disk; size > 0 && size > disk.Spare() {
			p.conflict("disk_full", node.name(), "its host has %d MiB free in %s, but needs %d MiB for the binary, and %d MiB for the node",
				disk.Free>>20, binaryDirectory, size>>20, disk.Reserve()>>20)
		}
	}
}

func (p *planner) installerFor(node Node, step Step) installerSource {
	host := node.Host
	own := p.Request.Own
	performs := Release.performsSteps
	if len(step.Deleted) > 0 || step.testsRepository {
		performs = Release.isCurrent
	}
	switch {
	case step.binary != nil && performs(step.binary.Release):
		return installerSource{path: installer.UploadedBinary}
	case performs(host.Release):
		return installerSource{path: host.binaryPath()}
	case own.Platform != host.Platform:
		p.conflict("platform", node.name(), "its version, %s, cannot perform the steps of this CLI, which does not run on %s either: "+
			"upgrade it with --binary, or use the CLI of its version", cmp.Or(host.Version, "none"), host.Platform)
	}
	return installerSource{upload: own}
}
