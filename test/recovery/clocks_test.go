//go:build slow

package recovery

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The clock of each node in turn is 30 days ahead, and then 30 days behind. Commits are deployed all the time, people can
// decide at once when the clock is right again, and nothing has expired meanwhile.
func TestWrongClocks(t *testing.T) {
	t.Parallel()
	clock := func(n *harness.Node) string { return filepath.Join(n.Dir, "clock") }
	c := harness.Start(t, harness.Options{
		Program:      harness.Build(t, "-tags", "chaos"), // its clock can be set
		Environments: []string{"development", production},
		Policies:     map[string]harness.Section{production: {"RequiresApproval": true, "MinimumApprovers": 1, "ApprovalTimeout": "24:00:00", "ForbidAuthorApproval": false}},
		Unready:      true,
		Launch: func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "HONUA_CLOCK_FILE="+clock(n))
			return command
		},
	})
	first := c.Repo.Commits()[0]
	c.AwaitServed("development", first)
	id := awaitApproval(t, c)
	until := time.Now().Add(10 * 24 * time.Hour).UTC().Format(time.RFC3339)
	c.CLI("environment", "pause", production, "--reason", "the holidays", "--until", until).Expect(t, 0)

	const wrong = 30 * 24 * time.Hour
	for _, n := range c.Nodes {
		for _, by := range []time.Duration{wrong, -wrong} {
			set := func(seconds int) {
				if err := os.WriteFile(clock(n), []byte(strconv.Itoa(seconds)), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			name := n.ID + " " + by.String()
			set(int(by / time.Second))
			c.AwaitServed("development", c.Repo.SetTitle("development", name))
			set(0)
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
