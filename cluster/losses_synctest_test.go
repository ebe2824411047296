package cluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

var (
	losses     = flag.Int("losses", 100, "how many leaders TestLeaderLosses loses")
	lossesFrom = flag.Uint64("losses-from", 1, "the first seed of TestLeaderLosses")
)

const (
	// lossesPerRun is the number of leaders that one cluster loses.
	lossesPerRun = 25
	// bulkLosses is the number of losses from which some run is all but certain to lose a decision.
	bulkLosses = 2000
	// roundHeading begins each round in the fault log.
	roundHeading = "--- round"
)

// The PCG stream numbers of a seed's random generators. Later rounds count up from firstRoundStream, and the simulated
// disks and clients use lower numbers.
const (
	deployerStream   = 998
	profileStream    = 999
	firstRoundStream = 1000
)

// Clusters lose one leader after the other, while their networks deliver late, their disks fail, and their members change.
// Each seed chooses which faults are on: see losses_profile_synctest_test.go. The judges of losses_judges_synctest_test.go
// check I3, I8, I9, I11, I14, I15 and I36, and two more have files of their own: for lost decisions and for ranks. The seed decides on the faults, but not on the order in which goroutines run.
func TestLeaderLosses(t *testing.T) {
	var acknowledged, doubtful, lost, fast, installed, lostDecisions atomic.Int64
	failFast := flag.Lookup("test.failfast").Value.String() == "true"
	t.Run("runs", func(runs *testing.T) {
		for i := range uint64((*losses + lossesPerRun - 1) / lossesPerRun) {
			runSeed := *lossesFrom + i
			runs.Run(fmt.Sprint("seed=", runSeed), func(t *testing.T) {
				t.Parallel()
				if failFast && runs.Failed() { // go test only starts no new tests, and all parallel ones have started
					return
				}
				logRepeatCommand(t)
				faults := newFaultLog(t)
				faults.watchForHang()
				runLab(t, func(l *lab) {
					r := newLossRun(l, newProfile(runSeed), faults)
					r.play(min(lossesPerRun, *losses-int(i)*lossesPerRun), r.playRound)
					acknowledged.Add(int64(len(r.acknowledged)))
					doubtful.Add(int64(r.doubtful))
					lost.Add(int64(r.lost))
					fast.Add(int64(r.fast))
					lostDecisions.Add(int64(r.lostDecisions))
					for _, m := range l.all {
						installed.Add(int64(m.snapshots.installed.Load()))
					}
				})
			})
		}
	})
	t.Logf("leaders lost: %d, replaced by the fast path: %d, snapshots installed: %d, writes acknowledged: %d, with an attempt of unknown outcome: %d",
		lost.Load(), fast.Load(), installed.Load(), acknowledged.Load(), doubtful.Load())
	t.Logf("reverts that lost a decision: %d", lostDecisions.Load())
	if lost.Load() >= bulkLosses && lostDecisions.Load() == 0 {
		t.Error("no decision was lost, so the checks do not cover that")
	}
	if lost.Load() >= 2*lossesPerRun && (fast.Load() == 0 || installed.Load() == 0) {
		t.Error("no failover took the fast path, or no snapshot was installed, so the checks do not cover that")
	}
}

// The few seeds of an ordinary run of TestLeaderLosses may never lose a decision, so this cluster is reverted until it has.
func TestLeaderLossesReportLostDecisions(t *testing.T) {
	runSeed := seed.Get(t)
	faults := newFaultLog(t)
	bubble(t, func(l *lab) {
		p := profile{seed: runSeed, voters: 3, deploys: true, snapshotThreshold: 40, trailingLogs: 10, snapshotInterval: time.Second}
		r := newLossRun(l, p, faults)
		r.play(20, func() {
			if r.lostDecisions < 2 {
				r.revertMajority(nil)
				r.ready()
			}
		})
		if r.lostDecisions == 0 {
			t.Error("no decision was lost")
		}
	})
}

