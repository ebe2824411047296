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

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// fakePeers is a cluster of three voters and a read replica. It records which of them were probed.
type fakePeers struct {
	mu     sync.Mutex
	probed map[string]bool
	// code is the status of each response.
	code codes.Code
}

func (*fakePeers) View() View {
	return View{Leader: "leader", Term: 1, Members: []Member{
		{ID: "leader", Voter: true, InContact: true},
		{ID: "follower", Voter: true, InContact: true},
		{ID: "other", Voter: true, InContact: true},
		{ID: "replica", InContact: true},
	}}
}

func (p *fakePeers) Probe(_ context.Context, id string, _ *pb.ProbePayload) (*pb.ProbePayload, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probed[id] = true
	return &pb.ProbePayload{}, status.Error(p.code, "")
}

func (*fakePeers) LastResponse(string) (anySize, large time.Time) { return time.Time{}, time.Time{} }

func (*fakePeers) Diagnose(context.Context, *pb.FailingLink) {}

// runMonitor runs a node's monitor for a minute.
func runMonitor(t *testing.T, self string, peers Peers) *Monitor {
	t.Helper()
	monitor := New(Config{
		Self: self, Peers: peers, Reports: &peerreport.Table{}, Timeout: time.Second,
		Timeline: func() string { return "" }, Logger: slog.New(slog.DiscardHandler),
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := monitor.Run(ctx); err != nil {
		t.Fatal(err)
	}
	return monitor
}

func TestOnlyTheLeaderProbesReplicasAndNoNodeProbesItself(t *testing.T) {
	for self, want := range map[string][]string{
		"leader":   {"follower", "other", "replica"},
		"follower": {"leader", "other"},
		"replica":  {"follower", "leader", "other"},
	} {
		synctest.Test(t, func(t *testing.T) {
			peers := &fakePeers{probed: map[string]bool{}}
			runMonitor(t, self, peers)
			if got := slices.Sorted(maps.Keys(peers.probed)); !slices.Equal(got, want) {
				t.Errorf("%s probed %q, want %q", self, got, want)
			}
		})
	}
}

// NotFound means that another node has the peer's address.
func TestOnlyASuccessfulProbeReachesTheLeader(t *testing.T) {
	for code, want := range map[codes.Code]bool{codes.OK: false, codes.NotFound: true, codes.Unavailable: true} {
		synctest.Test(t, func(t *testing.T) {
			monitor := runMonitor(t, "follower", &fakePeers{probed: map[string]bool{}, code: code})
			if got := monitor.LeaderUnreachable(1); got != want {
				t.Errorf("the leader responds with %s: unreachable %t", code, got)
			}
		})
	}
}
