//go:build system && bulk

package system

import (
	"flag"
	"fmt"
	"strconv"
	"testing"
)

// How often a short run of the chaos program does each fault. There are as many pauses as partitions.
var (
	leaderKills = flag.Int("leader-kills", 120, "how many leaders TestChaosLeaders kills with SIGKILL")
	partitions  = flag.Int("partitions", 20, "how many partitions and pauses the chaos tests make")
	powerLosses = flag.Int("power-losses", 5, "how often at least the chaos tests cut the power of a node's disk")
)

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

// minutes returns how many minutes it takes to do something count times, at perMinute times a minute.
func minutes(count, perMinute int) string {
	return strconv.FormatFloat(float64(count)/float64(perMinute), 'f', 2, 64)
}