// The few seeds of an ordinary run may never abandon a recovery either.
func TestLeaderLossesSurviveAbandonedRecoveries(t *testing.T) {
	runSeed := seed.Get(t)
	faults := newFaultLog(t)
	bubble(t, func(l *lab) {
		p := profile{seed: runSeed, voters: 3, deploys: true, snapshotThreshold: 40, trailingLogs: 10, snapshotInterval: time.Second}
		r := newLossRun(l, p, faults)
		r.play(2, func() {
			r.abandonRecovery(nil)
			r.ready()
		})
	})
}

// logRepeatCommand logs the command that repeats a run. With -v, which shows the log of every run, it does so only after a
// failure.
func logRepeatCommand(t *testing.T) {
	log := func() { seed.LogCommand(t, "-count=20", "-failfast") }
	if !testing.Verbose() {
		log()
		return
	}
	t.Cleanup(func() {
		if t.Failed() {
			log()
		}
	})
}

// faultLog lists the faults of a run, and prints them if the run fails. It is a file, so that it also outlives a panic.
type faultLog struct {
	t    *testing.T
	path string
}

func newFaultLog(t *testing.T) faultLog {
	f := faultLog{t, filepath.Join(t.TempDir(), "faults.log")}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the seed fixes the faults, but not the timing, so a failure may not recur. The faults were:\n%s", f.read())
		}
	})
	return f
}

func (f faultLog) add(line string) {
	file, err := os.OpenFile(f.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		f.t.Error(err)
		return
	}
	defer file.Close()
	fmt.Fprintln(file, line)
}

func (f faultLog) read() []byte {
	content, _ := os.ReadFile(f.path) // it is missing before the first fault
	return content
}

// watchForHang ends the process if a round does not finish. A busy loop stops the clock of a bubble, so no deadline inside
// it would notice one. Call it outside the bubble.
func (f faultLog) watchForHang() {
	var watcher sync.WaitGroup
	f.t.Cleanup(watcher.Wait)
	watcher.Go(func() {
		before := 0
		for clock.Sleep(f.t.Context(), 2*wait.Limit) {
			faults := string(f.read())
			rounds := strings.Count(faults, roundHeading)
			if rounds == before {
				debug.SetTraceback("all")
				panic(fmt.Sprintf("I14: %s hangs after these faults:\n%s", f.t.Name(), faults))
			}
			before = rounds
		}
	})
}

// lossRun is one cluster that loses leaders, with its clients and their records.
type lossRun struct {
	*lab
	clients
	profile profile
	faults  faultLog
	began   time.Time
	// random decides the faults of the current round.
	random *rand.Rand
	// machines are those that should be members.
	machines []*machine
	// processes are those that the judges watch. None of them may exit.
	processes map[*machine]*process
	// impaired are the machines that cannot help to elect a leader in this round.
	impaired map[*machine]bool
	members  memberHistory
	late     lateBytes
	// delaying means that further writes may become late.
	delaying bool
	// secret is a data file that the cluster has stored, and that a later round erases.
	secret []byte
	// background has the operators' calls and the judges' goroutines.
	background  sync.WaitGroup
	lossReports lossReports

	lost int
	// fast counts the lost leaders whose successor took the fast path.
	fast int
	// lostDecisions counts the reverts that lost an activation.
	lostDecisions int
	// planted means that the run is expected to break a promise.
	planted bool
}

func newLossRun(l *lab, p profile, faults faultLog) *lossRun {
	r := &lossRun{
		lab: l, profile: p, faults: faults, began: time.Now(), random: rand.New(rand.NewPCG(p.seed, profileStream)),
		processes: map[*machine]*process{}, impaired: map[*machine]bool{}, members: memberHistory{},
	}
	r.clients.begin(l, p.seed)
	r.profile.issueKeys(l.t)
	for range p.voters {
		m := r.newMachine("")
		m.cfg.BootstrapExpect = p.voters
		r.machines = append(r.machines, m)
	}
	return r
}

func (r *lossRun) play(count int, playRound func()) {
	r.note("%s", r.profile)
	for _, m := range r.machines {
		r.begin(m)
	}
	r.ready()
	for _, m := range r.machines {
		m.cfg.BootstrapExpect = 0 // as the installer does, so that emptied nodes create no second cluster
	}
	if r.profile.deploys {
		r.work(r.deploy)
	} else {
		r.work()
	}
	for round := range uint64(count) {
		if r.failed() {
			break
		}
		// Each round gets its own generator. How many numbers a round draws depends on timing, so a shared generator would make
		// the faults of later rounds irreproducible.
		r.random = rand.New(rand.NewPCG(r.seed, firstRoundStream+round))
		r.note("%s %d", roundHeading, round+1)
		playRound()
	}
	r.verify()
	r.powerOff(r.running()...)
	wait.Done(r.t, r.background.Wait)
}

