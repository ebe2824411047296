package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/test/lib/cell"
)

// host is a network namespace of a cell, with a veth pair to the cell's bridge. Unlike the relay of cell.Network, the kernel
// forwards its packets, which costs the nodes next to no CPU time.
type host int

func (h host) name() string { return fmt.Sprint("host", int(h)) }

func (h host) ip() string { return cell.Host(int(h)) }

// createHosts creates the bridge and the hosts 0 to count-1.
func createHosts(ctx context.Context, count int) error {
	commands := []string{
		"ip link set lo up",
		"ip link add hub up type bridge",
		"ip address add " + cell.Host(cell.Hub) + "/24 dev hub",
	}
	for h := range host(count) {
		commands = append(commands,
			"ip netns add "+h.name(),
			fmt.Sprintf("ip link add %[1]s up master hub type veth peer name eth0 netns %[1]s", h.name()),
			fmt.Sprintf("ip -n %s address add %s/24 dev eth0", h.name(), h.ip()),
			fmt.Sprintf("ip -n %s link set eth0 up", h.name()),
			fmt.Sprintf("ip -n %s link set lo up", h.name()),
			fmt.Sprintf("tc -n %s qdisc add dev eth0 root tbf rate %s burst 128kb latency 50ms", h.name(), uplinkRate),
		)
	}
	for _, line := range commands {
		words := strings.Fields(line)
		if out, err := exec.CommandContext(ctx, words[0], words[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", line, err, out)
		}
	}
	return nil
}

// command returns a command that runs on the host.
func (h host) command(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", h.name()}, args...)...)
}

// traffic returns the bytes that have passed the host's interface in both directions, with all headers.
func (h host) traffic() (float64, error) {
	devices, err := os.ReadFile("/proc/net/dev") // /sys shows the namespace in which it was mounted
	if err != nil {
		return 0, err
	}
	const (
		receivedColumn = 0
		sentColumn     = 8
	)
	for line := range strings.Lines(string(devices)) {
		counters, found := strings.CutPrefix(strings.TrimSpace(line), h.name()+":")
		if !found {
			continue
		}
		fields := strings.Fields(counters)
		received, err := strconv.ParseFloat(fields[receivedColumn], 64)
		if err != nil {
			return 0, err
		}
		sent, err := strconv.ParseFloat(fields[sentColumn], 64)
		return received + sent, err
	}
	return 0, fmt.Errorf("/proc/net/dev has no interface %s", h.name())
}

// trafficDuring returns the most bytes that pass the interface of one of the hosts during work.
func trafficDuring(hosts []host, work func() error) (most float64, err error) {
	before := make([]float64, len(hosts))
	for i, h := range hosts {
		before[i], err = h.traffic()
		if err != nil {
			return 0, err
		}
	}
	if err := work(); err != nil {
		return 0, err
	}
	for i, h := range hosts {
		after, err := h.traffic()
		if err != nil {
			return 0, err
		}
		most = max(most, after-before[i])
	}
	return most, nil
}
