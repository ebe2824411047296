//go:build linux && amd64

package recovery

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const oneDay = 24 * time.Hour

// withClocks returns options for nodes whose clocks can be set, and which accept readers' tokens.
func withClocks(t *testing.T) (harness.Options, *harness.Clocks) {
	clocks := harness.NewClocks(t)
	return harness.Options{Adjust: func(n *harness.Node, settings harness.Section) {
		clocks.Give(n, settings)
		harness.IdentifyReaders(n, settings)
	}}, clocks
}

func awaitTokenAnswer(t *testing.T, token string, code int, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, harness.StartWithin, func() error { return n.AnswersToken(token, code) })
	}
}

// I38: a node whose clock is a day behind refuses an expired token, is named by every node's status, and as the leader
// schedules polls by the cluster's time.
func TestClockThatIsBehindDecidesNothing(t *testing.T) {
	t.Parallel()
	options, clocks := withClocks(t)
	c := harness.Start(t, options)
	slow := c.Others(c.Leader())[0]
	clocks.Set(-oneDay, slow)

	t.Run("token", func(t *testing.T) {
		valid := slow.ReaderToken(time.Hour)
		expiring := slow.ReaderToken(5 * time.Second)
		last := slow.ReaderToken(time.Hour) // a node that knows this one knows the others
		awaitTokenAnswer(t, last, http.StatusOK, c.Nodes...)
		awaitTokenAnswer(t, expiring, http.StatusUnauthorized, c.Nodes...)
		awaitTokenAnswer(t, valid, http.StatusOK, c.Nodes...)
	})
	t.Run("status", func(t *testing.T) {
		for _, asked := range c.Nodes {
			harness.Eventually(t, harness.StartWithin, func() error { return namesOnlyClockOf(t, asked, slow) })
		}
	})
	t.Run("next poll", func(t *testing.T) {
		c.TransferLeader(slow)
		leads := time.Now()
		c.AwaitServed("development", c.Repo.SetTitle("development", "Polled by the slow node"))
		var ready struct {
			Environments []struct{ NextPoll time.Time }
		}
		r, err := c.Others(slow)[0].Get(t.Context(), "/health/ready")
		if err != nil || r.Decode(&ready) != nil || len(ready.Environments) != 1 {
			t.Fatalf("%s: %v", r.Body, err)
		}
		if next := ready.Environments[0].NextPoll; next.Before(leads.Add(-time.Minute)) {
			t.Errorf("the next poll is at %s, and it is %s", next, time.Now())
		}
	})
}

// namesOnlyClockOf returns nil if a node's status reports the clock of one node, and of no other.
func namesOnlyClockOf(t *testing.T, asked, wrong *harness.Node) error {
	status, err := asked.Status(t.Context())
	if err != nil {
		return err
	}
	var named []string
	for _, server := range status.GetServers() {
		if strings.Contains(strings.Join(server.GetNotices(), "\n"), "its clock is") {
			named = append(named, server.GetId())
		}
	}
	if !slices.Equal(named, []string{wrong.ID}) {
		return fmt.Errorf("%s names the clocks of %q, want that of %s", asked.ID, named, wrong.ID)
	}
	return nil
}
