//go:build unix

// Package rolling upgrades clusters of the released builds to the current one, and back.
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

func write(c *harness.Cluster) *writer {
	w := &writer{stop: make(chan struct{})}
	w.done.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-w.stop:
				return
			default:
			}
			reason := fmt.Sprintf("write-%d.", i)
			if r := c.CLI("environment", []string{"pause", "resume"}[i%2], "development", "--reason", reason); r.Code == 0 {
				w.acknowledged = append(w.acknowledged, reason)
			} else {
				w.refused = append(w.refused, reason+" "+r.Err)
			}
		}
	})
	return w
}

// A cluster of a released build is upgraded node by node, and back, while a client writes (I3, I14). Each build leads
// nodes of the other one.
func TestUpgradeAndBack(t *testing.T) {
	upgradeAndBack(t, released.Binary(t, released.Newest))
}

func upgradeAndBack(t *testing.T, old string) {
	c := harness.Start(t, harness.Options{Program: old, PollSeconds: 3600})
	w := write(c)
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
	t.Logf("%d writes", len(w.acknowledged))
}
