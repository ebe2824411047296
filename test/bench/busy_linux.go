package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// busyRound is the length of one round of read load.
	busyRound = 2 * time.Second
)

// withLiveTable runs a measurement with the connection string of a table of points. Its clusters are stopped when it returns.
//
// The database gets a cgroup of its own, with the default weight and no limit, as a service or a container does. With
// -ungrouped-database, the kernel gives each of its processes as much CPU time as a thread of a node or of the CLI.
func (b *bench) withLiveTable(ctx context.Context, measure func(t testing.TB, database string)) error {
	if err := harness.SetBinary(b.program); err != nil {
		return err
	}
	return harness.Outside(ctx, b.t.TempDir(), func(t testing.TB) {
		group := newCgroup(t, "database", "cpu", "cpu.idle", "cpu.idle", "0")
		server, end, err := pointServer(ctx)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := end(); err != nil {
				t.Error(err)
			}
		})
		const towns = `CREATE TABLE towns (LIKE cities INCLUDING ALL);
			INSERT INTO towns SELECT * FROM cities LIMIT 20000;
			GRANT SELECT ON towns TO ` + readerName
		if err := server.Run(ctx, "postgres", towns+";"+distantView); err != nil {
			t.Fatal(err)
		}
		if !b.ungroupedDatabase {
			if err := os.WriteFile(group, fmt.Append(nil, server.PID()), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if b.dedicatedDatabase {
			dedicateCPU(t, server.PID())
		}
		measure(t, server.Net(readerName, readerPassword, "postgres"))
	})
}

// eachLoad calls measure for the selected loads with each number of connections, after it has warmed the leaders' caches.
func (b *bench) eachLoad(sites []*busySite, loads []readLoad, measure func(name string, load readLoad, connections int)) {
	for _, load := range loads {
		if !b.loads.MatchString(load.name) {
			continue
		}
		for _, s := range sites {
			harness.Eventually(s.t, time.Minute, func() error {
				if got := s.read(s.Leader(), load, 4, time.Second)(); got.served == 0 || got.refused > 0 {
					return fmt.Errorf("%s: %+v", load.name, got)
				}
				return nil
			})
		}
		for _, connections := range b.connections {
			measure(fmt.Sprintf("%s/%d", load.name, connections), load, connections)
		}
	}
}

// busyRates compares what readers alone get from this build and from the last release.
func busyRates(ctx context.Context, b *bench) error { return b.compareRates(ctx, readLoads()) }

// busyLists is busyRates for the cheapest request.
func busyLists(ctx context.Context, b *bench) error {
	return b.compareRates(ctx, []readLoad{{name: "collections"}})
}

func (b *bench) compareRates(ctx context.Context, loads []readLoad) error {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		sites := []*busySite{
			startBusySite(t, database, harness.Options{Nodes: 1}),
			startBusySite(t, database, harness.Options{Nodes: 1, Program: earlier.program}),
		}
		b.eachLoad(sites, loads, func(name string, load readLoad, connections int) {
			var rates [2][]float64
			unit := "per-s"
			for range b.rounds {
				for side, s := range sites {
					got := s.read(s.Nodes[0], load, connections, busyRound)()
					if load.name == "file" { // few of the files are complete when a round ends
						unit = "MB-per-s"
						got.served = got.megabytes
					}
					rates[side] = append(rates[side], got.served)
					clock.Sleep(ctx, busyRound/8) // the node drops the abandoned requests
				}
			}
			b.addRatio("busy-rates/"+name, unit, [2]string{thisBuild, lastRelease}, rates, atLeast(0.9))
		})
	})
}

// busyLeader measures what readers of the leader cost the cluster's own work.
//
// Filtered live tiles keep the database busy, and no node can limit the CPU time that it takes. The manual therefore
// advises moving the database, and that load has to meet its goal with the database on its own core.
func busyLeader(ctx context.Context, b *bench) error {
	if err := b.loadLeader(ctx, "busy-leader"); err != nil {
		return err
	}
	if !b.loads.MatchString(liveFilteredTiles) {
		return nil
	}
	dedicated := *b
	dedicated.dedicatedDatabase = true
	dedicated.loads = regexp.MustCompile(liveFilteredTiles)
	return dedicated.loadLeader(ctx, "busy-leader/own-core")
}

