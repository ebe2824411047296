// Package installer installs a node from its archive on a Linux machine, or updates an installed one.
//
// Both take the same way: collect the files that change, check them in a staging directory, and only then replace the
// installed ones. A node counts as installed once it has a settings file. That file appears last, so a failed or
// interrupted installation can be repeated, also with a corrected archive.
package installer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// Options are the flags of `honua node install`.
type Options struct {
	// Root is a directory to install below, for the calling user and without systemd. It is empty for the machine itself.
	Root string
	// NewCluster allows the node to create a cluster once.
	NewCluster bool
	// Paused makes a new cluster deploy nothing until it is restored or resumed.
	Paused bool
	// SkipHostCheck accepts a host that is none of this machine's IP addresses, as behind NAT.
	SkipHostCheck bool
	// Progress receives a line for each step.
	Progress io.Writer
}

// Result describes an installed node.
type Result struct {
	Node         string `json:"node"`
	SettingsFile string `json:"settingsFile"`
	// Status says whether the node has joined its cluster, or what it waits for.
	Status string `json:"status"`
}

type installer struct {
	Options
	layout nodearchive.Layout
	// service is nil below Root.
	service service
	// account is the user that runs the node, or nil below Root.
	account *account
	// installed has the node's settings, or nil if there is no node yet.
	installed *config.Config
	// environ has the variables that the unit passes to the node after the change, and installedEnviron those before it.
	environ, installedEnviron []string
	// hasBucket is set if the node uploads backups, before or after the change.
	hasBucket bool

	// archive is nil for a Request that has none.
	archive *nodearchive.Archive
	// shared is the archive's settings.json, without the effect of Paused.
	shared []byte
	// restart is set if the change ends with a new process.
	restart bool
	// rolesOnly is as in Request.
	rolesOnly bool

	// change has the files to replace, in order, and newBinary is set if UploadedBinary replaces the binary.
	change    []file
	newBinary bool
	// notes are shown once the change is made.
	notes []string
	// warnings are those of the checks.
	warnings []string
}

// Install installs and starts a node. On an installed node, it updates the keys and settings, and restarts nothing.
func Install(ctx context.Context, archive *nodearchive.Archive, options Options) (Result, error) {
	in, err := newInstaller(archive, options)
	if err != nil {
		return Result{}, err
	}
	if err := in.prepare(ctx); err != nil {
		return Result{}, err
	}
	if in.installed == nil && !in.packaged() {
		defer os.Remove(in.Root + UploadedBinary) //nolint:errcheck // it was renamed, or the next attempt replaces it
		if err := in.copyOwnBinary(); err != nil {
			return Result{}, err
		}
	}
	if err := in.check(ctx); err != nil {
		return Result{}, err
	}
	if _, err := in.commit(); err != nil {
		return Result{}, err
	}
	status, err := in.start(ctx)
	if err != nil {
		err = fmt.Errorf("the files of %s are installed, but the node did not start: %w", archive.Node.Name, err)
	}
	return Result{Node: archive.Node.Name, SettingsFile: in.layout.Settings(), Status: status}, err
}

func newInstaller(archive *nodearchive.Archive, options Options) (*installer, error) {
	full := archive != nil && !archive.CertificatesOnly()
	if options.NewCluster && (!full || archive.Node.Replica) {
		return nil, errors.New("--new-cluster needs the install archive of a voter")
	}
	in := &installer{Options: options, archive: archive}
	var err error
	switch {
	case options.Root != "":
		in.Root, err = filepath.Abs(options.Root)
	case runtime.GOOS != "linux":
		err = errors.New("nodes are installed on Linux: copy the archive and the Linux binary to the node's machine")
	case os.Geteuid() != 0:
		err = errors.New("installing a node needs root: run the command with sudo, or pass --root DIR")
	case full && !exists("/run/systemd/system"):
		err = errors.New("this machine does not run systemd: pass --root DIR, and start the node with your own supervisor")
	default:
		in.service = systemd{}
	}
	in.layout = nodearchive.Layout{Root: in.Root}
	return in, err
}

