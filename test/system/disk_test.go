//go:build system

package system

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// onDisks starts a cluster whose nodes keep their data on separate disks. It also returns the disks by node.
func onDisks(t *testing.T) (*harness.Cluster, map[string]*faults.Disk) {
	t.Helper()
	disks := map[string]*faults.Disk{}
	c := harness.Start(t, harness.Options{Adjust: func(n *harness.Node, _ harness.Section) {
		d, err := faults.NewDisk(n.Dir, "cluster", 96)
		must(t, err)
		t.Cleanup(func() { must(t, d.Close()) })
		disks[n.ID] = d
	}})
	return c, disks
}

func logOf(n *harness.Node) string { return filepath.Join(n.Dir, "cluster", "raft.db") }

// inject injects a fault into a running node. The fault ends with the test at the latest.
func inject(t *testing.T, n *harness.Node, fault faults.Fault) *faults.Injection {
	t.Helper()
	injection, err := faults.Inject(n.PID(), fault, t.TempDir())
	must(t, err)
	t.Cleanup(func() { _ = injection.Stop() })
	return injection
}

// follower returns a node that does not lead.
func follower(c *harness.Cluster) *harness.Node { return c.Others(c.Leader())[0] }

// ends waits until a node's process has ended by itself, and checks what it said last.
func ends(t *testing.T, n *harness.Node, says ...string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		if n.Running() {
			return fmt.Errorf("%s runs on", n.ID)
		}
		return nil
	})
	for _, text := range says {
		if !strings.Contains(n.Log(), text) {
			t.Errorf("%s ended and does not say %q", n.ID, text)
		}
	}
}

// goesOn checks that the cluster deploys without one of its nodes, and also with it after the repair.
func goesOn(t *testing.T, c *harness.Cluster, n *harness.Node, repair func()) {
	t.Helper()
	servedBy(t, c, c.Repo.SetTitle(development, "without "+n.ID+" "+t.Name()), c.Others(n)...)
	repair()
	if !n.Running() {
		n.Start()
	}
	n.AwaitReady()
	c.AwaitServed(development, c.Repo.SetTitle(development, "with "+n.ID+" "+t.Name()))
	c.AwaitEqualStates()
}

// servedBy waits until these nodes serve a commit. The other nodes do not matter.
func servedBy(t *testing.T, c *harness.Cluster, commit string, nodes ...*harness.Node) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(development)
		if err == nil && e.GetDeployedCommit() != commit {
			err = fmt.Errorf("%.8s is deployed, not %.8s", e.GetDeployedCommit(), commit)
		}
		for _, n := range nodes {
			if err == nil {
				err = n.Serves(development, e.GetActiveDigest())
			}
		}
		return err
	})
}

// namesDisk waits until status, readiness and the log all have a text.
func namesDisk(t *testing.T, c *harness.Cluster, n *harness.Node, text string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		ready, err := n.Get(t.Context(), "/health/ready")
		if err != nil {
			return err
		}
		status := n.CLI("status", "-o", "json")
		for _, output := range []string{string(ready.Body), n.Log(), status.Out} {
			if !strings.Contains(output, text) {
				return fmt.Errorf("%q is not in:\n%s", text, output)
			}
		}
		return nil
	})
}

func TestSingleNodeServesOnASlowAndAHungDisk(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	n := c.Nodes[0]
	slow := inject(t, n, faults.HangSync(logOf(n), 60*time.Millisecond))
	active := c.AwaitServed(development, c.Repo.SetTitle(development, "on a slow disk"))
	namesDisk(t, c, n, "its disk is slow: an fsync takes")
	must(t, slow.Stop())

	hung := inject(t, n, faults.HangSync(logOf(n), time.Hour))
	commit := c.Repo.SetTitle(development, "on a hung disk")
	namesDisk(t, c, n, "its disk hangs")
	must(t, n.Serves(development, active.GetActiveDigest()))
	must(t, hung.Stop())
	c.AwaitServed(development, commit)
}

// acknowledged holds the reasons of the pauses that the cluster acknowledged.
type acknowledged struct {
	mu      sync.Mutex
	reasons []string
}

// writeUntil lets several clients write, each one change after another, until stop is closed. done waits for them.
func (a *acknowledged) writeUntil(t *testing.T, c *harness.Cluster, stop <-chan struct{}) (done func()) {
	client := c.Client()
	var writers sync.WaitGroup
	var count atomic.Int64
	for range 4 {
		writers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				reason := fmt.Sprintf("write %d", count.Add(1))
				_, err := client.Environments().PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: development, Reason: reason})
				if err == nil {
					a.mu.Lock()
					a.reasons = append(a.reasons, reason)
					a.mu.Unlock()
				}
			}
		})
	}
	return writers.Wait
}

func (a *acknowledged) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.reasons)
}

// more waits until n more writes are acknowledged.
func (a *acknowledged) more(t *testing.T, n int) {
	t.Helper()
	want := a.count() + n
	harness.Eventually(t, harness.StartWithin, func() error {
		if got := a.count(); got < want {
			return fmt.Errorf("%d writes acknowledged, not %d", got, want)
		}
		return nil
	})
}

// recorded counts the audit records of each reason.
func recorded(t *testing.T, c *harness.Cluster) map[string]int {
	t.Helper()
	found := map[string]int{}
	request := &pb.ListAuditRecordsRequest{PageSize: 1000}
	for {
		page, err := c.Client().Audit().ListAuditRecords(t.Context(), request)
		must(t, err)
		for _, r := range page.GetRecords() {
			found[r.GetReason()]++
		}
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" {
			return found
		}
	}
}

// The power of one node fails, and then that of all nodes at once, while clients write. Afterwards everything that
// was acknowledged is there exactly once (I3), and equal on all nodes (I11).
func TestPowerLoss(t *testing.T) {
	c, disks := onDisks(t)
	stop := make(chan struct{})
	var acks acknowledged
	done := acks.writeUntil(t, c, stop)
	acks.more(t, 50)
	one := c.Leader()
	fail := func(nodes ...*harness.Node) {
		t.Helper()
		for _, n := range nodes {
			must(t, disks[n.ID].CutPower())
		}
		for _, n := range nodes {
			n.Kill()
		}
	}
	restore := func(nodes ...*harness.Node) {
		t.Helper()
		for _, n := range nodes {
			must(t, disks[n.ID].Restore())
			n.Start()
		}
	}
	fail(one)
	acks.more(t, 50) // the other nodes continue
	restore(one)
	one.AwaitReady()
	acks.more(t, 50)
	fail(c.Nodes...)
	close(stop)
	restore(c.Nodes...)
	c.AwaitReady()
	done()
	found := recorded(t, c)
	for _, reason := range acks.reasons {
		if found[reason] != 1 {
			t.Errorf("I3: %q was acknowledged and is recorded %d times", reason, found[reason])
		}
	}
	t.Logf("%d acknowledged writes", len(acks.reasons))
	c.CLI("audit", "verify").Expect(t, 0)
	c.CLI("environment", "resume", development).Expect(t, 0)
	c.AwaitServed(development, c.Repo.SetTitle(development, "after the power came back"))
	c.AwaitEqualStates()
	c.CheckJournals(development)
}
