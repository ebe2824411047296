//go:build system

package system

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	"github.com/honua-io/honua-gitops/test/chaos/plan"
	"github.com/honua-io/honua-gitops/test/harness"
)

// How often a short run of the chaos program does each fault. There are as many pauses as partitions.
var (
	leaderKills = flag.Int("leader-kills", 120, "how many leaders TestChaosLeaders kills with SIGKILL")
	partitions  = flag.Int("partitions", 20, "how many partitions and pauses the chaos tests make")
	powerLosses = flag.Int("power-losses", 5, "how often at least the chaos tests cut the power of a node's disk")
)

// chaosWithin is how long a short run of the chaos program may take.
const chaosWithin = 10 * time.Minute

// Short runs of the chaos program, which check I1 to I8 and I11 to I17. A run that fails keeps its folder. The
// longest run comes first, so that the other tests run beside it.
func TestChaosLeaders(t *testing.T) {
	chaos(t, "--minutes", minutes(*leaderKills, 45), "--faults", "leader", "--least", fmt.Sprintf("leader=%d", *leaderKills))
}

func TestChaosPartitionsPausesAndPower(t *testing.T) {
	chaos(t, "--minutes", minutes(max(*partitions, *powerLosses), 13), "--faults", "partition,pause,power",
		"--least", fmt.Sprintf("partition=%d,pause=%d,power=%d", *partitions, *partitions, *powerLosses))
}

func TestChaosPowerAndKillsDuringTransfers(t *testing.T) {
	chaos(t, "--minutes", "1", "--faults", "transfer", "--least", "transfer=10")
}

// No fault of this run may fail a valid commit.
func TestChaosKilledChildrenAndThrottling(t *testing.T) {
	chaos(t, "--minutes", "1", "--faults", "child,throttle", "--least", "child=5,throttle=3")
}

func TestChaosLeadersOnDegradedDisks(t *testing.T) {
	chaos(t, "--minutes", "0.1", "--faults", "degrade")
}

func TestChaosLeadersThatCannotWorkGiveWay(t *testing.T) {
	chaos(t, "--minutes", "0.1", "--faults", "blockedlog,closedlog,hungdisk,nogit")
}

func TestChaosLeadersStayWithoutGit(t *testing.T) {
	chaos(t, "--minutes", "0.1", "--faults", "outage")
}

// This test injects every kind of fault except those that take minutes. `make test-system` has separate tests for the
// slow kinds.
func TestChaosEverything(t *testing.T) {
	long := []plan.Kind{plan.Degrade, plan.BlockedLog, plan.ClosedLog, plan.HungDisk, plan.NoGit, plan.Outage}
	kinds := slices.DeleteFunc(plan.Kinds(), func(k plan.Kind) bool { return slices.Contains(long, k) })
	chaos(t, "--minutes", "0.6", "--faults", plan.Join(kinds), "--least", "child=1,throttle=1,lag=1,remove=1")
}

// chaos runs the chaos program on real clusters, and expects that every promise held.
func chaos(t *testing.T, args ...string) {
	t.Parallel()
	dir := t.TempDir()
	honua := buildFor(t, dir, "honua", "-tags", "chaos", "github.com/honua-io/honua-gitops/cmd/honua")
	program := buildFor(t, dir, "honua-chaos", "github.com/honua-io/honua-gitops/test/chaos/cmd/honua-chaos")
	if content, err := os.ReadFile(honua); err != nil || !bytes.Contains(content, []byte(failpoint.BeforeVote)) {
		t.Fatalf("the binary has no window %q: %v", failpoint.BeforeVote, err)
	}
	left, err := os.MkdirTemp("", "honua-chaos-") // kept if the run fails
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), chaosWithin)
	defer cancel()
	command := exec.CommandContext(ctx, program, append([]string{"run", "--honua", honua, "--dir", left, "--seed", strconv.FormatUint(harness.Seed(t), 10)}, args...)...)
	out, err := command.CombinedOutput()
	if err != nil || !strings.Contains(string(out), " lost=0 double=0\n") {
		t.Fatalf("%v: see %s\n%s", err, left, out)
	}
	t.Logf("%s", out)
	must(t, os.RemoveAll(left))
}

// minutes returns how many minutes it takes to do something count times, at perMinute times a minute.
func minutes(count, perMinute int) string {
	return strconv.FormatFloat(float64(count)/float64(perMinute), 'f', 2, 64)
}

func buildFor(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	program := filepath.Join(dir, name)
	command := exec.CommandContext(t.Context(), "go", append([]string{"build", "-o", program}, args...)...)
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}
