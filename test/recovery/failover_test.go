package recovery

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func fastFailovers(t *testing.T, nodes []*harness.Node) (count float64) {
	t.Helper()
	for _, n := range nodes {
		value, err := n.Metric(t.Context(), "honua_raft_fast_failovers_total")
		if err != nil {
			t.Fatal(err)
		}
		count += value
	}
	return count
}

func termAt(t *testing.T, n *harness.Node) uint64 {
	t.Helper()
	status, err := n.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return status.GetTerm()
}

// pause makes a write through a client of all nodes.
func pause(t *testing.T, c *harness.Cluster, environment string) {
	t.Helper()
	request := &pb.PauseEnvironmentRequest{Environment: environment, Reason: "a drill"}
	if _, err := c.Client().Environments().PauseEnvironment(t.Context(), request); err != nil {
		t.Fatal(err)
	}
}

// After kill -9, one election by the fast path finds the next leader (I14, I15).
func TestKilledLeaderIsReplacedByTheFastPath(t *testing.T) {
	for _, voters := range []int{3, 5} {
		for _, secure := range []bool{false, true} {
			t.Run(fmt.Sprintf("voters=%d,tls=%t", voters, secure), func(t *testing.T) {
				t.Parallel()
				c := harness.Start(t, harness.Options{Nodes: voters, Secure: secure, PollSeconds: 3600})
				for range voters / 2 { // five voters lose a second leader while the first is down
					leader := c.Leader()
					var survivors []*harness.Node
					for _, n := range c.Others(leader) {
						if n.Running() {
							survivors = append(survivors, n)
						}
					}
					c.AwaitEqualStates()
					term := termAt(t, leader)
					before := fastFailovers(t, survivors)
					leader.Kill()
					pause(t, c, development)
					next := termAt(t, c.Leader())
					fast := fastFailovers(t, survivors) - before
					if next != term+1 || fast != 1 {
						t.Fatalf("term %d follows %d, after %v elections by the fast path", next, term, fast)
					}
				}
			})
		}
	}
}

// The killed leader takes part in the running deployment. Its successor knows that it is gone, and does not wait until it
// has been silent for two seconds.
func TestNewLeaderResumesADeploymentAtOnce(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Environments: []string{development, "staging"}})
	replica := startReplica(c, 0)
	unblock := blockDownload(t, replica, "Aosta")
	commit, _ := commitCity(c.Repo, "Aosta")
	awaitPhase(t, c, pb.DeploymentPhase_DEPLOYMENT_PHASE_ACTIVATING)
	leader := c.Leader()
	leader.Kill()
	pause(t, c, "staging")
	unblock()
	c.AwaitServed(development, commit)
	if d := c.AwaitSettled(development).GetCurrentDeployment(); d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED {
		t.Fatalf("the deployment is %v", d.GetState())
	}

	audit, err := c.Client().Audit().ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{PageSize: 500})
	if err != nil {
		t.Fatal(err)
	}
	var elected, unavailable time.Time
	for _, r := range audit.GetRecords() {
		if r.GetAction() == "environment.pause" {
			elected = r.GetAt().AsTime()
		}
		if r.GetAction() == "node.unavailable" && r.GetObject() == leader.ID {
			unavailable = r.GetAt().AsTime()
		}
	}
	if elected.IsZero() || unavailable.IsZero() || unavailable.Sub(elected) > 1500*time.Millisecond {
		t.Errorf("the new leader took a write at %v, and only the timeout made the old one unavailable, at %v", elected, unavailable)
	}
}

// A frozen leader is replaced, and explains the change once it runs again.
func TestFrozenLeaderIsReplacedAndReportsItsPause(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Secure: true})
	c.AwaitEqualStates()
	leader := c.Leader()
	resume := sync.OnceFunc(c.Freeze(leader))
	defer resume()
	awaitCause(t, "silent", c.Others(leader))
	if count := fastFailovers(t, c.Others(leader)); count != 0 {
		t.Errorf("%v elections were counted as those after an exit", count)
	}
	resume()
	awaitCause(t, "paused", c.Nodes)
}

// When its lease expires, a leader blames its followers only if it was running itself.
func TestPausedLeaderDoesNotBlameItsFollowers(t *testing.T) {
	for cause, leaderPaused := range map[string]bool{"paused": true, "lost_quorum": false} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			c := harness.Start(t, harness.Options{})
			c.AwaitEqualStates()
			leader := c.Leader()
			earlier := len(leader.Log())
			// The followers are frozen in both cases, or news of a later term could end the leadership before the lease does.
			resumeFollowers := sync.OnceFunc(c.Freeze(c.Others(leader)...))
			defer resumeFollowers()
			if leaderPaused {
				resume := c.Freeze(leader)
				harness.Pause(t.Context(), 2*time.Second)
				resume()
			}
			var log string
			harness.Eventually(t, harness.StartWithin, func() error {
				log = leader.Log()[earlier:]
				if !strings.Contains(log, "stepping down") {
					return fmt.Errorf("%s has not stepped down", leader.ID)
				}
				return nil
			})
			if blames := strings.Contains(log, "failed to contact"); blames == leaderPaused {
				t.Errorf("the leader blames its followers: %t\n%s", blames, log)
			}
			resumeFollowers()
			awaitCause(t, cause, c.Nodes)
		})
	}
}

// The leader alone loses its access to the repository (I32).
func TestLeaderWithoutGitReportsTheCause(t *testing.T) {
	t.Parallel()
	passwordFile := func(n *harness.Node) string { return n.Dir + ".password" }
	var server *gitserver.Server
	c := harness.Start(t, harness.Options{
		RepositoryOf: func(dir string) string {
			if server == nil { // this is called for each node
				server = gitserver.New(t, filepath.Dir(dir))
				server.RequireLogin("honua", "valid")
			}
			return server.URL + "/" + filepath.Base(dir)
		},
		Adjust: func(n *harness.Node, settings harness.Section) {
			write(t, passwordFile(n), "valid", 0o600)
			settings["GitOps"].(harness.Section)["Credentials"] = harness.Section{
				"Username": "honua", "Password": "${file:" + passwordFile(n) + "}",
			}
		},
	})
	write(t, passwordFile(c.Leader()), "expired", 0o600)
	awaitCause(t, "git", c.Nodes)
}

// awaitCause waits until the nodes give a cause for their newest change of leader.
func awaitCause(t *testing.T, cause string, nodes []*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, harness.StartWithin, func() error {
			status, err := n.Status(t.Context())
			if changes := status.GetLeaderChanges(); err == nil && (len(changes) == 0 || changes[0].GetCause() != cause) {
				return fmt.Errorf("%s has the changes %v, want the cause %s", n.ID, changes, cause)
			}
			return err
		})
	}
}
