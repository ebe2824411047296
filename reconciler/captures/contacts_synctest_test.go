package captures_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withPhones returns a hundred table rows. The rows with the given ids have a phone number in their name.
func withPhones(ids ...int) []row {
	rows := places(100)
	for _, id := range ids {
		rows[id-1].phone = true
	}
	return rows
}

func TestOnlyTheFirstContactDetailsOfAColumnAwaitApproval(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, filtered: true})
		c.loadAndTake("a", withPhones(10)) // a hidden row
		c.want("a", 100, -1)
		c.loadAndTake("a", withPhones(10, 11))
		c.want("a", 100, 100)
		if reasons := c.waiting("a").Comparison.Risks; len(reasons) != 1 || !strings.HasSuffix(reasons[0], "in the column name") {
			t.Errorf("the reasons are %q", reasons)
		}
		if bytes.Contains(c.backup(), []byte("617-555")) {
			t.Error("the replicated state has a phone number")
		}
		c.approve("a", "ann", "bob")
		c.loadAndTake("a", withPhones(10, 11, 12))
		c.want("a", 100, -1)
	})
}

func TestCaptureOfADeploymentAwaitsItsOwnApprovalForContactDetails(t *testing.T) {
	const accepted = "contact-details:name"
	for name, test := range map[string]struct {
		before *version
		after  version
		phone  int
		waits  bool
	}{
		"a new layer":                 {nil, version{}, 1, true},
		"one that expects them":       {nil, version{expected: accepted}, 1, false},
		"and approves every change":   {nil, version{expected: accepted, capture: alwaysApproved}, 1, false},
		"a filter is removed":         {&version{filtered: true}, version{}, 10, true},
		"and the commit expects them": {&version{filtered: true}, version{expected: accepted}, 10, true},
		"the column had some before":  {&version{filtered: true, expected: accepted}, version{}, 1, false},
		"the layer becomes public":    {&version{private: true, expected: accepted}, version{}, 1, true},
		"under another name":          {&version{private: true, expected: accepted}, version{aliased: true}, 1, true},
		"a second layer of the table": {&version{expected: accepted}, version{shared: true, unlisted: true}, 1, false},
		"a live table is captured":    {&version{capture: notCaptured}, version{}, 1, false},
		"and becomes public":          {&version{capture: notCaptured, private: true}, version{}, 1, true},
		"and loses its filter":        {&version{capture: notCaptured, filtered: true}, version{}, 10, true},
	} {
		inCluster(t, func(c *cluster) {
			captured := func(v version, serial int) version {
				v.serial = serial
				if v.capture == "" {
					v.capture = `{}`
				}
				return v
			}
			c.db.load("a", withPhones(test.phone))
			if test.before != nil {
				c.deploy(captured(*test.before, 1))
			}
			id := c.commit(captured(test.after, 2), false)
			c.settle()
			if got := c.store.State().Deployment(id).State; (got == fsm.Pending) != test.waits {
				t.Errorf("%s: the deployment is %s", name, got)
			}
		})
	}
}

// I30: a rollback brings back an older capture, and the leader then captures the table again. The phone number in the new
// capture was approved before the rollback, so it needs no second approval.
func TestContactDetailsFromBeforeARollbackAreNoSign(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`})
		c.deploy(version{serial: 2, capture: `{}`, filtered: true})
		c.db.load("a", withPhones(1))
		c.take("a")
		c.settle()
		c.approve("a", "ann", "bob")
		c.must(c.ask("ann", &pb.RollbackCommand{Environment: production, Reason: "wrong"}).Err())
		c.settle()
		c.settle()
		if c.waiting("a") != nil || !c.served("a")[0].phone {
			t.Errorf("the table serves %+v first, and holds back %+v", c.served("a")[0], c.waiting("a"))
		}
	})
}
