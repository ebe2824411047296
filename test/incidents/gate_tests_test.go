package incidents

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

const (
	smoke = "smoke"
	// testTimeout is shorter than the timeout of approvals.
	testTimeout = 10 * time.Minute
)

// testRun is a job that has begun to test staging.
type testRun struct {
	deployment string
	activation uint64
	// began is the position in ci.served of what it began with.
	began int
}

// report is what a job has said of one layer, as staging served it from a position in ci.served on.
type report struct {
	layer        *layer
	since, began int
	passed       bool
}

// ci is the CI system, with a plain list of its reports. It knows nothing of how the product decides. A copy is independent.
type ci struct {
	// served is what staging has activated since the last restore, and running are the jobs that have not reported.
	served  []version
	running []testRun
	// last is the job that has reported last, which can run again.
	last    *testRun
	reports []report
}

// testSteps returns what CI can do. A job that never reports needs no step.
func testSteps() map[string]func(*incident) bool {
	return map[string]func(*incident) bool{
		"start": (*incident).startTest, "pass": reportsJob(-1, true), "fail": reportsJob(-1, false),
		"oldpass": reportsJob(0, true), "oldfail": reportsJob(0, false), "repass": repeatsJob(true), "refail": repeatsJob(false),
		"silence": func(i *incident) bool { return i.passes(testTimeout) },
		"minute":  func(i *incident) bool { return i.passes(time.Minute) },
	}
}

func (i *incident) passes(d time.Duration) bool {
	i.wait(d)
	return true
}

func (i *incident) startTest() bool {
	active := i.state.Environment(staging).Active
	i.ci.running = append(slices.Clip(i.ci.running), testRun{active.DeploymentID, active.Index, len(i.ci.served) - 1})
	return true
}

// reportsJob lets the oldest running job report if position is 0, and the newest if it is -1.
func reportsJob(position int, passed bool) func(*incident) bool {
	return func(i *incident) bool {
		if len(i.ci.running) == 0 {
			return false
		}
		at := (position + len(i.ci.running)) % len(i.ci.running)
		run := i.ci.running[at]
		i.ci.running = slices.Delete(slices.Clone(i.ci.running), at, at+1)
		i.reportTest(run, passed)
		return true
	}
}

func repeatsJob(passed bool) func(*incident) bool {
	return func(i *incident) bool {
		if i.ci.last != nil {
			i.reportTest(*i.ci.last, passed)
		}
		return i.ci.last != nil
	}
}

func (i *incident) reportTest(run testRun, passed bool) {
	i.ci.last = &run
	i.ci.note(run, passed)
	command := &pb.ReportTestCommand{DeploymentId: run.deployment, Activation: run.activation, Test: smoke, Passed: passed}
	i.decideAs(job, &pb.Payload{Command: &pb.Payload_ReportTest{ReportTest: command}})
}

// note lists a report for each layer that was unchanged during its job. A feed may have got new data.
func (c *ci) note(run testRun, passed bool) {
	ids := map[string]bool{}
	for _, v := range c.served {
		for id := range v.layers(staging) {
			ids[id] = true
		}
	}
	for id := range ids {
		tested := c.served[run.began].layers(staging)[id]
		differs := func(v version) bool { return !v.layers(staging)[id].equal(tested) }
		if id != layerOf[feed] && slices.ContainsFunc(c.served[run.began:], differs) {
			continue
		}
		since := run.began
		for since > 0 && !differs(c.served[since-1]) {
			since--
		}
		if tested.id == "" {
			tested = layer{source: id} // its removal
		}
		c.reports = append(slices.Clip(c.reports), report{layer: &tested, since: since, began: run.began, passed: passed})
	}
}

