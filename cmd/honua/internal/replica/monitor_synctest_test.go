package replica

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type fakeNode struct {
	unserved bool
	broken   []string
	voters   []*pb.GetNodeStatusResponse
	asked    int
}

func (*fakeNode) DefaultEnvironment() string { return "production" }

func (n *fakeNode) BrokenLayers(context.Context, string) ([]string, bool) {
	return n.broken, !n.unserved
}

func (n *fakeNode) VoterStatuses(context.Context) []*pb.GetNodeStatusResponse {
	n.asked++
	return n.voters
}

// voter returns the status of a voter on which some layers of production are broken, and roads of staging.
func voter(broken ...string) *pb.GetNodeStatusResponse {
	return &pb.GetNodeStatusResponse{Format: fsm.FormatVersion, Serves: []*pb.ServedContent{
		{Environment: "staging", BrokenLayers: []string{"roads"}},
		{Environment: "production", Healthy: len(broken) == 0, BrokenLayers: broken},
	}}
}

func TestWhichLayersAreMissing(t *testing.T) {
	type voters = []*pb.GetNodeStatusResponse
	unhealthy := &pb.GetNodeStatusResponse{Format: fsm.FormatVersion, Serves: []*pb.ServedContent{{Environment: "production"}}}
	both := []string{"roads", "rivers"}
	for name, test := range map[string]struct {
		voters voters
		want   []string
	}{
		"the voters serve both":                  {voters{voter(), voter(), voter()}, both},
		"the voters serve neither":               {voters{voter(both...), voter(both...), voter(both...)}, nil},
		"the voters serve one":                   {voters{voter("roads"), voter("roads"), voter("roads")}, []string{"rivers"}},
		"one of three voters fails too":          {voters{voter(both...), voter(), voter()}, both},
		"one of two voters fails too":            {voters{voter(both...), voter()}, nil},
		"no voter responds":                      {nil, both},
		"a voter does not serve the environment": {voters{{Format: fsm.FormatVersion}}, nil},
		"a voter has another problem":            {voters{unhealthy}, both},
	} {
		m := NewMonitor(&fakeNode{broken: both, voters: test.voters})
		m.check(t.Context())
		if got, checked := m.MissingLayers(); !checked || !slices.Equal(got, test.want) {
			t.Errorf("I23, %s: missing %v, want %v", name, got, test.want)
		}
	}
}

func TestMonitorFollowsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &fakeNode{unserved: true, voters: []*pb.GetNodeStatusResponse{voter()}}
		m := NewMonitor(node)
		run := func() ([]string, bool) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			_ = m.Run(ctx)
			return m.MissingLayers()
		}
		if _, checked := run(); checked {
			t.Error("checked before anything is served")
		}
		node.unserved = false
		if missing, checked := run(); !checked || len(missing) > 0 || node.asked > 0 {
			t.Errorf("a healthy replica misses %v, and asked the voters %d times", missing, node.asked)
		}
		node.broken = []string{"roads"}
		if missing, _ := run(); len(missing) != 1 {
			t.Errorf("a broken replica misses %v", missing)
		}
		node.broken = nil
		if missing, _ := run(); len(missing) > 0 {
			t.Errorf("a repaired replica misses %v", missing)
		}
	})
}
