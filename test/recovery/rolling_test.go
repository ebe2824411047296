package recovery

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// rounds is how often TestRollingRestartUnderLoad restarts all nodes.
var rounds = flag.Int("rounds", 2, "how often all nodes are restarted under load")

const (
	writesPerSecond = 20
	readsPerSecond  = 200
)

// The command line restarts three nodes one after another, several times. No write fails, except where the client
// hides that by repeating it. No read of a running node fails.
func TestRollingRestartUnderLoad(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	c.AwaitServed("development", c.Repo.Commits()[0])
	l := startLoad(t, c)
	begun := time.Now()
	for range *rounds {
		c.RollingRestart(l.restart)
	}
	l.stop()
	took := time.Since(begun).Seconds()
	if l.writes.Load() == 0 || l.reads.Load() == 0 {
		t.Fatalf("%d writes, %d reads", l.writes.Load(), l.reads.Load())
	}
	for _, err := range l.failures {
		t.Error(err)
	}
	t.Logf("%d rounds in %.0f s: %d writes, the longest took %s, %d reads, %.0f a second",
		*rounds, took, l.writes.Load(), l.longest, l.reads.Load(), float64(l.reads.Load())/took)
	if n := len(audited(t, c, "environment.pause")); n != l.pauses {
		t.Errorf("I3: %d of %d pauses are on record", n, l.pauses)
	}
	c.AwaitEqualStates()
	c.CheckJournals("development")
}

// A rolling restart stops no node that the quorum needs, and ends at a node that is not restarted in time.
func TestRollingRestartEndsInTime(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	c.AwaitServed("development", c.Repo.Commits()[0])
	harness.Eventually(t, harness.StartWithin, func() error {
		r := c.CLI("cluster", "rolling-restart", "--within", "2s", "--command", "true")
		if r.Code != 3 || !contains(r.Err, "it was not restarted: its process is the one from before", "not begun: node") {
			return fmt.Errorf("code %d, %s", r.Code, r.Err)
		}
		return nil
	})
	if r := c.CLI("cluster", "rolling-restart", "--command", "exit 7"); r.Code != 1 || !contains(r.Err, "exit status 7") {
		t.Errorf("of a command that fails: code %d, %s", r.Code, r.Err)
	}
	down := c.Others(c.Leader())[0]
	down.Kill()
	marker := filepath.Join(c.Dir, "marker")
	r := c.CLI("cluster", "rolling-restart", c.Leader().ID, "--within", "4s", "--command", "touch "+marker).Expect(t, 1)
	if !contains(r.Err, "nothing was restarted", "is needed for the quorum: "+down.ID) {
		t.Errorf("with a node down it says %q", r.Err)
	}
	if _, err := os.Stat(marker); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the command was run: %v", err)
	}
	if r := c.CLI("cluster", "rolling-restart", "node9", "--command", "true"); r.Code != 1 || !contains(r.Err, `no node "node9"`) {
		t.Errorf("of an unknown node: code %d, %s", r.Code, r.Err)
	}
}

// load writes and reads at a steady rate.
type load struct {
	t       *testing.T
	c       *harness.Cluster
	cancel  context.CancelFunc
	work    sync.WaitGroup
	up      map[string]*atomic.Bool
	writes  atomic.Int64
	reads   atomic.Int64
	longest time.Duration
	// writing is held during each write.
	writing sync.Mutex
	// pauses is how many pauses were acknowledged.
	pauses int

	mu       sync.Mutex
	failures []error
}

func startLoad(t *testing.T, c *harness.Cluster) *load {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &load{t: t, c: c, cancel: cancel, up: map[string]*atomic.Bool{}}
	t.Cleanup(l.stop)
	to, err := client.New(client.Config{Addresses: c.Addresses()})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		l.up[n.ID] = &atomic.Bool{}
		l.up[n.ID].Store(true)
	}
	l.work.Go(func() { defer to.Close(); l.write(ctx, to) })
	l.work.Go(func() { l.read(ctx) })
	return l
}

func (l *load) stop() {
	l.cancel()
	wait.Done(l.t, l.work.Wait)
}

// betweenWrites calls f while nothing is written, so that the nodes can reach the same index.
func (l *load) betweenWrites(f func()) {
	l.writing.Lock()
	defer l.writing.Unlock()
	f()
}

func (l *load) failed(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failures = append(l.failures, err)
}

// write pauses and resumes through a client that knows all nodes. Each call is a new request. When the client itself
// repeats one, it uses the same request id.
func (l *load) write(ctx context.Context, to *client.Client) {
	tick := time.NewTicker(time.Second / writesPerSecond)
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		l.betweenWrites(func() { l.writeOnce(to, n) })
	}
}

func (l *load) writeOnce(to *client.Client, n int) {
	begun := time.Now()
	var err error
	if n%2 == 0 {
		_, err = to.Environments().PauseEnvironment(l.t.Context(), &pb.PauseEnvironmentRequest{Environment: "development", Reason: fmt.Sprint(n)})
		l.pauses++
	} else {
		_, err = to.Environments().ResumeEnvironment(l.t.Context(), &pb.ResumeEnvironmentRequest{Environment: "development", Reason: fmt.Sprint(n)})
	}
	if err != nil {
		l.failed(fmt.Errorf("write %d: %w", n, err))
	}
	l.writes.Add(1)
	l.longest = max(l.longest, time.Since(begun))
}

// read asks the nodes that are up for features, in turns. So the rate stays the same while a node is down.
func (l *load) read(ctx context.Context) {
	tick := time.NewTicker(time.Second / readsPerSecond)
	defer tick.Stop()
	var asked sync.WaitGroup
	defer wait.Done(l.t, asked.Wait)
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		up := slices.DeleteFunc(slices.Clone(l.c.Nodes), func(n *harness.Node) bool { return !l.up[n.ID].Load() })
		if len(up) > 0 {
			asked.Go(func() { l.get(ctx, up[i%len(up)]) })
		}
	}
}

// get reads from a node. A failure counts only while the node is up: from when it is ready until it is told to stop.
func (l *load) get(ctx context.Context, n *harness.Node) {
	r, err := n.Get(ctx, "/ogc/collections/cities/items?limit=10")
	if err == nil && r.Code != http.StatusOK {
		err = fmt.Errorf("status %d: %s", r.Code, r.Body)
	}
	if err != nil && l.up[n.ID].Load() && ctx.Err() == nil {
		l.failed(fmt.Errorf("read of %s: %w", n.ID, err))
	}
	l.reads.Add(1)
}

func (l *load) restart(n *harness.Node) {
	l.t.Helper()
	l.up[n.ID].Store(false)
	n.Stop()
	n.Start()
	n.AwaitReady()
	l.up[n.ID].Store(true)
}

func contains(text string, words ...string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}
