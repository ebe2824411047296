package devcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

// Config configures a development cluster.
type Config struct {
	// Executable is the program that runs a node when it is started as `honua server`.
	Executable string
	// Out receives messages for people.
	Out     io.Writer
	Restart RestartPolicy
	// Contexts is where other commands see that the cluster runs.
	Contexts connection.Store
	// Warning is printed with the suggested commands, unless it is empty.
	Warning string
	// SampleDatabase is the URL with which the user can change the sample table. It is empty for any other database.
	SampleDatabase string
}

// Cluster runs a cluster on this machine.
type Cluster struct {
	config Config
	layout Layout
	roster *roster
	saying sync.Mutex
}

// lockFile keeps a second cluster from running in the same directory.
const lockFile = "dev.lock"

// New returns a cluster that does not run yet.
func New(layout Layout, c Config) *Cluster { return &Cluster{config: c, layout: layout} }

// Run runs the cluster. It returns when the context has ended and all nodes have stopped, or when the cluster could not
// be started.
func (c *Cluster) Run(ctx context.Context) error {
	if !c.layout.ownRepo {
		if err := c.checkCommitted(ctx); err != nil {
			return err
		}
	}
	// A first run that fails on a busy port leaves no directory behind.
	if _, err := os.Stat(c.layout.dir); errors.Is(err, os.ErrNotExist) {
		if err := c.layout.checkPorts(ctx); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(c.layout.dir, 0o755); err != nil {
		return fmt.Errorf("make the directory: %w", err)
	}
	if err := hideFromGit(c.layout.dir); err != nil {
		return fmt.Errorf("make the directory: %w", err)
	}
	lock := flock.New(filepath.Join(c.layout.dir, lockFile))
	locked, err := lock.TryLock()
	if err != nil {
		return fmt.Errorf("lock %s: %w", c.layout.dir, err)
	}
	if !locked {
		return fmt.Errorf("another 'honua dev' is running in %s: stop it, or name another --dir (and --base-http and --base-port)", c.layout.dir)
	}
	defer func() { _ = lock.Unlock() }()
	if err := c.layout.checkPorts(ctx); err != nil {
		return err
	}
	unmark, err := c.config.Contexts.MarkDevCluster(ctx, c.layout.Addresses())
	if err == nil {
		defer unmark()
	} else {
		c.say("commands will not ask before they change another cluster: %v", err)
	}
	for {
		if err := c.prepare(); err != nil {
			return err
		}
		next, err := c.superviseBranch(ctx)
		if err != nil || next == "" || ctx.Err() != nil {
			return err
		}
		c.layout.branch = next
	}
}

// prepare creates what the nodes need: the repository, the data and the settings.
func (c *Cluster) prepare() error {
	l := &c.layout
	_, err := os.Stat(filepath.Join(l.repo, ".git"))
	switch {
	case err == nil:
		c.say("following the commits of the branch %s in %s", l.branch, l.repo)
	case !l.ownRepo:
		return fmt.Errorf("--repo %s is not a Git working tree; 'honua init' creates one", l.repo)
	default:
		l.scaffolded, err = newrepo.Create(l.repo, devAuthor(), l.content())
		if err != nil {
			return err
		}
		c.say("created a configuration repository with an example in %s", l.repo)
	}
	if err := scaffold.WriteCities(l.dataDirectory()); err != nil {
		return err
	}
	if err := l.writeSettings(); err != nil {
		return err
	}
	l.record.Scaffolded = l.scaffolded
	return writeJSON(l.recordFile(), l.record)
}

// checkCommitted fails if the branch has no commit, and says which environments it lacks, because the nodes would wait
// for them in silence.
func (c *Cluster) checkCommitted(ctx context.Context) error {
	const remedy = "nodes deploy only commits: run `git add -A` and `git commit` first"
	l := c.layout
	committed, err := gitsync.LocalEnvironments(ctx, filepath.Join(l.repo, l.directory), "refs/heads/"+l.branch)
	if errors.Is(err, gitsync.ErrUnsupported) {
		return fmt.Errorf("--repo %s: %w", l.repo, err)
	}
	if errors.Is(err, gitsync.ErrConfig) {
		return fmt.Errorf("the branch %s in %s has no commit yet, and %s", l.branch, l.repo, remedy)
	}
	for _, name := range l.environments {
		if err == nil && !slices.Contains(committed, name) { // the nodes report other errors
			c.say("environments/%s is not on the branch %s, and %s", name, l.branch, remedy)
		}
	}
	return nil
}

// supervise runs the nodes until the context ends. Everything that it starts has ended when it returns.
func (c *Cluster) supervise(ctx context.Context) error {
	running, stop := context.WithCancelCause(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer stop(nil)
	c.roster = newRoster(c.layout, lockedWriter{&c.saying, c.config.Out}, c.config.Restart)
	c.roster.stopping = func() bool { return running.Err() != nil }
	c.roster.failed = func(err error) { stop(err) }
	c.say("starting %d nodes", len(c.layout.nodes))
	began := time.Now()
	for _, node := range c.layout.nodes {
		v := &supervisor{
			node: node, executable: c.config.Executable, restart: c.config.Restart,
			started: func(pid int) { c.roster.started(node, pid) },
			died:    func(reason string) { c.roster.died(node, reason) },
		}
		all.Go(func() { v.run(running) })
	}
	// A review of the first commit may take any time, so the limit is lifted once the cluster waits for the user.
	limit := time.NewTimer(readyWithin)
	defer limit.Stop()
	for _, environment := range c.layout.environments {
		all.Go(func() {
			err := c.awaitFirstDeployment(running, environment, func() { limit.Stop() })
			if err == nil {
				err = c.reportUnreviewed(running, environment)
			}
			if err != nil {
				c.say("the deployments of %s cannot be watched: %v", environment, err)
			}
		})
	}
	err := c.awaitReady(running, limit.C)
	if err == nil {
		err = c.startDemo(running)
	}
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	c.roster.begin()
	status := localStatus(running, c.layout.Addresses()...)
	c.welcome(running, status.GetLeaderId(), time.Since(began))
	all.Go(func() { c.announceLeaders(running, status.GetTerm()) })
	<-running.Done()
	c.say("stopping %s", english.Plural(len(c.layout.nodes), "node", "nodes"))
	if cause := context.Cause(running); ctx.Err() == nil && !errors.Is(cause, context.Canceled) {
		return cause
	}
	return nil
}

// say prints one line with the time.
func (c *Cluster) say(format string, args ...any) {
	c.saying.Lock()
	defer c.saying.Unlock()
	fmt.Fprintf(c.config.Out, "%s  %s\n", time.Now().Format("15:04:05"), fmt.Sprintf(format, args...))
}
