package installer

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

// receivedSettings is a copy of the last settings.json, from which an update learns which keys were deleted since.
const receivedSettings = ".received-settings.json"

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
	if len(changed) > 0 {
		path := in.layout.Settings()
		if err := in.writeFile(path+".previous", installed.Settings, groupFile); err != nil {
			return err
		}
		if err := in.writeFile(path, next, groupFile); err != nil {
			return err
		}
		in.say("Changed %s. Restart the node to apply that. The old settings are in %s.previous.", strings.Join(changed, ", "), path)
	}
	if err := in.writeFile(in.layout.Etc(receivedSettings), in.shared, groupFile); err != nil {
		return err
	}
	if err := in.replace(nodearchive.GossipKey, in.layout.File(nodearchive.GossipKey)); err != nil {
		return err
	}
	return in.replace(nodearchive.Key, settings.Cluster.TLS.KeyFile)
}

func (in *installer) readInstalled(settings *config.Config) (installed nodearchive.Installed, err error) {
	_, port, _ := net.SplitHostPort(settings.API.GRPCAddress) // the settings are valid
	installed.Node.Port, _ = strconv.Atoi(port)
	installed.Node.Host = settings.Cluster.AdvertiseHost
	installed.Node.Replica = !settings.Cluster.Voter
	installed.Shared, err = os.ReadFile(in.layout.Etc(receivedSettings))
	if errors.Is(err, fs.ErrNotExist) { // releases before 0.11.0 kept no copy
		installed.Shared = []byte("{}")
	} else if err != nil {
		return installed, err
	}
	installed.Settings, err = os.ReadFile(in.layout.Settings())
	return installed, err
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
