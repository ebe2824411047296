package captures_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

const (
	simulationRuns  = 10
	simulationSteps = 200
	initialRows     = 100
	// traceLines is the number of trace lines that a failed test prints without -v.
	traceLines = 80
)

func environments() []string   { return []string{production, staging} }
func layerIDs() []string       { return []string{"a", "b", "c", "v"} }
func databaseTables() []string { return []string{"a", "a2", "b"} }

// TestCapturesAgainstModel checks the invariants I27 to I30. Two environments capture the same tables, while random
// [actions] change rows and versions, approve or reject captures, and cause faults. An [oracle] tracks what clients get,
// and [checks] tests the invariants against the oracle. Half of the runs begin with the replicated state in the format of
// 0.8.0, and upgrade that format during the run.
func TestCapturesAgainstModel(t *testing.T) {
	seed.Run(t, simulationRuns, func(t *testing.T, random *rand.Rand) {
		first := setup{format: seed.Pick[uint32](random, format.Erasures, format.Newest)}
		upgradeAt := random.IntN(simulationSteps / 2)
		inClusterWith(t, first, func(c *cluster) {
			s := newSimulation(c, random)
			defer s.printTraceOfFailure()
			for _, env := range environments() {
				c.in(env).deploy(s.newVersion(env, version{
					capture: `{}`, area: "integer", filtered: random.IntN(2) == 0, role: seed.Pick(random, "", "web"),
				}))
			}
			if !s.upgraded() && random.IntN(2) == 0 { // create format 8 records that the upgrade must repair
				restoreAcrossRename(s, layerKey{env: production})
			}
			for step := 0; step < simulationSteps && !t.Failed(); step++ {
				if step == upgradeAt && !s.upgraded() {
					s.note("the upgrade is finished")
					s.finishUpgrade()
				}
				s.step()
			}
			for _, check := range s.checks {
				if check.atEnd != nil && !t.Failed() {
					s.note("the run ends: %s", check.rule)
					err := check.atEnd(s)
					s.locked(func() { s.report(check, err) })
				}
			}
		})
	})
}

// simulation holds the state of one run. The methods of the embedded cluster act on the production environment.
type simulation struct {
	*cluster

	random  *rand.Rand
	actions []action
	checks  []check
	// lastID is the highest id of any row so far.
	lastID int
	// minimum is the number of visible rows with which a table passes the checks of all commits so far.
	minimum int
	backups [][]byte

	// oracle and trace are guarded by cluster.mu, the mutex of the simulated Raft log; see simulation.locked.
	oracle *oracle
	trace  []string
}

func newSimulation(c *cluster, random *rand.Rand) *simulation {
	s := &simulation{cluster: c, random: random, actions: actions(), checks: checks(), lastID: initialRows, oracle: newOracle(c.db)}
	for _, table := range databaseTables() {
		c.db.load(table, places(initialRows))
	}
	s.locked(func() { c.observe = s.observeEntry })
	c.db.onRead = s.observeRead
	return s
}

func (s *simulation) upgraded() bool { return s.store.State().FormatEnabled(format.TableIdentities) }

func (s *simulation) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// step performs one action, and then lets the cluster work for a random time, so the next action can interrupt any operation.
func (s *simulation) step() {
	// Layer "a" gets most of the actions, so that they interact with each other.
	at := layerKey{env: seed.Pick(s.random, production, production, staging), id: seed.Pick(s.random, "a", "a", "a", "a", "a", "b", "v")}
	s.perform(pickAction(s.random, s.actions), at)
	for range s.random.IntN(4) {
		for _, env := range environments() {
			failsVerification := s.random.IntN(5) == 0
			s.in(env).advance(failsVerification)
		}
		time.Sleep(seed.Pick(s.random,
			0, 7*time.Millisecond, 15*time.Millisecond, 40*time.Millisecond, time.Second, 20*time.Minute))
	}
}

func (s *simulation) settleAll() {
	for _, env := range environments() {
		s.in(env).settle()
	}
}

// rest ends all database faults, resumes everything that is paused, and gives the cluster time to finish its outstanding
// work. It then runs the atRest function of each check.
func (s *simulation) rest() {
	s.db.fail(nil)
	s.ask("ann", &pb.ResumeCommand{All: true})
	for _, env := range environments() {
		s.ask("ann", &pb.ResumeCommand{Environment: env})
	}
	s.settleAll()
	time.Sleep(5 * time.Minute)
	s.settleAll()
	s.locked(func() {
		for _, check := range s.checks {
			if check.atRest != nil {
				s.report(check, check.atRest(s.oracle, s.store.State()))
			}
		}
	})
}

func (s *simulation) observeEntry(before, after *fsm.State, payload *pb.Payload, who string, result fsm.Result) {
	if result.Refusal != nil {
		return
	}
	e := &entry{before: before, after: after, payload: payload, who: who, result: result}
	s.oracle.noteDecision(e, s.byDigest)
	e.changes = s.oracle.changesBy(e, s.byDigest)
	s.traceEntry(e)
	for _, check := range s.checks {
		if check.atEntry != nil {
			s.report(check, check.atEntry(s.oracle, e))
		}
	}
	s.oracle.follow(e, s.byDigest)
}

func (s *simulation) observeRead(layer *model.Layer) {
	s.locked(func() {
		for _, check := range s.checks {
			if check.atRead != nil {
				s.report(check, check.atRead(s.oracle, layer))
			}
		}
		s.oracle.noteRead(layer)
	})
}

// report fails the test if err, the result of check c, is not nil. It reports only the first failure, because later ones are
// usually its consequences. The caller holds the lock.
func (s *simulation) report(c check, err error) {
	if err != nil && !s.t.Failed() && s.store.State().FormatEnabled(c.since) {
		s.t.Errorf("at entry %d, a rule is broken: %s: %v", s.store.State().Index(), c.rule, err)
	}
}

// note adds a line to the trace.
func (s *simulation) note(format string, args ...any) {
	s.locked(func() { s.addToTrace(fmt.Sprintf(format, args...)) })
}

func (s *simulation) addToTrace(line string) {
	if !s.t.Failed() {
		s.trace = append(s.trace, time.Now().UTC().Format("Jan 2 15:04:05.000 ")+line)
	}
}

// traceEntry adds the log entry e to the trace if it is a user's command, creates a capture, or changes what readers get.
func (s *simulation) traceEntry(e *entry) {
	add := func(format string, args ...any) {
		s.addToTrace(fmt.Sprintf("    entry %d: ", e.after.Index()) + fmt.Sprintf(format, args...))
	}
	switch {
	case e.payload.GetCreateCapture() != nil:
		c := e.after.Capture(e.result.CaptureID())
		add("capture %s of %s has %d rows, and is %s %q", c.ID, c.Table, c.Rows, c.State, c.ApprovalReasons)
	case e.who != "":
		message := e.payload.ProtoReflect()
		command := message.WhichOneof(message.Descriptor().Oneofs().ByName("command")).Name()
		add("%s by %s %s", command, e.who, strings.TrimSpace(e.result.DeploymentID+" "+e.result.CaptureID()))
	}
	for _, c := range e.changes {
		add("after %s, %v serves %v", c.cause, c.layer.layerKey, c.next)
	}
}

func (s *simulation) printTraceOfFailure() {
	if !s.t.Failed() {
		return
	}
	s.locked(func() {
		lines := s.trace
		if !testing.Verbose() {
			lines = lines[max(0, len(lines)-traceLines):]
		}
		s.t.Logf("the last %d of %d lines of the trace (-v prints all):\n%s", len(lines), len(s.trace), strings.Join(lines, "\n"))
	})
}
