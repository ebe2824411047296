package clusterapply

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/deploy"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

const (
	systemdMarker = "/run/systemd/system"
	unitName      = "the systemd unit"
)

// runner runs commands on one host. A session is one.
type runner interface {
	run(ctx context.Context, c command) (result, error)
}

// inspection reads a host with standard tools, so it needs no binary there. After the first failure it reads nothing
// more, and err has the cause. A partial report must not be used: a host with a node could pass for an empty one.
type inspection struct {
	host  runner
	files map[string]fileInfo
	err   error
}

type fileInfo struct {
	// modified is in Unix seconds.
	modified int64
	// inode includes the device.
	inode string
}

// inspect returns the report of a host. names has the files of an archive whose digests are wanted.
func inspect(ctx context.Context, target runner, names []string) (Host, error) {
	layout := nodearchive.Layout{}
	raftLog := layout.Var("cluster/raft.db")
	incarnation := layout.Var("cluster/incarnation")
	names = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(names), nodearchive.Environment))))
	paths := []string{
		systemdMarker, installer.LocalBinary, installer.LocalUnit, installer.PackagedBinary, installer.PackagedUnit, binaryDirectory,
		raftLog, incarnation, layout.Settings(), layout.File(nodearchive.CA), layout.File(nodearchive.Certificate),
		layout.ReceivedSettings(), layout.ReceivedNode(), layout.ReceivedDigests(), layout.ReceivedUnit(),
	}
	for _, name := range names {
		paths = append(paths, layout.File(name))
	}
	in := &inspection{host: target, files: map[string]fileInfo{}}
	in.stat(ctx, paths...)
	host := Host{
		Platform:    platformOf(in.text(ctx, "uname", "-sm")),
		Systemd:     in.exists(systemdMarker),
		Packaged:    in.exists(installer.PackagedBinary) && in.exists(installer.PackagedUnit),
		Disk:        in.disk(ctx),
		HasState:    nodearchive.HasState(in.exists(raftLog), in.read(ctx, incarnation)),
		Settings:    in.read(ctx, layout.Settings()),
		Environment: in.read(ctx, layout.File(nodearchive.Environment)),
		CA:          in.read(ctx, layout.File(nodearchive.CA)),
		Certificate: in.read(ctx, layout.File(nodearchive.Certificate)),
		ReceivedAt:  in.files[layout.ReceivedSettings()].modified,
		Received: nodearchive.Received{
			Settings: in.read(ctx, layout.ReceivedSettings()),
			Node:     in.read(ctx, layout.ReceivedNode()),
			Digests:  in.read(ctx, layout.ReceivedDigests()),
		},
		Digests: map[string]string{},
	}
	for _, name := range names {
		host.Digests[name] = in.digest(ctx, layout.File(name))
	}
	in.inspectBinary(ctx, &host)
	if host.Systemd {
		in.inspectUnit(ctx, &host)
	}
	if host.Service == Running {
		in.inspectProcess(ctx, &host)
	}
	if in.err != nil {
		return Host{}, in.err
	}
	return host, nil
}

// binaryPath returns the binary that the host's unit runs.
func (h Host) binaryPath() string {
	if h.Packaged {
		return installer.PackagedBinary
	}
	return installer.LocalBinary
}

func (in *inspection) inspectBinary(ctx context.Context, host *Host) {
	host.BinaryDigest = in.digest(ctx, host.binaryPath())
	if host.BinaryDigest != "" {
		// A damaged binary has no release, and can be replaced.
		host.Release, _ = parseRelease(in.try(ctx, versionCommand(host.binaryPath())...).Stdout)
	}
}

func (in *inspection) inspectUnit(ctx context.Context, host *Host) {
	host.Service = serviceOf(in.property(ctx, "ActiveState"))
	host.Disabled = in.property(ctx, "UnitFileState") != "enabled"
	if host.Packaged {
		host.UnitEdited = in.exists(installer.LocalUnit) // it hides the package's
		return
	}
	unit := in.read(ctx, installer.LocalUnit)
	received := in.read(ctx, nodearchive.Layout{}.ReceivedUnit())
	asReceived := unit != nil && bytes.Equal(unit, received)
	host.UnitEdited = !asReceived && string(unit) != strings.ReplaceAll(deploy.SystemdUnit, "\r", "")
}

