package installer

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/config"
)

// updateFiles gives an installed node the settings and keys of a full archive.
func (in *installer) updateFiles(ctx context.Context, settings *config.Config) error {
	installed, err := in.readInstalled(settings)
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
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	if !hasState(settings.Cluster.DataDirectory) { // a new disk has no directories yet
		if err := in.createDirectories(); err != nil {
			return err
		}
	}
	if err := in.warnOfIgnoredKeys(next); err != nil {
		return err
	}
	if len(changed) > 0 {
		path := in.layout.Settings()
		if err := in.writeFile(path+".previous", installed.Settings, groupFile); err != nil {
			return err
		}
		if err := in.writeFile(path, next, groupFile); err != nil {
			return err
		}
		in.reportChanges(changed)
	}
	if err := in.writeReceived(); err != nil {
		return err
	}
	if err := in.replace(nodearchive.GossipKey, in.layout.File(nodearchive.GossipKey)); err != nil {
		return err
	}
	return in.replace(nodearchive.Key, settings.Cluster.TLS.KeyFile)
}

func (in *installer) readInstalled(parsed *config.Config) (nodearchive.Installed, error) {
	settings, settingsErr := os.ReadFile(in.layout.Settings())
	shared, sharedErr := readIfExists(in.layout.ReceivedSettings())
	node, nodeErr := readIfExists(in.layout.ReceivedNode())
	if err := errors.Join(settingsErr, sharedErr, nodeErr); err != nil {
		return nodearchive.Installed{}, err
	}
	installed, err := nodearchive.NewInstalled(parsed, settings, shared, node)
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
		in.say("Changed %s. Restart the node to apply that.", keys)
	}
	if keys := changed.Of(config.ClassReload); len(keys) > 0 {
		in.say("Changed %s. Run systemctl reload honua to apply that.", keys)
	}
	if keys := changed.Of(config.ClassShared); len(keys) > 0 {
		in.say("Changed %s. Shared settings take effect with honua settings apply.", keys)
	}
	if keys := changed.Of(config.ClassNode).Where(func(key config.Key) bool { return !key.NeedsRestart() }); len(keys) > 0 {
		in.say("Changed %s, which needs no restart.", keys)
	}
	in.say("The old settings are in %s.previous.", in.layout.Settings())
}

// warnOfIgnoredKeys names the keys of settings.json that have no effect on a node with this settings file.
func (in *installer) warnOfIgnoredKeys(settings []byte) error {
	var variables []string
	for _, variable := range in.environ {
		name, _, _ := strings.Cut(variable, "=")
		variables = append(variables, name)
	}
	warnings, err := in.archive.IgnoredKeys(settings, variables)
	for _, warning := range warnings {
		in.say("Warning: %s.", terminal.Sanitize(warning))
	}
	return err
}

// replace installs a file of the archive, if there is one that differs.
func (in *installer) replace(name, path string) error {
	offered := in.archive.Files[name]
	if installed, _ := os.ReadFile(path); offered == nil || bytes.Equal(installed, offered) {
		return nil
	}
	in.say("Replacing %s.", path)
	return in.writeFile(path, offered, modeOf(name))
}

// updateGitFiles installs the archive's Git credentials, unless only the machine's own work. That happens if somebody
// rotated a key on the nodes, and left the revoked one in the cluster directory.
func (in *installer) updateGitFiles(ctx context.Context) error {
	replaced := map[string][]byte{}
	for _, name := range nodearchive.GitFiles() {
		offered := in.archive.Files[name]
		if installed, err := os.ReadFile(in.layout.File(name)); err == nil && offered != nil && !bytes.Equal(installed, offered) {
			replaced[name] = installed
		}
	}
	worked := len(replaced) > 0 && in.readsGit(ctx)
	for _, name := range nodearchive.GitFiles() {
		if err := in.replace(name, in.layout.File(name)); err != nil {
			return err
		}
	}
	if len(replaced) == 0 || in.readsGit(ctx) {
		return nil
	}
	in.say("Warning: the repository cannot be read with the archive's credentials. Check those in the cluster directory.")
	if !worked {
		return nil
	}
	for name, content := range replaced {
		if err := in.writeFile(in.layout.File(name), content, modeOf(name)); err != nil {
			return err
		}
		in.say("Restored %s, which works.", in.layout.File(name))
	}
	return nil
}