// loadLeader starts a site, and compares its rollbacks under each load with those of the same site when it is idle.
func (b *bench) loadLeader(ctx context.Context, prefix string) error {
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		s := startBusySite(t, database, harness.Options{})
		length := time.Duration(b.rounds) * busyRound
		idle := s.operate(ctx, length, s.Leader())
		b.add(prefix+"/idle/rollback", "ms", goal{}, idle.rollbacks...)
		b.add(prefix+"/idle/cli-start", "ms", goal{}, idle.cliStarts...)
		b.eachLoad([]*busySite{s}, readLoads(), func(name string, load readLoad, connections int) {
			b.operateUnderLoad(ctx, s, prefix+"/"+name, load, connections, idle)
		})
	})
}

// operateUnderLoad records what one load on the leader costs. idle is the result without it.
func (b *bench) operateUnderLoad(ctx context.Context, s *busySite, name string, load readLoad, connections int, idle controlResult) {
	length := time.Duration(b.rounds) * busyRound
	leader := s.Leader()
	wait := s.read(leader, load, connections, length+busyRound)
	clock.Sleep(ctx, busyRound/2)
	got := s.operate(ctx, length, leader)
	b.add(name+"/served", "per-s", goal{}, wait().served)
	slowdown := atMost(3)
	switch {
	case load.name == liveFilteredTiles && !b.dedicatedDatabase:
		slowdown = slowdown.missedBecause("the database takes CPU time from the nodes, whose cores it shares")
	case load.name == smallPages:
		slowdown = slowdown.missedBecause("the CLI and the followers share the cores of the leader and of wrk, as cli-start shows")
	}
	b.add(name+"/rollback", "times", slowdown, median(got.rollbacks)/median(idle.rollbacks))
	b.add(name+"/cli-start", "times", goal{}, median(got.cliStarts)/median(idle.cliStarts))
	b.add(name+"/small-layer", "ms", atMost(30).asPromised(), got.reads...)
	b.add(name+"/elections", "elections", never(), got.elections)
	b.addFalseAlarms(name, got.falseAlarms)
}

// controlResult is what an operator and a load balancer saw. Times are in milliseconds.
type controlResult struct {
	falseAlarms
	rollbacks, reads []float64
	// cliStarts are the times of a command that calls no node. They show how much the load slows any process on the machine.
	cliStarts []float64
	elections float64
}

// operate deploys and rolls back for a time. Meanwhile it probes the readiness and the small layer of some nodes.
func (s *busySite) operate(ctx context.Context, length time.Duration, nodes ...*harness.Node) (got controlResult) {
	term := s.Term()
	skipped := skippedVoters(s.Nodes)
	probing, cancel := context.WithTimeout(ctx, length)
	var probes sync.WaitGroup
	defer probes.Wait()
	defer cancel()
	probes.Go(func() {
		for clock.Sleep(probing, probeInterval) {
			for _, n := range nodes {
				took, served := timeGet(ctx, n, "/ogc/collections/shelters/items")
				got.reads = append(got.reads, took)
				took, ready := timeGet(ctx, n, "/health/ready")
				if !served || !ready || took > milliseconds(probeTimeout) {
					got.failedProbes++
				}
			}
		}
	})
	for clock.Sleep(probing, probeInterval) {
		got.rollbacks = append(got.rollbacks, s.deployAndRollBack())
		got.cliStarts = append(got.cliStarts, milliseconds(harness.CLI(s.t, nil, "version").Expect(s.t, 0).Took))
	}
	probes.Wait()
	got.elections = float64(s.Term() - term)
	got.skippedVoters = float64(skippedVoters(s.Nodes) - skipped)
	return got
}
