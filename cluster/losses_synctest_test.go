package cluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/memnet"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var (
	losses     = flag.Int("losses", 100, "how many leaders TestLeaderLosses loses")
	lossesFrom = flag.Uint64("losses-from", 1, "the first seed of TestLeaderLosses")
)

// lossesPerRun is the number of leaders that one cluster loses.
const lossesPerRun = 50

// firstRoundStream is the PCG stream number of the random generator for the first round of faults. Later rounds count
// up from it, and the simulated disks and clients use lower stream numbers.
const firstRoundStream = 1000

// Clusters of three and five nodes lose one leader after the other: by crashes, freezes, network cuts, power cuts, failing or slow
// disks and orderly stops, on good and bad networks, and with nodes that are mistaken for others. Every acknowledged command
// is there exactly once (I3), reads see it (I8) and never go back (I9), commands commit while there is a majority (I14), each
// term has one leader (I15), and equal indexes have equal hashes (I11). The seed decides on the faults, but not on the order
// in which goroutines run.
func TestLeaderLosses(t *testing.T) {
	var acknowledged, doubtful, lost, fast atomic.Int64
	t.Run("runs", func(t *testing.T) {
		for i := range uint64((*losses + lossesPerRun - 1) / lossesPerRun) {
			runSeed := *lossesFrom + i
			t.Run(fmt.Sprint("seed=", runSeed), func(t *testing.T) {
				t.Log("the seed fixes only the faults, not the goroutines' order or raft's timers, so a failure may not recur")
				seed.LogCommand(t, "-count=20", "-failfast")
				bubble(t, func(l *lab) {
					r := newLossRun(l, runSeed)
					r.play(min(lossesPerRun, *losses-int(i)*lossesPerRun))
					acknowledged.Add(int64(len(r.acknowledged)))
					doubtful.Add(int64(r.doubtful))
					lost.Add(int64(r.lost))
					fast.Add(int64(r.fast))
				})
			})
		}
	})
	t.Logf("leaders lost: %d, replaced by the fast path: %d, writes acknowledged: %d, with an attempt of unknown outcome: %d, none lost, none twice",
		lost.Load(), fast.Load(), acknowledged.Load(), doubtful.Load())
	if lost.Load() >= lossesPerRun && fast.Load() == 0 {
		t.Error("no failover took the fast path, so the checks do not cover it")
	}
}

// lossRun is one cluster that loses leaders, with its clients and their records.
type lossRun struct {
	*lab
	// random decides the faults of the current round.
	random   *rand.Rand
	machines []*machine
	clients
	lost int
	// fast counts the lost leaders whose successor took the fast path.
	fast    int
	planted bool
}

func newLossRun(l *lab, seed uint64) *lossRun {
	r := &lossRun{lab: l}
	count := 3
	if seed%4 == 0 {
		count = 5
	}
	r.clients.begin(l, seed)
	var join []string
	for i := range count {
		join = append(join, memnet.Addr(fmt.Sprintf("10.0.0.%d", len(l.all)+i+1), 7702))
	}
	for i := range count {
		m := l.machine(fmt.Sprintf("s%d-%d", seed, i), func(c *Config) {
			c.BootstrapExpect, c.Join, c.ClusterName = count, join, fmt.Sprint("seed-", seed)
			c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = 40, 10, 2*time.Second
			c.PromotionDelay = time.Second
		})
		m.disk = newFrailDisk(rand.New(rand.NewPCG(seed, uint64(i))))
		r.machines = append(r.machines, m)
	}
	return r
}

func (r *lossRun) play(count int) {
	for _, m := range r.machines {
		r.begin(m)
	}
	r.ready()
	r.work()
	for round := range uint64(count) {
		if r.failed() {
			break
		}
		// Each round gets its own generator. How many numbers a round draws depends on timing, so a shared generator would make
		// the faults of later rounds irreproducible.
		r.random = rand.New(rand.NewPCG(r.seed, firstRoundStream+round))
		r.changeWeather()
		time.Sleep(time.Duration(50+r.random.IntN(300)) * time.Millisecond)
		r.loseLeader()
	}
	r.net.SetWeather(memnet.Weather{})
	r.net.Heal()
	r.ready()
	r.rest()
	r.verify()
}

// await waits until a condition holds. If that takes too long, a promise is broken.
func (r *lossRun) await(limit time.Duration, what string, holds func() bool) {
	for start := time.Now(); !holds() && !r.failed(); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > limit {
			r.report("not within %s: %s", limit, what)
		}
	}
}

