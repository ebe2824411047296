package captures_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestCaptureThatWasComparedWithOtherUnicodeTablesStaysCurrent(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deployAll(version{check: `{"every": "name <> '\u20c1'"}`})
		tables, err := capture.Active(nil, c.store.State(), c.environment())
		c.must(err)
		variants := capture.Named(tables, c.tableName("a")).Definition()
		earlier := variants[pinned.Unicode15]
		c.mu.Lock()
		c.rewrite = func(_ *fsm.State, payload *pb.Payload) {
			if comparison := payload.GetCreateCapture().GetComparison(); comparison != nil {
				comparison.Definition = earlier
			}
		}
		c.mu.Unlock()

		c.loadAndTake("a", places(40))
		if got := c.waiting("a").Comparison.Definition; got != earlier || earlier == variants[pinned.Current] {
			c.t.Errorf("the capture was compared as %s; the variants are %q", got, variants)
		}
		c.approve("a", "ann")
		c.approve("a", "bob")
		c.want("a", 40, -1)
	})
}
