package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Nodes come back with each other's addresses, with TLS and without. Everything that was acknowledged is still there
// (I3). The cluster finds a leader (I14), deploys, and advises nobody to remove a healthy node.
func TestNodesComeBackWithOtherAddresses(t *testing.T) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprintf("secure=%v", secure), func(t *testing.T) {
			t.Parallel()
			c := harness.Start(t, harness.Options{Secure: secure, PollSeconds: 3600})
			a := c.Nodes[0]
			b := c.Nodes[1]
			other := c.Nodes[2]
			var decisions []string
			decide := func(reason string) {
				c.CLI("environment", "pause", "development", "--reason", reason).Expect(t, 0)
				c.CLI("environment", "resume", "development").Expect(t, 0)
				decisions = append(decisions, reason)
			}
			decide("all are there")
			b.Stop()
			decide("the second is away")
			a.Stop()
			other.Stop()
			c.Rotate(a, b)
			b.Start() // at the address of a, which is away and has the decision that b lacks
			other.Start()
			b.AwaitReady()
			decide("the first is away")
			a.Start()
			c.AwaitReady()
			decide("two are swapped")
			for _, n := range c.Nodes {
				n.Stop()
			}
			c.Rotate(c.Nodes...)
			for _, n := range c.Nodes {
				n.Start()
			}
			c.AwaitReady()
			commit := c.Repo.AddLayer("development", "moved")
			c.CLI("environment", "sync", "development").Expect(t, 0)
			c.AwaitServed("development", commit)
			c.AwaitEqualStates()
			records := c.CLI("audit", "list", "--limit", "0", "-o", "json").Expect(t, 0).Out
			for _, decision := range decisions {
				if !strings.Contains(records, decision) {
					t.Errorf("I3: %q was acknowledged and is in no record", decision)
				}
			}
			if out := c.CLI("status").Expect(t, 0).Out; strings.Contains(out, "remove") || strings.Contains(out, "empty") {
				t.Errorf("the status advises to give up a healthy node:\n%s", out)
			}
		})
	}
}