// ready waits until all nodes have caught up with a leader.
func (r *lossRun) ready() {
	r.await(30*time.Second, "I14: all are back", func() bool {
		for _, m := range r.machines {
			record := m.node.Store().State().Node(m.cfg.NodeID)
			if !m.node.Status().CaughtUp || record == nil || record.Incarnation != m.node.Incarnation() {
				return false
			}
		}
		return r.leader() != nil
	})
}

// begin starts a machine and lets the clients use it.
func (r *lossRun) begin(m *machine) {
	m.start()
	r.use(m.node)
}

// end stops a machine, with an orderly shutdown or a crash.
func (r *lossRun) end(m *machine, orderly bool) {
	if orderly {
		_ = m.stop()
		r.drop(m.node)
		return
	}
	r.silence(m)
	m.disk.crash()
	m.kill()
}

// silence cuts a machine off from the clients and the network.
func (r *lossRun) silence(m *machine) {
	r.drop(m.node)
	r.net.Down(m.ip)
}

func (r *lossRun) changeWeather() {
	if r.random.IntN(3) > 0 {
		r.net.SetWeather(memnet.Weather{})
		return
	}
	r.net.SetWeather(memnet.Weather{
		Random: rand.New(rand.NewPCG(r.random.Uint64(), 1)), Lag: time.Duration(1+r.random.IntN(8)) * time.Millisecond,
		Reset: 0.002, Loss: 0.05, Repeat: 0.05,
	})
}

// loseLeader removes the leader by one of the faults, and waits until another one commits commands.
func (r *lossRun) loseLeader() {
	leader := r.leader()
	if leader == nil {
		return // bad weather on the network has ended its leadership already
	}
	r.lost++
	if r.lost%confusedEvery == 0 && !r.planted {
		r.confuse(leader)
		return
	}
	switch r.random.IntN(12) {
	case 0, 1, 2:
		r.end(leader, false)
		r.others(leader)
		r.begin(leader)
	case 3:
		r.end(leader, true)
		r.others(leader)
		r.begin(leader)
	case 4:
		leader.disk.fail()
		r.await(20*time.Second, "I14: the disk fails the leader", leader.disk.gaveUp.Load)
		r.end(leader, false)
		r.others(leader)
		r.begin(leader)
	case 5, 6:
		r.cutOff(leader)
		r.others(leader)
		r.net.Heal()
	case 7:
		leader.disk.delay(time.Duration(20+r.random.IntN(80)) * time.Millisecond)
		before := leader.node.leading.Load()
		if err := leader.node.Transfer(r.t.Context(), nil, ""); err == nil && before != nil {
			// The chosen successor may lose the election, and then the same node leads again.
			r.await(10*time.Second, "I14: somebody leads a later term", func() bool {
				return slices.ContainsFunc(r.machines, func(m *machine) bool {
					now := m.node.leading.Load()
					return now != nil && now.Number > before.Number
				})
			})
		}
		leader.disk.delay(0)
	case 8:
		r.powerOff(r.machines...)
		for _, m := range r.machines {
			r.begin(m)
		}
	case 9: // the old leader's messages arrive after the election
		resume := r.net.Stall(leader.ip)
		r.others(leader)
		resume()
	case 10: // they arrive during the election, or just before it
		resume := r.net.Stall(leader.ip)
		time.Sleep(time.Duration(900+r.random.IntN(150)) * time.Millisecond)
		resume()
		time.Sleep(100 * time.Millisecond)
	case 11:
		for _, m := range r.apart(leader) {
			r.net.CutOneWay(m.ip, leader.ip)
		}
		r.others(leader)
		r.net.Heal()
	}
	r.ready()
}

// cutOff separates the leader from the others. In a cluster of five, one other node may stay with it.
func (r *lossRun) cutOff(leader *machine) {
	company := leader
	if len(r.machines) == 5 && r.random.IntN(2) == 0 {
		company = r.machines[r.random.IntN(len(r.machines))]
	}
	for _, m := range r.machines {
		if m != leader && m != company {
			r.net.Cut(leader.ip, m.ip)
			r.net.Cut(company.ip, m.ip)
		}
	}
}

// others waits until the rest of the cluster commits without the lost leader (I14).
func (r *lossRun) others(lost *machine) {
	r.await(10*time.Second, "I14: the others have a leader of their own", func() bool {
		return slices.ContainsFunc(r.apart(lost), func(m *machine) bool { return m.node.leading.Load() != nil })
	})
	if slices.ContainsFunc(r.apart(lost), func(m *machine) bool { return m.node.Exited(lost.cfg.NodeID) }) {
		r.fast++
	}
}
