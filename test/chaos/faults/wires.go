//go:build linux

package faults

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/relay"
)

// wires combines what several faults do to the network at the same time.
type wires struct {
	network *cell.Network

	mu     sync.Mutex
	losses map[int][]cell.Rule
	delays map[int]map[int]relay.Latency
}

func newWires(n *cell.Network) *wires {
	return &wires{network: n, losses: map[int][]cell.Rule{}, delays: map[int]map[int]relay.Latency{}}
}

// lose sets which packets a fault drops; nil ends it. The rules of several faults add up.
func (w *wires) lose(ctx context.Context, number int, rules []cell.Rule) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.losses[number] = rules
	var all []cell.Rule
	for _, fault := range slices.Sorted(maps.Keys(w.losses)) {
		all = append(all, w.losses[fault]...)
	}
	return w.network.Drop(context.WithoutCancel(ctx), all)
}

// hold sets how long a fault delays the packets of hosts; nil ends it. The delays of several faults
// add up.
func (w *wires) hold(number int, hosts map[int]relay.Latency) {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.delays[number]
	w.delays[number] = hosts
	for _, touched := range []map[int]relay.Latency{before, hosts} {
		for host := range touched {
			var sum relay.Latency
			for _, one := range w.delays {
				sum.Base += one[host].Base
				sum.Jitter += one[host].Jitter
			}
			w.network.Hold(host, sum)
		}
	}
}

// disturb partitions the network, or drops or delays packets, for a while.
func (d *Doer) disturb(ctx context.Context, a *history.Applied) error {
	target := a.Node
	if a.Leader {
		if leader, _ := d.Leader(); leader >= 0 {
			target = leader
		}
	}
	a.Hit = []string{d.Cluster.Nodes[target].ID}
	a.Done = true
	if a.Kind == schedule.Delay {
		delay := latency(a.Variant)
		d.wires.hold(a.Number, map[int]relay.Latency{target: delay})
		lasting(ctx, a)
		d.wires.hold(a.Number, nil)
		harness.Pause(ctx, delay.Base) // later packets queue up behind the delayed ones
		return nil
	}
	if err := d.wires.lose(ctx, a.Number, d.lost(a, target)); err != nil {
		return err
	}
	lasting(ctx, a)
	return d.wires.lose(ctx, a.Number, nil)
}

func latency(variant string) relay.Latency {
	if base, err := time.ParseDuration(variant); err == nil {
		return relay.Latency{Base: base}
	}
	return relay.Latency{Base: 5 * time.Millisecond, Jitter: 300 * time.Millisecond}
}

// lost returns which packets a fault drops.
func (d *Doer) lost(a *history.Applied, target int) []cell.Rule {
	others := rand.New(rand.NewPCG(a.Seed, 0)).Perm(len(d.Cluster.Nodes))
	others = slices.DeleteFunc(others, func(i int) bool { return i == target })
	var all cell.Packets
	if percent, err := strconv.Atoi(a.Variant); err == nil {
		return cell.Packets{Percent: percent}.Between(target, others...)
	}
	if name, ok := strings.CutSuffix(a.Variant, " in"); ok {
		return toPort[name].Into(target, others...)
	}
	if name, ok := strings.CutSuffix(a.Variant, " out"); ok {
		return toPort[name].OutOf(target, others...)
	}
	switch a.Variant {
	case "halves": // the target with as many others as leave a majority on the other side
		majority := others[:min(len(d.Cluster.Nodes)/2+1, len(others))]
		minority := append([]int{target}, others[len(majority):]...)
		a.Hit = ids(d.Cluster, minority)
		var rules []cell.Rule
		for _, i := range minority {
			rules = append(rules, all.Between(i, majority...)...)
		}
		return rules
	case "from git": // and from the clients
		return all.Between(target, cell.Hub)
	case "deaf":
		return all.Into(target, others...)
	case "mute":
		return all.OutOf(target, others...)
	case "one link":
		return all.Between(target, others[:min(1, len(others))]...)
	case "large packets":
		return cell.Packets{LargerThan: 1400}.Between(target, others...)
	default:
		return all.Between(target, others...)
	}
}

var toPort = map[string]cell.Packets{
	"raft":   {Port: harness.RaftPort},
	"grpc":   {Port: harness.GRPCPort},
	"gossip": {Port: harness.GossipPort},
}
