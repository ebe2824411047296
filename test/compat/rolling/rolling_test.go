//go:build unix

// Package rolling upgrades clusters of the latest release to the current build, and back.
package rolling

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// writer makes one change after another while the cluster is upgraded, and remembers which were acknowledged.
type writer struct {
	stop         chan struct{}
	done         sync.WaitGroup
	acknowledged []string
	refused      []string
}

// write starts a writer. The CLIs take turns, each with a pause and a resume.
func write(c *harness.Cluster, clis ...string) *writer {
	w := &writer{stop: make(chan struct{})}
	w.done.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-w.stop:
				return
			default:
			}
			reason := fmt.Sprintf("write-%d.", i)
			cli := clis[i/2%len(clis)]
			command := []string{"pause", "resume"}[i%2]
			if r := c.CLIOf(cli, "environment", command, "development", "--reason", reason); r.Code == 0 {
				w.acknowledged = append(w.acknowledged, reason)
			} else {
				w.refused = append(w.refused, reason+" "+r.Err)
			}
		}
	})
	return w
}

// A rolling upgrade from the latest release and a rolling downgrade lose no write and refuse none (I3, I14). The old and
// the new CLI both write throughout, and each build takes a turn as the leader of a mixed cluster.
func TestUpgradeAndBack(t *testing.T) {
	old := released.Binary(t, released.Newest)
	c := harness.Start(t, harness.Options{Program: old, PollSeconds: 3600})
	w := write(c, old, harness.Binary(t))
	for _, program := range []string{harness.Binary(t), old} {
		for _, n := range c.Nodes {
			n.Stop()
			n.Use(program)
			n.Start()
			n.AwaitReady()
			for _, next := range []*harness.Node{n, c.Others(n)[0]} {
				c.TransferLeader(next)
			}
		}
	}
	close(w.stop)
	wait.Done(t, w.done.Wait)
	c.AwaitEqualStates()
	records := c.CLI("audit", "list", "--limit", "0", "-o", "json").Expect(t, 0).Out
	for _, reason := range w.acknowledged {
		if !strings.Contains(records, reason) {
			t.Errorf("I3: %s was acknowledged and is in no record", reason)
		}
	}
	if len(w.refused) > 0 {
		t.Errorf("of %d writes %d were refused: %s", len(w.refused)+len(w.acknowledged), len(w.refused), w.refused[0])
	}
	if len(w.acknowledged) < 4 {
		t.Errorf("%d writes were acknowledged, want a pause and a resume from each CLI", len(w.acknowledged))
	}
	t.Logf("%d writes", len(w.acknowledged))
}

// A cluster of the latest release and this build replaces a killed leader of either build (I14).
func TestMixedClusterFailsOver(t *testing.T) {
	c := harness.Start(t, harness.Options{Program: released.Binary(t, released.Newest), PollSeconds: 3600})
	upgraded := c.Nodes[0]
	upgraded.Stop()
	upgraded.Use(harness.Binary(t))
	upgraded.Start()
	upgraded.AwaitReady()
	for _, leader := range c.Nodes[:2] {
		c.TransferLeader(leader)
		leader.Kill()
		c.CLI("environment", "pause", "development", "--reason", "after "+leader.ID).Expect(t, 0)
		c.CLI("environment", "resume", "development").Expect(t, 0)
		leader.Start()
		leader.AwaitReady()
		c.AwaitEqualStates()
	}
}
