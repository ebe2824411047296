package review

import (
	"cmp"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// Tests returns the status of each test that the gate of a waiting deployment expects, sorted by name.
func Tests(state *fsm.State, d *fsm.Deployment) (tests []Test) {
	gate := d.Gate()
	names, timeout := planning.ExpectedTests(d)
	if len(names) == 0 {
		return nil
	}
	changes, known := state.GateChanges(d)
	results := resultsFor(state, gate.Environment, changes)
	for _, name := range names {
		test := Test{Name: name, Environment: gate.Environment, State: TestWaiting}
		if known {
			judge := testJudge{results: results[name], gate: gate, timeout: timeout.Milliseconds(), now: state.Now()}
			test = judge.judge(test, changes)
		}
		tests = append(tests, test)
	}
	return tests
}

// resultsFor returns, by test, the reports that may count for some changes, the oldest first.
func resultsFor(state *fsm.State, environment string, changes []fsm.GateChange) map[string][]*fsm.TestResult {
	first := uint64(fsm.Lasting)
	for _, change := range changes {
		for _, span := range change.Spans {
			first = min(first, span.From)
		}
	}
	results := map[string][]*fsm.TestResult{}
	for r := range state.TestResults(environment) {
		if r.Through < first {
			break
		}
		// The trials lag while a manifest is missing. They do not show yet what has changed during the test.
		if r.Through <= state.Environment(environment).TrialIndex {
			results[r.Test] = append(results[r.Test], r)
		}
	}
	for _, list := range results {
		slices.Reverse(list)
	}
	return results
}

// testJudge draws the conclusions from the reports of one test.
type testJudge struct {
	// results are the oldest first.
	results      []*fsm.TestResult
	gate         *fsm.Gate
	timeout, now int64
}

// judge gives a test the state of the change that fares worst.
func (j testJudge) judge(test Test, changes []fsm.GateChange) Test {
	var failed, replaced, unreported []string
	counted := map[*fsm.TestResult]bool{}
	verdicts := map[window]TestState{} // the layers of one commit share a window
	for _, change := range changes {
		state := TestMissing
		for _, w := range j.windows(change) {
			if _, judged := verdicts[w]; !judged {
				verdicts[w] = j.verdict(w, counted)
			}
			state = better(state, verdicts[w])
		}
		switch state {
		case TestFailed:
			failed = append(failed, change.Name)
		case TestMissing:
			replaced = append(replaced, change.Name)
		case TestWaiting:
			unreported = append(unreported, change.Name)
			test.Since = min(cmp.Or(test.Since, change.Since), change.Since)
		case TestPassed:
		}
	}
	test.Results = slices.SortedFunc(maps.Keys(counted), func(a, b *fsm.TestResult) int { return cmp.Compare(b.Number, a.Number) })
	if len(unreported) > 0 {
		test.Timeout = test.Since + j.timeout
	}
	switch {
	case len(failed) > 0:
		test.State = TestFailed
		test.Layers = failed
	case len(replaced) > 0:
		test.State = TestMissing
		test.Layers = replaced
		test.Replaced = true
	case len(unreported) == 0:
		test.State = TestPassed
	case j.now >= test.Timeout:
		test.State = TestMissing
		test.Layers = unreported
	default:
		test.Layers = unreported
	}
	return test
}

// better returns the state that decides if the same content was served twice: a pass, else a failure, else a wait.
func better(a, b TestState) TestState {
	order := []TestState{TestMissing, TestWaiting, TestFailed, TestPassed}
	return order[max(slices.Index(order, a), slices.Index(order, b))]
}

// window selects reports: those of a test that began at an activation from `from` to before `to`, and that came before the
// activation `closes`.
type window struct{ from, to, closes uint64 }

// windows returns where reports count for a change. A layer has to stay unchanged until the report. A feed may get new data
// meanwhile, or one that changes faster than its test runs would never pass.
func (j testJudge) windows(change fsm.GateChange) (windows []window) {
	for _, span := range change.Spans {
		w := window{from: span.From, to: span.To, closes: span.To}
		if j.gate.HasFeed(change.Name) {
			w.closes = span.Redefined
		}
		windows = append(windows, w)
	}
	return windows
}

// verdict returns the state of a test in a window, and adds the reports that it rests on to counted. TestMissing means that no
// report can be expected any more.
func (j testJudge) verdict(w window, counted map[*fsm.TestResult]bool) TestState {
	passed := map[uint64]bool{} // by the tested activation; a rerun replaces its result
	newest := uint64(0)
	overtaken := false
	for _, r := range j.results {
		overtaken = overtaken || r.Activation >= w.to
		isLate := r.Activation < newest
		if r.Activation < w.from || r.Activation >= w.to || r.Through >= w.closes || isLate {
			continue
		}
		newest = r.Activation
		passed[r.Activation] = r.Passed
		counted[r] = true
	}
	switch {
	case slices.Contains(slices.Collect(maps.Values(passed)), true): // a later failure is due to another layer
		return TestPassed
	case len(passed) > 0:
		return TestFailed
	case w.closes != fsm.Lasting, overtaken: // CI has skipped these data of a feed, if it reports on later ones
		return TestMissing
	}
	return TestWaiting
}