// hasPass reports whether a layer that matches has a pass which no rerun has withdrawn, and which did not come late.
func (c *ci) hasPass(matches func(layer) bool) bool {
	type service struct {
		layer string
		since int
	}
	newest := map[service]int{}
	results := map[service]map[int]bool{}
	for _, r := range c.reports {
		s := service{r.layer.id + " " + r.layer.source, r.since}
		if !matches(*r.layer) || r.began < newest[s] {
			continue
		}
		newest[s] = r.began
		if results[s] == nil {
			results[s] = map[int]bool{}
		}
		results[s][r.began] = r.passed
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(results)), func(byJob map[int]bool) bool {
		return slices.Contains(slices.Collect(maps.Values(byJob)), true)
	})
}

// judgeTests checks a deployment that has gone live in production: each changed layer has a pass, or a person accepted that.
func (i *incident) judgeTests(deployment string, served, deployed version) {
	p := placed{len(chain) - 1, deployed}
	accepted := func(a *acceptance) bool { return strings.Contains(a.sentences, "the test "+smoke) }
	if i.state.Deployment(deployment).Overridden || i.ledger.people(p, accepted) > 0 {
		return
	}
	for id, e := range editsOf(p.environment, served, deployed) {
		isTested := func(l layer) bool {
			has := edit{before: layer{id: l.source}, after: l}.brings()
			hasChange := !slices.ContainsFunc(e.brings(), func(content string) bool { return !slices.Contains(has, content) })
			return hasChange || (l.id == id && l.equal(deployed.layers(staging)[id]))
		}
		if !i.ci.hasPass(isTested) {
			i.ledger.faults = append(slices.Clip(i.ledger.faults), fmt.Sprintf("%s goes live in production, and %s has no pass", deployed, id))
		}
	}
}

// newestReasons lists the reasons of production's newest waiting deployment.
func (i *incident) newestReasons() string {
	waiting := i.waitingIn(len(chain) - 1)
	if len(waiting) == 0 {
		return ""
	}
	var keys []string
	for _, reason := range waiting[0].Review.Reasons {
		if reason.Code == fsm.ReasonUntested {
			keys = append(keys, reason.Key)
		} else {
			keys = append(keys, reason.Code)
		}
	}
	return strings.TrimSpace("waits " + strings.Join(keys, " "))
}

