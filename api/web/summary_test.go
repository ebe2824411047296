package web

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

func TestSummary(t *testing.T) {
	node, _ := serving(t)
	health := NewHealth(node, after(time.Minute))
	if got := health.Summary(); got != "serving development (activation 1); leader n1" {
		t.Errorf("the summary is %q", got)
	}
	node.contact.LeaderID = ""
	node.contact.HasQuorum = false
	if got := health.Summary(); got != "serving development (activation 1); possibly out of date: no-leader" {
		t.Errorf("the summary is %q", got)
	}
	node.serving = nil
	want := "not ready: environment development: activation 1 is not served by this node yet; wait until the node has built it; its log messages say why"
	if got := health.Summary(); got != want {
		t.Errorf("%q, not %q", got, want)
	}
}

// The summary of a cluster that could never read its repository begins with that problem.
func TestSummaryOfAFirstPollThatFails(t *testing.T) {
	cluster := admintest.New(t)
	poll(cluster, "401 Unauthorized")
	health := NewHealth(&testNode{state: cluster.Store().State(), contact: leading()}, after(time.Minute))
	want := "not ready: environment development: the repository cannot be read: 401 Unauthorized"
	if got := health.Summary(); !strings.HasPrefix(got, want) {
		t.Errorf("%q", got)
	}
}
