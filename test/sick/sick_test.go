//go:build system

package sick

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

func TestMain(m *testing.M) {
	Init(map[string]Scenario{"emergency": Emergency, "maintenance": Maintenance, "lost-quorum": lostQuorum})
	os.Exit(harness.Main(m))
}

// commonCases run for every change. Each needs another mechanism: a handover, a voter that is excluded, the peers'
// reports, and a rollback by majority.
var commonCases = []Case{
	{Fault: "grpc-in", Role: Leader},
	{Fault: "grpc-both", Role: Follower},
	{Fault: "one-link", Role: Follower},
	{Fault: "database-refused", Role: Follower},
}

// I34.
func TestCommonFaultsStopNoRollbackOrCommit(t *testing.T) {
	t.Parallel()
	runCases(t, "emergency", commonCases...)
}

// I14, I23.
func TestOutdatedNodeIsReadyAgainWithoutQuorum(t *testing.T) {
	t.Parallel()
	runCases(t, "lost-quorum", Case{Fault: "raft-in", Role: Follower})
}

func lostQuorum(t testing.TB, c Case, _ Times) {
	s := start(t, c)
	s.Inject(s.Leader())
	survivor := s.sick[0].Node
	s.write(fixed, smallFile)
	s.commit()
	s.await("falling behind", func() error {
		r, err := s.get(survivor, "/health/ready", http.StatusServiceUnavailable)
		if err == nil && !strings.Contains(string(r.Body), `"outdated"`) {
			return fmt.Errorf("the node is unready for another reason: %s", r.Body)
		}
		return err
	})
	if !slices.ContainsFunc(s.Sound, func(n *harness.Node) bool { return strings.Contains(n.Log(), logtext.NodeSkipped) }) {
		t.Error("the leader did not log that it skipped the node")
	}

	for _, n := range s.Sound {
		kill(s, s.hostOf(n))
	}
	s.await("the last node's readiness", func() error { return survivor.Ready(t.Context()) })
	s.must(s.checkServed(good, survivor))
	s.await("the check for load balancers that fail open", func() error {
		_, err := s.get(survivor, "/health/ready?for=current", http.StatusServiceUnavailable)
		return err
	})
}

// runCases plays each case as a subtest. It keeps the folders of those that fail.
func runCases(t *testing.T, scenario string, cases ...Case) {
	Each(t.Context(), cases, func(_ int, c Case) {
		t.Run(c.String(), func(t *testing.T) {
			dir, err := os.MkdirTemp("", "honua-"+c.String()+"-")
			if err != nil {
				t.Fatal(err)
			}
			times, err := Job{Scenario: scenario, Case: c, Program: harness.Binary(t), Dir: dir}.Run(t.Context())
			t.Log(times)
			if err != nil {
				t.Fatalf("%v\nthe nodes' logs are in %s", err, dir)
			}
			if err := os.RemoveAll(dir); err != nil {
				t.Error(err)
			}
		})
	})
}
