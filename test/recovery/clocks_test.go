//go:build slow && linux && amd64

package recovery

import (
	"errors"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The clock of each node in turn is 30 days ahead, and then 30 days behind. Commits are deployed all the time, people can
// decide at once when the clock is right again, and nothing has expired meanwhile.
func TestWrongClocks(t *testing.T) {
	t.Parallel()
	clocks := harness.NewClocks(t)
	c := harness.Start(t, harness.Options{
		Environments: []string{"development", production},
		Policies:     map[string]harness.Section{production: {"RequiresApproval": true, "MinimumApprovers": 1, "ApprovalTimeout": "24:00:00", "ForbidAuthorApproval": false}},
		Unready:      true,
		Adjust:       clocks.Give,
	})
	first := c.Repo.Commits()[0]
	c.AwaitServed("development", first)
	id := awaitApproval(t, c)
	until := time.Now().Add(10 * 24 * time.Hour).UTC().Format(time.RFC3339)
	c.CLI("environment", "pause", production, "--reason", "the holidays", "--until", until).Expect(t, 0)

	const wrong = 30 * 24 * time.Hour
	for _, n := range c.Nodes {
		for _, by := range []time.Duration{wrong, -wrong} {
			name := n.ID + " " + by.String()
			clocks.Set(by, n)
			c.AwaitServed("development", c.Repo.SetTitle("development", name))
			clocks.Set(0, n)
			c.CLI("environment", "pause", "development", "--reason", name, "--timeout", "5s").Expect(t, 0)
			c.CLI("environment", "resume", "development", "--timeout", "5s").Expect(t, 0)
		}
	}
	e, err := c.Environment(production)
	if err != nil || e.GetPause() == nil || e.GetCurrentDeployment().GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
		t.Fatalf("the pause or the deployment that waits for approval is over: %v, %v", e, err)
	}
	c.CLI("environment", "resume", production).Expect(t, 0)
	c.CLI("deployment", "approve", id).Expect(t, 0)
	c.AwaitServed(production, first)
	c.AwaitEqualStates()
}

// I38: no node accepts a token that expired while the whole cluster stood still, not even before it has a leader again.
func TestTokenExpiresWhileClusterStandsStill(t *testing.T) {
	t.Parallel()
	for name, standStill := range map[string]func(*harness.Cluster, *harness.Clocks){
		"switched off for 400 days": func(c *harness.Cluster, clocks *harness.Clocks) {
			for _, n := range c.Nodes {
				n.Stop()
			}
			clocks.Set(400*oneDay, c.Nodes...)
			for _, n := range c.Nodes {
				n.Start()
			}
		},
		"suspended for a day": func(c *harness.Cluster, clocks *harness.Clocks) { // the monotonic clock does not count that day
			resume := c.Freeze(c.Nodes...)
			clocks.Set(oneDay, c.Nodes...)
			resume()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options, clocks := withClocks(t)
			c := harness.Start(t, options)
			token := c.Nodes[0].ReaderToken(time.Hour)
			awaitTokenAnswer(t, token, http.StatusOK, c.Nodes...)
			standStill(c, clocks)

			commit := c.Repo.SetTitle("development", name)
			harness.Eventually(t, 2*harness.StartWithin, func() error {
				for _, n := range c.Nodes {
					if n.AnswersToken(token, http.StatusOK) == nil {
						t.Fatalf("%s accepts the expired token", n.ID)
					}
				}
				e, err := c.Environment("development")
				if err == nil && e.GetCurrentDeployment().GetCommit() != commit {
					err = errors.New("the cluster is not at work again")
				}
				return err
			})
			awaitTokenAnswer(t, token, http.StatusUnauthorized, c.Nodes...)
		})
	}
}

// Commits, tokens and backups follow the cluster clock, whether the latest release or this build leads.
func TestClocksInMixedCluster(t *testing.T) {
	t.Parallel()
	backups := t.TempDir()
	c := harness.Start(t, harness.Options{
		Idle: true, Program: released.Binary(t, released.Newest),
		Adjust: func(n *harness.Node, settings harness.Section) {
			harness.IdentifyReaders(n, settings)
			settings["Backup"] = harness.Section{"Directory": filepath.Join(backups, n.ID), "Interval": "2s"}
		},
	})
	current := c.Nodes[0]
	old := c.Nodes[1]
	current.Use(harness.Binary(t))
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitReady()
	for _, leader := range []*harness.Node{old, current} {
		c.TransferLeader(leader)
		c.AwaitServed("development", c.Repo.SetTitle("development", "Led by "+leader.ID))
		expiring := current.ReaderToken(5 * time.Second)
		valid := current.ReaderToken(time.Hour)
		awaitTokenAnswer(t, valid, http.StatusOK, c.Nodes...)
		awaitTokenAnswer(t, expiring, http.StatusUnauthorized, c.Nodes...)
		for _, n := range c.Nodes {
			awaitBackupAfter(t, filepath.Join(backups, n.ID), time.Now())
		}
		c.AwaitHealthy()
	}
	c.AwaitEqualStates()
}
