package installer

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	localBinary    = "/usr/local/bin/honua"
	localUnit      = "/etc/systemd/system/honua.service"
	packagedBinary = "/usr/bin/honua"
	packagedUnit   = "/usr/lib/systemd/system/honua.service"
)

// These modes also decide the owner: see setAccess.
const (
	privateFile      fs.FileMode = 0o600
	privateDirectory fs.FileMode = 0o700
	groupFile        fs.FileMode = 0o640
	groupDirectory   fs.FileMode = 0o750
	publicFile       fs.FileMode = 0o644
	executable       fs.FileMode = 0o755
)

func (in *installer) createDirectories() error {
	for _, name := range []string{"", "tls", "git"} {
		if err := in.mkdir(in.layout.Etc(name), groupDirectory); err != nil {
			return err
		}
	}
	if err := in.mkdir(in.layout.Var(""), privateDirectory); err != nil {
		return err
	}
	for _, name := range []string{"cluster", "data", "deployments", "approvals", "gitops-repo", "backups"} {
		if err := in.mkdirInHome(in.layout.Var(name)); err != nil {
			return err
		}
	}
	return nil
}

func (in *installer) writeKeys() error {
	for name, content := range in.archive.Files {
		if name == nodearchive.SharedSettings {
			continue
		}
		if err := in.writeFile(in.layout.File(name), content, modeOf(name)); err != nil {
			return err
		}
	}
	if err := in.writeReceived(); err != nil {
		return err
	}
	if path := in.layout.Etc(environmentFile); !exists(path) {
		return durable.WriteFile(path, nil) // only systemd reads it, as root
	}
	return nil
}

// writeReceived records what the cluster directory has decided, so that the next update can tell it from local edits.
func (in *installer) writeReceived() error {
	node, err := json.Marshal(in.archive.Node)
	if err != nil {
		return err
	}
	if err := in.writeFile(in.layout.ReceivedNode(), node, groupFile); err != nil {
		return err
	}
	return in.writeFile(in.layout.ReceivedSettings(), in.shared, groupFile)
}

func modeOf(name string) fs.FileMode {
	switch name {
	case nodearchive.CA, nodearchive.Certificate, nodearchive.KnownHosts, nodearchive.GitCA:
		return publicFile
	}
	return privateFile
}

func (in *installer) packaged() bool {
	return exists(in.Root+packagedBinary) && exists(in.Root+packagedUnit)
}

// binary returns the path of the binary that the unit runs.
func (in *installer) binary() string {
	if in.packaged() {
		return in.Root + packagedBinary
	}
	return in.Root + localBinary
}

func (in *installer) writeBinaryAndUnit() error {
	if in.packaged() {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	binary, err := os.ReadFile(self)
	if err != nil {
		return err
	}
	if err := in.writeFile(in.binary(), binary, executable); err != nil {
		return err
	}
	if strings.ContainsAny(in.Root, unitUnsafe) {
		in.say("Wrote no systemd unit, because a unit cannot name the directory %q.", in.Root)
		return nil
	}
	return in.writeFile(in.Root+localUnit, []byte(unitBelow(in.Root)), publicFile)
}

func (in *installer) mkdir(path string, mode fs.FileMode) error {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return err
	}
	return in.setAccess(path, mode)
}

// mkdirInHome creates a directory in one that belongs to the node's user, who must not be given the target of a link.
func (in *installer) mkdirInHome(path string) error {
	if err := os.MkdirAll(path, privateDirectory); err != nil || in.account == nil {
		return err
	}
	return os.Lchown(path, in.account.uid, in.account.gid)
}

// writeFile replaces a file with one rename, when it already has its owner and mode.
func (in *installer) writeFile(path string, content []byte, mode fs.FileMode) error {
	staged, err := in.stage(path, content, mode)
	if err != nil {
		return err
	}
	return commit(staged, path)
}

// stage writes the next content of a file beside it, and returns that path.
func (in *installer) stage(path string, content []byte, mode fs.FileMode) (string, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	staged := path + ".new"
	if err := durable.WriteFile(staged, content); err != nil {
		return "", err
	}
	return staged, in.setAccess(staged, mode)
}

func commit(staged, path string) error {
	if err := os.Rename(staged, path); err != nil {
		return err
	}
	return durable.SyncDirectory(filepath.Dir(path))
}

// setAccess sets the mode whatever the umask is. Private files belong to the node's user, and all others to root.
func (in *installer) setAccess(path string, mode fs.FileMode) error {
	if err := os.Chmod(path, mode); err != nil || in.account == nil {
		return err
	}
	switch mode {
	case privateFile, privateDirectory:
		return os.Chown(path, in.account.uid, in.account.gid)
	case groupFile, groupDirectory:
		return os.Chown(path, 0, in.account.gid)
	}
	return nil
}
