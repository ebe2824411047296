package captureloop_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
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
			if signs := c.waiting("a").Comparison.Signs; len(signs) != 1 || !strings.Contains(signs[0], catalog.SignHiddenRowsAppear) {
				t.Errorf("the capture waits with the signs %q", signs)
			}
		})
	}
}