// prepare reads the installed node, if there is one, and collects the files that the archive changes. It writes nothing.
func (in *installer) prepare(ctx context.Context) error {
	variables, err := readIfExists(in.layout.File(nodearchive.Environment))
	if err != nil {
		return err
	}
	in.environ, _ = nodearchive.ParseEnvironment(variables) // systemd skips invalid lines too
	in.installedEnviron = in.environ
	if exists(in.layout.Settings()) {
		in.installed, err = config.Load(in.layout.Settings(), in.environ)
		if err != nil {
			return fmt.Errorf("%w\nCorrect the installed settings, or delete them if the node has never run", err)
		}
	}
	if in.archive == nil {
		return nil
	}
	in.shared = in.archive.Files[nodearchive.SharedSettings]
	if offered := in.archive.Files[nodearchive.Environment]; offered != nil {
		in.environ, err = nodearchive.ParseEnvironment(offered)
		if err != nil {
			return fmt.Errorf("%s: %w", nodearchive.Environment, err)
		}
	}
	if in.installed != nil {
		return in.prepareUpdate(ctx)
	}
	return in.prepareInstallation(ctx)
}

func (in *installer) prepareInstallation(ctx context.Context) error {
	if in.archive.CertificatesOnly() {
		return fmt.Errorf("this archive only renews a certificate, but %s does not exist: run the command on %s",
			in.layout.Settings(), in.archive.Node.Name)
	}
	if in.Paused {
		if err := in.archive.StartPaused(); err != nil {
			return err
		}
	}
	settings, err := in.archive.Settings(in.layout)
	if err != nil {
		return err
	}
	if err := in.warnOfIgnoredKeys(settings); err != nil {
		return err
	}
	parsed, err := config.Parse(in.layout.Settings(), settings, in.environ)
	if err != nil {
		return err
	}
	if err := in.preflight(ctx, parsed); err != nil {
		return err
	}
	if err := in.checkPorts(ctx, parsed); err != nil { // early, so that the wrong machine gets no files at all
		return err
	}
	if err := in.putArchive(); err != nil {
		return err
	}
	in.putUnit()
	in.put(in.layout.Settings(), settings, groupFile)
	in.sayAfterwards("Installed %s, with its settings in %s.", in.archive.Node.Name, in.layout.Settings())
	return nil
}

// start starts the node unless it runs, and returns its status.
func (in *installer) start(ctx context.Context) (string, error) {
	if in.archive.CertificatesOnly() {
		return "needs no restart", nil
	}
	settings, err := in.nextSettings()
	if err != nil {
		return "", err
	}
	if err := in.allowBootstrap(ctx); err != nil {
		return "", err
	}
	if in.Root != "" {
		return fmt.Sprintf("runs with: %s server --config %s",
			shell.QuoteIfNeeded(in.binary()), shell.QuoteIfNeeded(in.layout.Settings())), nil
	}
	if err := in.startService(ctx, "start"); err != nil {
		return "", fmt.Errorf("%w\n%s", err, in.lastLogLines(ctx))
	}
	return awaitCluster(ctx, settings, in.NewCluster), nil
}

// allowBootstrap does what NewCluster asks for. It also works on an installed node whose data directory was deleted.
func (in *installer) allowBootstrap(ctx context.Context) error {
	if !in.NewCluster {
		return nil
	}
	settings, err := in.nextSettings()
	if err != nil {
		return err
	}
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	if err := in.createDirectories(); err != nil {
		return err
	}
	return cluster.AllowBootstrap(settings.Cluster.DataDirectory)
}

func (in *installer) say(format string, args ...any) {
	fmt.Fprintln(in.Progress, terminal.Sanitize(fmt.Sprintf(format, args...)))
}

func (in *installer) sayAfterwards(format string, args ...any) {
	in.notes = append(in.notes, fmt.Sprintf(format, args...))
}

// warn reports a finding of a check.
func (in *installer) warn(format string, args ...any) {
	warning := fmt.Sprintf(format, args...)
	in.warnings = append(in.warnings, warning)
	in.say("Warning: %s", warning)
}

// exists is true if in doubt, so that nothing is overwritten.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