// playRound loses one leader. Before that, it may begin an operator's change and a fault of one node, in either order, so
// that both are still in progress when the leader is lost.
func (r *lossRun) playRound() {
	r.lost++
	if scenario := pick(r, r.profile.scenarios, 1.0/6); scenario != nil {
		r.calm() // on a bad network, a running process may look as if it had exited
		r.awaitLateBytes()
		scenario(r, r.someLeader())
		r.paused.Store(false)
		r.ready()
		return
	}
	r.changeWeather()
	if r.profile.idles && r.chance(0.25) {
		r.note("the writers pause")
		r.paused.Store(true)
	}
	r.sleep(r.between(50*time.Millisecond, 350*time.Millisecond))

	changeFirst := r.chance(0.5)
	finish := func() {}
	if changeFirst {
		finish = r.beginChange()
	}
	if fault := pick(r, r.profile.nodeFaults, 0.6); fault != nil {
		fault(r, r.someFollower())
	}
	if !changeFirst {
		finish = r.beginChange()
	}
	r.loseLeader()

	r.endDelays()         // the bytes that are late already still arrive, in this round or a later one
	if !r.paused.Load() { // a node that takes seconds for a snapshot catches up only with an idle cluster
		r.healSnapshots()
	}
	finish()
	r.ready()
	r.healSnapshots()
	clear(r.impaired)
	r.paused.Store(false)
}

func (r *lossRun) healSnapshots() {
	for _, m := range r.machines {
		m.snapshots.heal()
	}
}

// beginChange may begin an operator's change, and returns the function that waits for its end.
func (r *lossRun) beginChange() (finish func()) {
	if change := pick(r, r.profile.changes, 0.35); change != nil {
		if finish := change(r); finish != nil {
			return finish
		}
	}
	return func() {}
}

// note adds a line to the list of faults.
func (r *lossRun) note(format string, args ...any) {
	if !r.failed() {
		r.faults.add(fmt.Sprintf("%8.3fs ", time.Since(r.began).Seconds()) + fmt.Sprintf(format, args...))
	}
}

func (r *lossRun) chance(probability float64) bool { return r.random.Float64() < probability }

func (r *lossRun) between(least, most time.Duration) time.Duration {
	return least + time.Duration(r.random.Int64N(int64(most-least)))
}

// stepTime is the simulated time between two runs of the judges.
const stepTime = 10 * time.Millisecond

// within runs the judges after every step, until a condition holds or the time is up. It reports whether it holds.
func (r *lossRun) within(limit time.Duration, holds func() bool) bool {
	for start := time.Now(); !r.failed(); time.Sleep(stepTime) {
		r.judge()
		if holds() {
			return true
		}
		if time.Since(start) >= limit {
			break
		}
	}
	return false
}

func (r *lossRun) sleep(d time.Duration) { r.within(d, func() bool { return false }) }

// await waits for progress. That is promised only on a network that delivers in time: random delays can defeat any number
// of attempts in a row. So if they are still on at the limit, they end, and the limit begins again.
func (r *lossRun) await(limit time.Duration, what string, holds func() bool) {
	if r.delaying {
		if r.within(limit, holds) {
			return
		}
		r.note("the delays end, after %v without: %s", limit, what)
		r.endDelays()
		limit += r.late.remaining()
	}
	r.require(limit, what, holds)
}

// require waits until a condition holds, on any network. If that takes too long, a promise is broken.
func (r *lossRun) require(limit time.Duration, what string, holds func() bool) {
	if !r.within(limit, holds) && !r.failed() {
		r.report("not within %s: %s\n%s", limit, what, r.describe())
	}
}

// calm ends the network's random faults.
func (r *lossRun) calm() {
	r.net.SetWeather(memnet.Weather{})
	r.endDelays()
}
