package installer

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

// prepareFiles collects the settings, keys and extra files with which a full archive updates an installed node.
func (in *installer) prepareFiles(ctx context.Context) error {
	installed, err := in.readInstalled()
	if err != nil {
		return err
	}
	next, changed, err := in.archive.UpdateSettings(in.layout, installed)
	if err != nil {
		return err
	}
	if in.archive.Node.Host != installed.Node.Host && !in.SkipHostCheck {
		if err := checkHost(ctx, in.archive.Node); err != nil {
			return err
		}
	}
	// The role may have been changed on the machine, and a renewal must not change the size of the quorum.
	if in.archive.Node.Replica != installed.Node.Replica {
		in.say("Warning: the archive is for a %s, but this node stays a %s. To change that, set Cluster.Voter in %s, and restart it.",
			in.archive.Node.Role(), installed.Node.Role(), in.layout.Settings())
	}
	for _, name := range in.archive.Deletes(installed) {
		in.delete(name)
	}
	if err := in.warnOfIgnoredKeys(next); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(in.archive.Digests())) {
		in.replace(name, in.layout.File(name))
	}
	if len(changed) > 0 {
		in.put(in.layout.Settings()+".previous", installed.Settings, groupFile)
		in.put(in.layout.Settings(), next, groupFile)
		in.reportChanges(changed)
	}
	if err := in.putReceived(); err != nil {
		return err
	}
	in.replace(nodearchive.GossipKey, in.layout.File(nodearchive.GossipKey))
	in.replace(nodearchive.Key, in.installed.Cluster.TLS.KeyFile) // last, so that its certificate follows at once
	return nil
}

// delete adds the deletion of a file to the change. The file of the variables is emptied, because the unit names it.
func (in *installer) delete(name string) {
	path := in.layout.File(name)
	if name == nodearchive.Environment {
		in.environ = nil
		in.put(path, nil, accessOf(name))
		in.sayAfterwards("Emptied %s. Restart the node to apply that.", path)
		return
	}
	in.change = append(in.change, file{Path: path, Absent: true, Access: accessOf(name)})
	in.sayAfterwards("Deleted %s.", path)
}

// prepareRoles collects the files with which an installed node gets the archive's roles, and nothing else.
func (in *installer) prepareRoles() error {
	installed, err := in.readInstalled()
	if err != nil {
		return err
	}
	next, err := in.archive.UpdateRoles(in.layout, installed)
	if err != nil {
		return err
	}
	in.environ = in.installedEnviron
	in.put(in.layout.Settings(), next.Settings, groupFile)
	in.put(in.layout.ReceivedSettings(), next.Shared, groupFile)
	return nil
}

func (in *installer) readInstalled() (nodearchive.Installed, error) {
	settings, settingsErr := os.ReadFile(in.layout.Settings())
	shared, sharedErr := readIfExists(in.layout.ReceivedSettings())
	node, nodeErr := readIfExists(in.layout.ReceivedNode())
	digests, digestsErr := readIfExists(in.layout.ReceivedDigests())
	if err := errors.Join(settingsErr, sharedErr, nodeErr, digestsErr); err != nil {
		return nodearchive.Installed{}, err
	}
	installed, err := nodearchive.NewInstalled(in.installed, settings, nodearchive.Received{Settings: shared, Node: node, Digests: digests})
	installed.Pause = in.Paused
	return installed, err
}

// readIfExists returns nil for a missing file.
func readIfExists(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}

// hasState reports whether a data directory belongs to a cluster.
func hasState(dataDirectory string) bool {
	incarnation, _ := os.ReadFile(filepath.Join(dataDirectory, "incarnation")) // without it, the log alone decides
	return nodearchive.HasState(exists(filepath.Join(dataDirectory, "raft.db")), incarnation)
}

// reportChanges says how each changed key takes effect.
func (in *installer) reportChanges(changed config.Keys) {
	if keys := changed.Where(config.Key.NeedsRestart); len(keys) > 0 {
		in.sayAfterwards("Changed %s. Restart the node to apply that.", keys)
	}
	if keys := changed.Of(config.ClassReload); len(keys) > 0 {
		in.sayAfterwards("Changed %s. Run systemctl reload honua to apply that.", keys)
	}
	if keys := changed.Of(config.ClassShared); len(keys) > 0 {
		in.sayAfterwards("Changed %s. Shared settings take effect with honua settings apply.", keys)
	}
	if keys := changed.Of(config.ClassNode).Where(func(key config.Key) bool { return !key.NeedsRestart() }); len(keys) > 0 {
		in.sayAfterwards("Changed %s, which needs no restart.", keys)
	}
	in.sayAfterwards("The old settings are in %s.previous.", in.layout.Settings())
}

// warnOfIgnoredKeys names the keys of settings.json that have no effect on a node with this settings file.
func (in *installer) warnOfIgnoredKeys(settings []byte) error {
	warnings, err := in.archive.IgnoredKeys(settings, nodearchive.VariableNames(in.environ))
	for _, warning := range warnings {
		in.say("Warning: %s.", warning)
	}
	return err
}

// replace adds a file of the archive to the change, and reports it if it differs.
func (in *installer) replace(name, path string) {
	if !in.put(path, in.archive.Files[name], accessOf(name)) {
		return
	}
	if nodearchive.IsExtra(name) {
		in.sayAfterwards("Replacing %s. Restart the node to apply that.", path)
	} else {
		in.sayAfterwards("Replacing %s.", path)
	}
}
