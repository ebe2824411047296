// Package installer installs a node from its archive on a Linux machine, or updates an installed one.
//
// A node counts as installed once it has a settings file. That file appears last, after all checks have passed, so a
// failed or interrupted installation can be repeated, also with a corrected archive.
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
	archive *nodearchive.Archive
	layout  nodearchive.Layout
	// shared is the archive's settings.json, without the effect of Paused.
	shared []byte
	// account is the user that runs the node, or nil below Root.
	account *account
	// environ has the variables that the unit passes to the node.
	environ []string
}

// Install installs and starts a node. On an installed node, it updates the keys and settings, and restarts nothing.
func Install(ctx context.Context, archive *nodearchive.Archive, options Options) (Result, error) {
	in, err := newInstaller(archive, options)
	if err != nil {
		return Result{}, err
	}
	if exists(in.layout.Settings()) {
		err = in.update(ctx)
	} else {
		err = in.install(ctx)
	}
	if err != nil {
		return Result{}, err
	}
	status, err := in.start(ctx)
	return Result{Node: archive.Node.Name, SettingsFile: in.layout.Settings(), Status: status}, err
}

func newInstaller(archive *nodearchive.Archive, options Options) (*installer, error) {
	if options.NewCluster && (archive.Node.Replica || archive.CertificatesOnly()) {
		return nil, errors.New("--new-cluster needs the install archive of a voter")
	}
	var err error
	switch {
	case options.Root != "":
		options.Root, err = filepath.Abs(options.Root)
	case runtime.GOOS != "linux":
		err = errors.New("nodes are installed on Linux: copy the archive and the Linux binary to the node's machine")
	case os.Geteuid() != 0:
		err = errors.New("installing a node needs root: run the command with sudo, or pass --root DIR")
	case !archive.CertificatesOnly() && !exists("/run/systemd/system"):
		err = errors.New("this machine does not run systemd: pass --root DIR, and start the node with your own supervisor")
	}
	if err != nil {
		return nil, err
	}
	in := &installer{Options: options, archive: archive, layout: nodearchive.Layout{Root: options.Root}}
	in.shared = archive.Files[nodearchive.SharedSettings]
	in.environ, err = readEnvironmentFile(in.layout.Etc(environmentFile))
	return in, err
}

func (in *installer) install(ctx context.Context) error {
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
	if err := in.preflight(ctx, settings); err != nil {
		return err
	}
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	for _, step := range []func() error{in.createDirectories, in.writeKeys, in.writeBinaryAndUnit} {
		if err := step(); err != nil {
			return err
		}
	}
	if err := in.commitSettings(ctx, settings); err != nil {
		return err
	}
	in.say("Installed %s, with its settings in %s.", in.archive.Node.Name, in.layout.Settings())
	return nil
}

// start starts the node unless it runs, and returns its status.
func (in *installer) start(ctx context.Context) (string, error) {
	if in.archive.CertificatesOnly() {
		return "needs no restart", nil
	}
	settings, err := config.Load(in.layout.Settings(), in.environ)
	if err != nil {
		return "", err
	}
	if in.NewCluster {
		if err := in.allowBootstrap(ctx, settings.Cluster.DataDirectory); err != nil {
			return "", err
		}
	}
	if in.Root != "" {
		return fmt.Sprintf("runs with: %s server --config %s",
			shell.QuoteIfNeeded(in.binary()), shell.QuoteIfNeeded(in.layout.Settings())), nil
	}
	if err := startService(ctx); err != nil {
		return "", err
	}
	return awaitCluster(ctx, settings, in.NewCluster), nil
}

// allowBootstrap also works on an installed node whose data directory was deleted.
func (in *installer) allowBootstrap(ctx context.Context, dataDirectory string) error {
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	if err := in.createDirectories(); err != nil {
		return err
	}
	return cluster.AllowBootstrap(dataDirectory)
}

func (in *installer) say(format string, args ...any) { fmt.Fprintf(in.Progress, format+"\n", args...) }

// exists is true if in doubt, so that nothing is overwritten.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
