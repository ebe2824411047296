package installer

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// The paths of the binary and the unit, without and with a package.
const (
	LocalBinary    = "/usr/local/bin/honua"
	LocalUnit      = "/etc/systemd/system/honua.service"
	PackagedBinary = "/usr/bin/honua"
	PackagedUnit   = "/usr/lib/systemd/system/honua.service"
	// UploadedBinary waits to become LocalBinary, and previousBinary was it before.
	UploadedBinary = LocalBinary + ".upload"
	previousBinary = LocalBinary + ".previous"
)

// access is the mode and the owner of a file.
type access int

const (
	privateFile access = iota
	privateDirectory
	groupFile
	groupDirectory
	rootFile
	publicFile
	executable
)

// accesses defines each access. Whatever does not belong to the node's user or group belongs to root.
var accesses = map[access]struct {
	mode        fs.FileMode
	user, group bool
}{
	privateFile:      {mode: 0o600, user: true, group: true},
	privateDirectory: {mode: 0o700, user: true, group: true},
	groupFile:        {mode: 0o640, group: true},
	groupDirectory:   {mode: 0o750, group: true},
	rootFile:         {mode: 0o600},
	publicFile:       {mode: 0o644},
	executable:       {mode: 0o755},
}

// accessOf returns the access of a file of an archive. A file is secret unless it is known to be public.
func accessOf(name string) access {
	switch name {
	case nodearchive.CA, nodearchive.Certificate, nodearchive.KnownHosts, nodearchive.GitCA:
		return publicFile
	case nodearchive.Environment: // only systemd reads it
		return rootFile
	}
	return privateFile
}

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

// putArchive adds all files of the archive but the settings to the change.
func (in *installer) putArchive() error {
	for _, name := range slices.Sorted(maps.Keys(in.archive.Files)) {
		if name != nodearchive.SharedSettings {
			in.put(in.layout.File(name), in.archive.Files[name], accessOf(name))
		}
	}
	if path := in.layout.File(nodearchive.Environment); in.archive.Files[nodearchive.Environment] == nil && !exists(path) {
		in.put(path, nil, rootFile)
	}
	return in.putReceived()
}

// putReceived records what the cluster directory has decided, so that the next update can tell it from local edits.
func (in *installer) putReceived() error {
	node, nodeErr := json.Marshal(in.archive.Node)
	digests, digestsErr := json.Marshal(in.archive.Digests())
	in.put(in.layout.ReceivedNode(), node, groupFile)
	in.put(in.layout.ReceivedDigests(), digests, rootFile)
	in.put(in.layout.ReceivedSettings(), in.shared, groupFile)
	return errors.Join(nodeErr, digestsErr)
}

func (in *installer) putUnit() {
	switch {
	case in.packaged():
	case strings.ContainsAny(in.Root, unitUnsafe):
		in.say("Wrote no systemd unit, because a unit cannot name the directory %q.", in.Root)
	default:
		unit := []byte(unitBelow(in.Root))
		in.put(in.Root+LocalUnit, unit, publicFile)
		in.put(in.layout.ReceivedUnit(), unit, publicFile)
	}
}

func (in *installer) packaged() bool {
	return exists(in.Root+PackagedBinary) && exists(in.Root+PackagedUnit)
}

// binary returns the path of the binary that the unit runs.
func (in *installer) binary() string {
	if in.packaged() {
		return in.Root + PackagedBinary
	}
	return in.Root + LocalBinary
}

// copyOwnBinary makes the running binary part of the change.
func (in *installer) copyOwnBinary() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	binary, err := os.ReadFile(self)
	if err != nil {
		return err
	}
	in.newBinary = true
	return in.write(file{Path: in.Root + UploadedBinary, Content: binary, Access: executable})
}

func (in *installer) mkdir(path string, access access) error {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return err
	}
	return in.setAccess(path, access)
}

// mkdirInHome creates a directory in one that belongs to the node's user, who must not be given the target of a link.
func (in *installer) mkdirInHome(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil || in.account == nil {
		return err
	}
	return os.Lchown(path, in.account.uid, in.account.gid)
}

// ensureDirectory creates a missing directory. Below /etc/honua, the node may enter it whatever the umask is.
func (in *installer) ensureDirectory(path string) error {
	if exists(path) {
		return nil
	}
	if !strings.HasPrefix(path, in.layout.Etc("")+"/") {
		return os.MkdirAll(path, 0o755)
	}
	if err := in.ensureDirectory(filepath.Dir(path)); err != nil {
		return err
	}
	return in.mkdir(path, groupDirectory)
}

// write replaces a file with one rename, when it already has its owner and mode.
func (in *installer) write(f file) error {
	if f.Absent {
		return durable.RemoveIfPresent(f.Path)
	}
	if err := in.ensureDirectory(filepath.Dir(f.Path)); err != nil {
		return err
	}
	next := f.Path + nextSuffix
	if err := durable.WriteFile(next, f.Content); err != nil {
		return err
	}
	if err := in.setAccess(next, f.Access); err != nil {
		return errors.Join(err, os.Remove(next))
	}
	return rename(next, f.Path)
}

// nextSuffix marks the next content of a file. It is unusual, so that no extra file has such a name.
const nextSuffix = ".honua-new"

func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return durable.SyncDirectory(filepath.Dir(to))
}

// setAccess sets the owner, and the mode whatever the umask is.
func (in *installer) setAccess(path string, access access) error {
	wanted := accesses[access]
	if err := os.Chmod(path, wanted.mode); err != nil || in.account == nil {
		return err
	}
	var owner account
	if wanted.user {
		owner.uid = in.account.uid
	}
	if wanted.group {
		owner.gid = in.account.gid
	}
	return os.Chown(path, owner.uid, owner.gid)
}
