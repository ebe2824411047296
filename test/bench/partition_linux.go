package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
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
	b := &bench{program: args[0], scratch: args[1]}
	cluster, end, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer end()
	peer, err := startEtcd(ctx, etcdProgram, b.scratch)
	if err != nil {
		return err
	}
	defer peer.stop()
	for i := range nodeCount {
		if err := errors.Join(makeCuttable(&cluster.nodes[i].process, 1+i), makeCuttable(&peer.nodes[i].process, 11+i)); err != nil {
			return err
		}
	}
	if err := errors.Join(cluster.awaitReady(ctx), cluster.awaitHealthy(ctx), peer.write(ctx)); err != nil {
		return err
	}
	var times [2][]float64
	for round := range rounds {
		took, err := loseLeader(ctx, cluster, round, syscall.SIGSTOP)
		if err != nil {
			return err
		}
		other, err := peer.loseLeader(ctx, syscall.SIGSTOP)
		if err != nil {
			return err
		}
		times[0] = append(times[0], milliseconds(took))
		times[1] = append(times[1], other)
	}
	return json.NewEncoder(os.Stdout).Encode(times)
}

// makeCuttable restarts a process with a group id of its own, by which the packet filter recognises it. From then on,
// SIGSTOP stands for dropping all its packets, until it is killed.
func makeCuttable(p *process, group int) error {
	p.stop()
	p.args = slices.Concat([]string{"--regid", strconv.Itoa(group), "--clear-groups", "--pdeathsig", "keep", p.program}, p.args)
	p.program = "setpriv"
	p.deliver = func(signal syscall.Signal) error {
		if signal == syscall.SIGSTOP {
			const rules = "table inet cut { chain out { type filter hook output priority 0; meta skgid %d drop; }; }"
			return exec.Command("nft", fmt.Sprintf(rules, group)).Run()
		}
		return errors.Join(syscall.Kill(p.PID, signal), exec.Command("nft", "delete table inet cut").Run())
	}
	return p.start()
}
