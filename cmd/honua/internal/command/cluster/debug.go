package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/collector"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/support"
)

// NewDebugCommand returns `honua debug`.
func NewDebugCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("debug", "Collect diagnostics", newDebugBundleCommand(s))
}

const debugBundleLong = `Write a support bundle, a gzipped tar file. Each responding node adds its version, settings, health, metrics, recent
logs, goroutine stacks, file listing, state files and journal. A complete bundle needs the admin role.

The bundle contains no secrets, but it does contain names, IP addresses, URLs, paths, commit messages and recent audit
records. Review it before you share it.

For a node that is not running, run the command on its machine: --config names its settings file, and --log its log
file (- for standard input). With --duration, metrics and stacks are sampled repeatedly, to show what grows.
With --cpu-profile, each node adds cpu.pprof, in which "go tool pprof" shows where its CPU time went meanwhile.`

func newDebugBundleCommand(s *cli.Session) *cobra.Command {
	var f collector.Config
	command := &cobra.Command{
		Use:   "bundle [FILE]",
		Short: "Write a support bundle without secrets (default honua-debug-TIME.tar.gz)",
		Long:  debugBundleLong,
		Example: `  honua debug bundle
  honua debug bundle slow.tar.gz --duration 1m --interval 10s
  honua debug bundle - > bundle.tar.gz
  honua debug bundle busy.tar.gz --cpu-profile 30s
  journalctl -u honua -n 5000 | honua debug bundle --config /etc/honua/appsettings.Production.json --log -`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.Duration < 0 || f.Interval <= 0 {
				return &cli.UsageError{Command: cmd, Err: errors.New("--duration and --interval must be positive")}
			}
			if f.CPUProfile < 0 || f.CPUProfile > support.MaxCPUProfile {
				return &cli.UsageError{Command: cmd, Err: fmt.Errorf("--cpu-profile must be positive, and is limited to %s", support.MaxCPUProfile)}
			}
			now := time.Now()
			root := "honua-debug-" + now.UTC().Format("20060102-150405")
			path := root + ".tar.gz"
			if len(args) == 1 {
				path = args[0]
			}
			return writeBundle(cmd.Context(), s, f, path, root, now)
		},
	}
	flags := command.Flags()
	flags.StringVar(&f.File, "config", "", "a node's appsettings.json on this machine: collect its files too")
	flags.StringVar(&f.Log, "log", "", "a file with the log messages of that node, or - for standard input")
	flags.DurationVar(&f.Duration, "duration", 0, "collect metrics and stacks several times during this time")
	flags.DurationVar(&f.Interval, "interval", 5*time.Second, "time between two collections, with --duration")
	flags.DurationVar(&f.CPUProfile, "cpu-profile", 0, "profile the CPU of each node for this time, up to a minute")
	return command
}

// writeBundle writes a support bundle, and prints what could not be collected.
func writeBundle(ctx context.Context, s *cli.Session, f collector.Config, path, root string, now time.Time) error {
	store, shownPath, err := bundleDestination(s, path)
	if err != nil {
		return err
	}
	target, err := s.Target()
	if err != nil {
		return err
	}
	var index support.Index
	err = store(func(file io.Writer) error {
		archive := support.NewArchive(file, root, now, support.Index{Version: buildinfo.Get().Version, Addresses: target.Addresses})
		f.Cluster = func(ctx context.Context) ([]collector.Server, []collector.Part, error) { return clusterParts(ctx, s) }
		f.Addresses = target.Addresses
		f.Token = target.Token
		f.Connect = s.ClientOf
		f.Input = s.In
		if err := collector.Collect(ctx, archive, f); err != nil {
			return err
		}
		err := archive.Close()
		index = archive.Index
		return err
	})
	if err != nil {
		return err
	}
	return s.Print(bundleView{File: shownPath, Index: index}, func(w io.Writer) error {
		for _, problem := range index.Problems {
			fmt.Fprintf(s.Err, "not collected: %s: %s\n", terminal.Sanitize(problem.Name), terminal.Sanitize(problem.Message))
		}
		_, err := fmt.Fprintf(w, "%s: %d files; look into it before you give it away\n", path, len(index.Files))
		return err
	})
}

// bundleDestination returns the function that stores a bundle in a new file or on standard output, and the absolute path.
func bundleDestination(s *cli.Session, path string) (store func(write func(io.Writer) error) error, absolute string, err error) {
	if path == cli.StandardStream {
		out, err := s.TakeOutput()
		return func(write func(io.Writer) error) error { return write(out) }, path, err
	}
	if _, err := os.Lstat(path); err == nil {
		return nil, "", fmt.Errorf("%s is there already: name another file, or - for standard output", path)
	}
	absolute, err = filepath.Abs(path)
	return func(write func(io.Writer) error) error {
		return durable.Write(path, func(file durable.File) error { return write(file) })
	}, absolute, err
}

// bundleView is the answer of `debug bundle`.
type bundleView struct {
	File string `json:"file"`
	support.Index
}