// inspectProcess finds out which files the running node has loaded.
func (in *inspection) inspectProcess(ctx context.Context, host *Host) {
	layout := nodearchive.Layout{}
	started := in.number(in.text(ctx, "date", "-d", in.property(ctx, "ExecMainStartTimestamp"), "+%s"))
	changedSince := func(path string) bool { return in.files[path].modified > started }

	note := installer.LoadedPrefix + in.property(ctx, "InvocationID")
	in.stat(ctx, note)
	host.LoadedSettings = in.read(ctx, note)
	if host.LoadedSettings == nil && !changedSince(layout.Settings()) {
		host.LoadedSettings = host.Settings
	}
	for _, name := range slices.Sorted(maps.Keys(host.Digests)) {
		if nodearchive.IsExtra(name) && changedSince(layout.File(name)) {
			host.NotLoaded = append(host.NotLoaded, name)
		}
	}
	if changedSince(installer.LocalUnit) && !host.UnitEdited {
		host.NotLoaded = append(host.NotLoaded, unitName)
	}

	// In a container, even root may not look at the processes of other users.
	const inodeOfProcess = `stat -L -c %d:%i "$1" || setpriv --reuid honua --regid honua --clear-groups stat -L -c %d:%i "$1" || true`
	inode := in.text(ctx, "sh", "-c", inodeOfProcess, "sh", "/proc/"+in.property(ctx, "MainPID")+"/exe")
	host.RunsOldBinary = inode != in.files[host.binaryPath()].inode
	if inode == "" {
		host.RunsOldBinary = changedSince(host.binaryPath())
	}
}

// binaryDirectory is where uploads go.
const binaryDirectory = "/usr/local/bin"

func (in *inspection) disk(ctx context.Context) diskspace.Space {
	directory := binaryDirectory
	if !in.exists(directory) {
		directory = "/usr"
	}
	var free, size, block uint64
	if _, err := fmt.Sscan(in.text(ctx, "stat", "-f", "-c", "%a %b %S", directory), &free, &size, &block); err != nil {
		in.fail(fmt.Errorf("the free space of %s: %w", directory, err))
	}
	return diskspace.Space{Free: free * block, Size: size * block}
}

// stat adds those paths that exist to files.
func (in *inspection) stat(ctx context.Context, paths ...string) {
	const script = `for path; do [ ! -e "$path" ] || stat -L -c '%Y %d:%i %n' "$path" || exit; done`
	for line := range strings.Lines(string(in.output(ctx, append([]string{"sh", "-c", script, "sh"}, paths...)...))) {
		modified, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		inode, path, _ := strings.Cut(rest, " ")
		in.files[path] = fileInfo{modified: in.number(modified), inode: inode}
	}
}

func (in *inspection) exists(path string) bool {
	_, found := in.files[path]
	return found
}

// read returns nil for a missing file.
func (in *inspection) read(ctx context.Context, path string) []byte {
	if !in.exists(path) {
		return nil
	}
	return append([]byte{}, in.output(ctx, "cat", path)...)
}

// digest returns "" for a missing file.
func (in *inspection) digest(ctx context.Context, path string) string {
	if !in.exists(path) {
		return ""
	}
	digest, _, _ := strings.Cut(in.text(ctx, "sha256sum", path), " ")
	return digest
}

func (in *inspection) property(ctx context.Context, name string) string {
	return in.text(ctx, "systemctl", "show", "honua", "--property", name, "--value")
}

func (in *inspection) number(text string) int64 {
	number, err := strconv.ParseInt(text, 10, 64)
	in.fail(err)
	return number
}

func (in *inspection) text(ctx context.Context, args ...string) string {
	return strings.TrimSpace(string(in.output(ctx, args...)))
}

// output returns the standard output of a command that must succeed.
func (in *inspection) output(ctx context.Context, args ...string) []byte {
	response := in.try(ctx, args...)
	if response.Status != 0 {
		in.fail(fmt.Errorf("%s failed (exit status %d): %s", args[0], response.Status, cleanOutput(string(response.Stderr))))
	}
	return response.Stdout
}

func (in *inspection) try(ctx context.Context, args ...string) result {
	if in.err != nil {
		return result{}
	}
	response, err := in.host.run(ctx, command{args: args})
	in.fail(err)
	return response
}

// fail keeps the first error.
func (in *inspection) fail(err error) {
	if in.err == nil {
		in.err = err
	}
}

// platformOf converts the output of uname -sm.
func platformOf(uname string) string {
	return strings.NewReplacer(" ", "/", "x86_64", "amd64", "aarch64", "arm64").Replace(strings.ToLower(uname))
}

func serviceOf(activeState string) Service {
	switch activeState {
	case "active", "reloading", "refreshing":
		return Running
	case "activating":
		return Failing
	}
	return Stopped // also "failed": the unit restarts without a limit, so only a stop leaves it there
}