// Each sequence says what production serves in the end, and why its newest deployment waits.
func TestGateWaitsForTests(t *testing.T) {
	t.Parallel()
	starts := map[string]*incident{
		"auto":     newAuditedIncident(t, setup{tested: true}),
		"approved": newAuditedIncident(t, setup{tested: true, approvals: true}),
		"timed":    newAuditedIncident(t, setup{tested: true, timed: true}),
	}
	for _, c := range []struct{ name, sequence, want string }{
		{"no report yet", "auto north", "v3 waits"},
		{"a pass", "auto north start pass", "v4"},
		{"a pass from before the change", "auto start north pass", "v3 waits"},
		{"a pass does not shorten the trial", "timed north start pass", "v3 waits"},
		{"the trial does not replace the pass", "timed north wait", "v3 waits"},
		{"both", "timed north start pass wait", "v4"},
		{"the job never reports", "auto north start silence", "v3 waits untested:smoke"},
		{"an approver passes it", "auto north silence ann-production", "v4"},
		{"a job does not", "auto north silence job-production", "v3 waits untested:smoke"},
		{"the job reports after all", "auto north start silence pass", "v4"},
		{"a hotfix while CI is down", "auto north silence title ann-production", "v4+title5"},
		{"a newer commit during the test", "auto north start title pass", "v4 waits"},
		{"and its own test", "auto north start title start oldpass pass", "v4+title5"},
		{"the same layer during the test", "auto north start north pass ann-production", "v4 waits"},
		{"a job is cancelled for a newer one", "auto north start title start pass", "v4+title5"},
		{"overlapping commits both fail", "auto north start title start oldfail fail", "v3 waits untested:smoke:failed"},
		{"a failure spares an earlier pass", "timed north start pass title start fail wait", "v4 waits untested:smoke:failed"},
		{"a flaky test", "auto north start fail repass", "v4"},
		{"a failure holds nothing", "auto north start fail north start pass", "v5"},
		{"a pass fails on a rerun", "timed north start pass refail wait", "v3 waits untested:smoke:failed"},
		{"an old job passes late", "auto north start title start fail oldpass", "v3 waits untested:smoke:failed"},
		{"an old job fails late", "timed north start title start pass oldfail wait", "v4+title5"},
		{"staging is rolled back", "timed north start pass north rollback-staging wait", "v3 waits held"},
		{"a pass ends no hold", "auto north rollback-development south start pass", "v3 waits held"},
		{"a restore drops the passes", "timed north start pass backup refail restore wait", "v3 waits"},
		{"a test after a restore", "timed north backup restore start pass wait wait", "v4"},
		{"a change that staging has in another form", "auto own start pass title", "v3 waits"},
		{"what stands in for it passes", "auto own title start pass", "v3+title5+own4"},
		{"an approval before the test", "approved north ann-production", "v3 waits requires_approval"},
		{"does not cover silence", "approved north ann-production silence", "v3 waits requires_approval untested:smoke"},
		{"but counts after a pass", "approved north ann-production silence start pass", "v4"},
		{"accepted silence does not cover a failure", "auto pause-production north start silence ann-production fail pause-production",
			"v3 waits untested:smoke:failed"},
		{"an override", "auto north override-production", "v4"},
		{"a removal", "auto extra start pass remove", "v3+extra4 waits"},
		{"a feed that changes during its test", "auto feed start feed feed pass", "v3+feed4 waits"},
		{"a feed's later data vouch for no earlier ones", "auto pause-production feed start feed start oldfail pass pause-production", "v3+feed5"},
		{"the same files again", "auto north north revert start pass", "v4"},
	} {
		words := strings.Fields(c.sequence)
		i, failure := playAudited(starts[words[0]], words[1:]...)
		if got := strings.TrimSpace(i.servedIn(production).String() + " " + i.newestReasons()); failure != "" || got != c.want {
			t.Errorf("%s (%s): got %q, want %q; %s", c.name, c.sequence, got, c.want, failure)
		}
	}
}

// A commit comes every minute, and its test takes five.
func TestProductionAdvancesOnABusyBranch(t *testing.T) {
	t.Parallel()
	for name, commits := range map[string][]string{
		"a feed":                  {"feed"},
		"a feed and other layers": {"north", "feed", "feed", "title", "feed", "feed", "extra", "feed", "feed", "feed", "feed", "feed"},
	} {
		i := newAuditedIncident(t, setup{tested: true})
		idle := 0
		for minute := range 40 {
			words := []string{commits[minute%len(commits)], "start", "minute"}
			if minute >= 4 {
				words = append(words, "oldpass")
			}
			before := i.servedIn(production)
			var failure string
			i, failure = playAudited(i, words...)
			idle++
			if i.servedIn(production) != before {
				idle = 0
			}
			if failure != "" || idle > 6 || i.servedIn(staging) != i.head.version {
				t.Fatalf("%s, minute %d: production has served %s for %d minutes; %s", name, minute, before, idle, failure)
			}
		}
	}
}

func TestRandomSequencesWithTests(t *testing.T) {
	t.Parallel()
	reports := append(slices.Sorted(maps.Keys(testSteps())), "start", "start", "start", "pass", "pass")
	for _, s := range []setup{{tested: true}, {tested: true, timed: true}} {
		start := newAuditedIncident(t, s)
		for number := range uint64(seed.Count(*random)) {
			source := rand.New(rand.NewPCG(number, seed.Get(t)))
			var words []string
			for _, word := range randomLedgerWords(source, "wide") {
				words = append(words, word, reports[source.IntN(len(reports))])
			}
			if _, failure := playAudited(start, words...); failure != "" {
				t.Error(failure)
			}
		}
	}
}
