package linkmon

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// healthyPeers is a cluster of three voters and a read replica. It records which of them were probed.
type healthyPeers struct {
	mu     sync.Mutex
	probed map[string]bool
}

func (*healthyPeers) View() View {
	return View{Leader: "leader", Term: 1, Members: []Member{
		{ID: "leader", Voter: true, InContact: true},
		{ID: "follower", Voter: true, InContact: true},
		{ID: "other", Voter: true, InContact: true},
		{ID: "replica", InContact: true},
	}}
}

func (p *healthyPeers) Probe(_ context.Context, id string, _ *pb.ProbePayload) (*pb.ProbePayload, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probed[id] = true
	return &pb.ProbePayload{}, nil
}

func (*healthyPeers) LastResponse(string) (anySize, large time.Time) { return time.Time{}, time.Time{} }

func (*healthyPeers) Diagnose(context.Context, *pb.FailingLink) {}

func TestOnlyTheLeaderProbesReplicasAndNoNodeProbesItself(t *testing.T) {
	for self, want := range map[string][]string{
		"leader":   {"follower", "other", "replica"},
		"follower": {"leader", "other"},
		"replica":  {"follower", "leader", "other"},
	} {
		synctest.Test(t, func(t *testing.T) {
			peers := &healthyPeers{probed: map[string]bool{}}
			monitor := New(Config{
				Self: self, Peers: peers, Reports: &peerreport.Table{}, Timeout: time.Second,
				Timeline: func() string { return "" }, Logger: slog.New(slog.DiscardHandler),
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := monitor.Run(ctx); err != nil {
				t.Fatal(err)
			}
			if got := slices.Sorted(maps.Keys(peers.probed)); !slices.Equal(got, want) {
				t.Errorf("%s probed %q, want %q", self, got, want)
			}
		})
	}
}
