package server

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/cpubudget"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
)

// Process has what a server gets from the process in which it runs.
type Process struct {
	Logger *slog.Logger
	// Output is where the logger writes. It may be nil.
	Output *logging.Buffer
	// File is the node's appsettings.json, and Recent holds the newest lines of the
	// log: both are for support bundles.
	File    string
	Recent  *logging.Recent
	Started time.Time
	// Executable is a program that fetches from a repository when it is started with the argument git-worker, and imports
	// and compares data files with import-worker and data-worker. If it is "", this process does all that, without a limit on its memory.
	Executable string
	// Exit ends the process at once, without any cleanup. A cleanup would wait for a disk that hangs, and must not
	// write to one that failed.
	Exit func(error)
	// Dev means that `honua dev` runs this node on loopback. Previews are then open, and only local pages can read them.
	Dev bool

	// reloaded has the shared settings of the file, if a reload has found them in effect. It is here because it has to
	// outlive a Server, and it is nil in a process that does not reload.
	reloaded *atomic.Pointer[fileSettings]
	// reloadedAuth is like reloaded, and has the section Auth of the last reload.
	reloadedAuth *atomic.Pointer[config.Auth]
}

// recentBytes is how much of the log is kept in memory.
const recentBytes = 1 << 20

// LastWords is how long an exiting process waits for its buffered log messages to be written.
const LastWords = time.Second

// Serve implements `honua server`. It runs the node that the configuration file describes, until ctx is done. It
// reports the node's status to systemd, and reloads the log levels and the roles on SIGHUP. Log messages go to the buffer
// `log`, which the caller must flush.
func Serve(ctx context.Context, file string, dev bool, log *logging.Buffer) error {
	hangups := make(chan os.Signal, 1) // buffers a SIGHUP that arrives during startup
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	limitMemory()
	cpubudget.Apply()
	settings, err := config.Load(file, os.Environ())
	if err != nil {
		return err
	}
	levels, err := logging.NewLevels(settings.Serilog.MinimumLevel.Default, settings.Serilog.MinimumLevel.Override)
	if err != nil {
		return err
	}
	process := Process{Output: log, File: file, Recent: logging.NewRecent(recentBytes), Started: time.Now(), Dev: dev}
	process.Executable, err = ownProgram()
	if err != nil {
		return err
	}
	logger, err := logging.New(logging.Config{
		Output: io.MultiWriter(process.Recent, log), Format: settings.Logging.Format, Levels: levels,
		Time: !logging.IsJournal(os.Stderr, os.Getenv("JOURNAL_STREAM")),
	})
	if err != nil {
		return err
	}
	process.Logger = logger
	log.OnDrop(func(lines uint64) {
		logger.Warn("log messages were dropped, because the log output did not take them", "dropped", lines)
	})
	servers := &supervisor{config: settings}
	process.Exit = func(err error) {
		logger.Error("this node ends its process; the others go on", "error", err)
		log.Flush(LastWords)
		servers.closePorts()
		os.Exit(1)
	}
	process.reloaded = new(atomic.Pointer[fileSettings])
	process.reloadedAuth = new(atomic.Pointer[config.Auth])
	build := buildinfo.Get()
	logger.InfoContext(ctx, "Honua GitOps starting", "version", build.Version, "commit", build.Commit, "node", settings.Cluster.NodeID)
	for _, warning := range settings.Warnings {
		logger.WarnContext(ctx, warning.String())
	}
	servers.process = process
	reloads := &reloading{file: file, levels: levels, logger: logger, hangups: hangups, auth: process.reloadedAuth, server: servers.current.Load}
	if err := servers.begin(ctx); err != nil {
		return fmt.Errorf("start node %s: %w", settings.Cluster.NodeID, err)
	}
	if err := supervised(ctx, servers, reloads); err != nil {
		logger.ErrorContext(ctx, "the node stopped", "error", err)
		return err
	}
	logger.InfoContext(ctx, "the node stopped in order")
	return nil
}

// supervised runs the node. Beside it, it reports to systemd, paces the garbage collector, and reads the configuration again on SIGHUP.
func supervised(ctx context.Context, servers *supervisor, hangups *reloading) error {
	supervision, err := newSupervision(servers.current.Load, servers.process.Logger.With("component", "systemd"))
	if err != nil {
		return fmt.Errorf("WATCHDOG_USEC: %w", err)
	}
	beside, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	group.Go(func() { supervision.run(beside) })
	group.Go(func() { hangups.run(beside, supervision.reload) })
	group.Go(func() { paceCollector(beside) })
	err = servers.run(ctx)
	stop()
	group.Wait()
	return err
}

// ownProgram returns a path that starts the program of this process, even after an upgrade has replaced the file. Two
// versions might not understand each other.
func ownProgram() (string, error) {
	const running = "/proc/self/exe"
	if _, err := os.Stat(running); err == nil {
		return running, nil
	}
	return os.Executable() // only Linux has this link
}
