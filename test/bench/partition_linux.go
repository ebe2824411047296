package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// partition cuts leaders off, in turns with etcd. That needs a packet filter, so a child process does it in a network
// namespace of its own.
func partition(ctx context.Context, b *bench) error {
	child := exec.CommandContext(ctx, "/proc/self/exe", partitionCommand, b.program, b.scratch, strconv.Itoa(b.rounds))
	child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	child.Stderr = os.Stderr
	output, err := child.Output()
	if err != nil {
		return err
	}
	var times [2][]float64
	if err := json.Unmarshal(output, &times); err != nil {
		return err
	}
	b.addRatio("partition", "ms", [2]string{thisBuild, etcdProgram}, times, atMost(silentLeaderRatio))
	return nil
}

// runPartition is the child process of partition. It prints the times of this build and of etcd as JSON.
func runPartition(ctx context.Context, args []string) error {
	own, _ := os.Readlink("/proc/self/ns/net")
	parents, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", os.Getppid()))
	if len(args) != 3 || own == parents {
		return errors.New("this command is started by -run partition")
	}
	rounds, err := strconv.Atoi(args[2])
	if err := errors.Join(err, exec.CommandContext(ctx, "ip", "link", "set", "lo", "up").Run()); err != nil {
		return err
	}
	b := &bench{program: args[0], rounds: rounds, launch: inOwnGroup}
	return b.runIn(ctx, args[1], cutLeadersOff)
}

// cutLeadersOff runs in the network namespace of the child process.
func cutLeadersOff(ctx context.Context, b *bench) error {
	cluster, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	peer, err := b.startEtcd(ctx)
	if err != nil {
		return err
	}
	defer peer.stop()
	var times [2][]float64
	for round := range b.rounds {
		took, err := loseLeader(ctx, cluster, round, cutOff())
		if err != nil {
			return err
		}
		other, err := peer.loseLeader(ctx, cutOff())
		if err != nil {
			return err
		}
		times[0] = append(times[0], milliseconds(took))
		times[1] = append(times[1], other)
	}
	return json.NewEncoder(os.Stdout).Encode(times)
}

// groupOf returns the group id by which the packet filter recognises a node. It is the number of the node's Raft port,
// which no node of another cluster has.
func groupOf(n *harness.Node) string {
	return strconv.Itoa(int(netip.MustParseAddrPort(n.Raft).Port()))
}

// inOwnGroup runs a node's command with the node's group id.
func inOwnGroup(n *harness.Node, command *exec.Cmd) *exec.Cmd {
	options := []string{"--regid", groupOf(n), "--clear-groups", "--pdeathsig", "keep"}
	return exec.Command("setpriv", append(options, command.Args...)...)
}

// cutOff drops all packets that the leader sends.
func cutOff() leaderFault {
	const rules = "table inet cut { chain out { type filter hook output priority 0; meta skgid %s drop; }; }"
	return leaderFault{
		inject: func(n *harness.Node) error { return exec.Command("nft", fmt.Sprintf(rules, groupOf(n))).Run() },
		remove: func() error { return exec.Command("nft", "delete table inet cut").Run() },
		silent: true,
	}
}
