package fsm

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The state records each report of a test as it came. Which changes a report counts for, and whether a gate waits for one, is
// for the leader to conclude, in internal/change/review.

// maxTestResults is the number of reports that an environment retains.
const maxTestResults = 5000

// TestResults yields the reports of an environment's tests, the newest first.
func (s *State) TestResults(environment string) iter.Seq[*TestResult] {
	return tablesOf(s).newestTestResults(environment)
}

func (t *tables) newestTestResults(environment string) iter.Seq[*TestResult] {
	return t.testResults.back(environment+"\x00", join(environment, number(math.MaxUint64)))
}

// reportTest records the result of a test. Result.Value is its number.
func (c *change) reportTest(command *pb.ReportTestCommand) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	tested := c.activations.get(join(env.Name, number(cmp.Or(command.GetActivation(), d.Activation))))
	switch {
	case tested == nil || tested.DeploymentID != d.ID:
		return Result{}, refuse(ClassPrecondition, CodeNotServed, "environment %q has no record that it served deployment %s", env.Name, d.ID)
	case tested.Epoch != c.meta.Epoch:
		return Result{}, refuse(ClassPrecondition, CodeNotServed, "a backup was restored since %s was tested: run the test again", d.ID)
	}
	report := &TestResult{
		Environment: env.Name, Number: 1, Test: command.GetTest(), DeploymentID: d.ID, Activation: tested.Index, Through: env.LastActivation,
		Passed: command.GetPassed(), URL: command.GetUrl(), Actor: c.actor(), At: c.now(),
	}
	for newest := range c.newestTestResults(env.Name) {
		report.Number = newest.Number + 1
		break
	}
	c.testResults.put(report)
	if report.Number > maxTestResults {
		c.testResults.drop(join(env.Name, number(report.Number-maxTestResults)))
	}
	if report.Passed {
		c.audit("deployment.test_passed", env.Name, d.ID, report.Test, report.URL)
	} else {
		c.audit("deployment.test_failed", env.Name, d.ID, report.Test, report.URL)
		c.emitDeployment(d, Event{Kind: EventTestFailed, Reason: report.Test, URL: report.URL})
	}
	c.decide(env) // no deployment behind it begins with a review from before the report (I10)
	c.touchFollowers(env.Name)
	r := result(env, d.ID)
	r.Value = report.Number
	return r, nil
}

// touchFollowers tells the watchers of the environments whose gates name another one that their status has changed.
func (c *change) touchFollowers(environment string) {
	for follower, gate := range c.gates(c.meta.Settings) {
		if gate.Environment == environment {
			c.touch(new(*follower))
		}
	}
}

// dropTestResults drops the reports whose keys have a prefix.
func (c *change) dropTestResults(prefix string) {
	for _, r := range slices.Collect(c.testResults.all(prefix)) {
		c.testResults.drop(join(r.Environment, number(r.Number)))
	}
}

// restoreTests drops the reports of a backup, because a later report may have withdrawn a pass.
func (c *change) restoreTests(backupFormat uint32) {
	c.dropTestResults("")
	if backupFormat < format.GateTests && c.meta.Format >= format.GateTests {
		c.numberPeriods()
	}
}

// numberPeriods lets the lasting periods of an earlier format begin with the newest activation that they are known to include.
func (c *change) numberPeriods() {
	for _, known := range slices.Collect(c.trials.all("")) {
		if env := c.environments.get(known.Environment); env != nil && len(known.Periods) > 0 {
			t := c.editTrial(known.Environment, known.Name)
			t.Periods[len(t.Periods)-1].From = env.TrialIndex
			c.trials.put(t)
		}
	}
}
