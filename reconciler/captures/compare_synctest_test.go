package captures_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// I27: a load that recreates a table drops its policies, and the rows that they hid look like any other new rows.
func TestLostRowSecurityAwaitsApproval(t *testing.T) {
	for _, test := range []struct{ before, after, wantHeld bool }{
		{before: true, after: false, wantHeld: true},
		{before: true, after: true},
		{before: false, after: true},
	} {
		inCluster(t, func(c *cluster) {
			c.db.locked(func() { c.db.rowSecurity = test.before })
			c.deploy(hourly())
			c.db.locked(func() { c.db.rowSecurity = test.after })
			c.db.load("a", places(101))
			c.take("a")
			c.settle()
			if !test.wantHeld {
				c.want("a", 101, -1)
				return
			}
			c.want("a", 100, 101)
			if signs := c.waiting("a").Comparison.Signs; len(signs) != 1 || !strings.Contains(signs[0], model.SignHiddenRowsAppear) {
				t.Errorf("the capture waits with the signs %q", signs)
			}
		})
	}
}

// I27: approving a commit approves the columns that the commit publishes, but not a column that was added to the table meanwhile.
func TestCommitPublishesNoUnlistedColumnWithoutApproval(t *testing.T) {
	for name, test := range map[string]struct {
		wasUnlisted, isUnlisted, gainsColumn bool
		want                                 fsm.DeploymentState
	}{
		"the table gains a column":     {true, true, true, fsm.Pending},
		"the table keeps its columns":  {true, true, false, fsm.Completed},
		"the commit lists the columns": {true, false, true, fsm.Completed},
		"the commit asks for all":      {false, true, true, fsm.Completed},
	} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`, filtered: true, unlisted: test.wasUnlisted})
			c.db.locked(func() { c.db.hasOwner = test.gainsColumn })
			id := c.commit(version{serial: 2, capture: `{}`, unlisted: test.isUnlisted}, false)
			c.settle()
			if got := c.store.State().Deployment(id).State; got != test.want {
				t.Fatalf("%s: the deployment is %s, want %s", name, got, test.want)
			}
			if held := c.waiting("a"); held != nil && !strings.Contains(strings.Join(held.Comparison.Risks, "; "), "owner") {
				t.Errorf("%s: the capture waits because of %q", name, held.Comparison.Risks)
			}
		})
	}
}

// I30: a capture normally stores the id column twice: as the feature id, and as a property. Filters read properties, so a
// later commit can hide a feature by its id without a new capture. Captures for a version deployed by 0.7.0 must not have
// the extra column. It would change the file's hash, and the cluster would no longer recognise rejected rows.
func TestOnlyVersionsWithLimitsCaptureIDsAsProperties(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		inCluster(t, func(c *cluster) {
			c.deploy(version{serial: 1, capture: `{}`, legacy: legacy})
			c.db.locked(func() {
				if got := c.db.lastRequest.IDProperties; got == legacy {
					t.Errorf("with legacy = %t, IDProperties is %t", legacy, got)
				}
			})
		})
	}
}
