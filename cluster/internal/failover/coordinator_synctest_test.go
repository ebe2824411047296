package failover

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const (
	testTimeout = 300 * time.Millisecond
	testSilence = time.Second
)

func testLeader() Leader { return Leader{Term: 4, ID: "leader", Process: "leader/1/x"} }

// fakeGroup connects the coordinators of the followers of one leader.
type fakeGroup struct {
	voters []string
	nodes  map[string]*fakeNode

	// mu also guards the leader of each node.
	mu        sync.Mutex
	campaigns []string
}

type fakeNode struct {
	*Coordinator
	group *fakeGroup
	id    string
	// disconnect closes the leader's connection to this node.
	disconnect func()

	leader Leader
	log    Position
	// probes are the results of the next probes. The last one repeats.
	probes []Liveness
	// frozen nodes do not respond.
	frozen bool
	// paused is for how many nanoseconds the node has not run.
	paused atomic.Int64
	// unreachable means that calls between this node and the leader fail.
	unreachable atomic.Bool
	holdDown    endlessHoldDown
	// beforeCampaign runs just before the election would start.
	beforeCampaign func()
}

func inGroup(t *testing.T, followers []string, test func(t *testing.T, g *fakeGroup)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGroup{voters: append([]string{"leader"}, followers...), nodes: map[string]*fakeNode{}}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer wait.Done(t, running.Wait)
		defer cancel()
		for _, id := range followers {
			n := &fakeNode{group: g, id: id, leader: testLeader(), log: Position{Term: 4, Index: 10}, probes: []Liveness{Exited}}
			n.Coordinator = New(Config{
				Self: id, Group: fakePort{n}, Timeout: testTimeout, Silence: testSilence, Logger: slog.New(slog.DiscardHandler),
				Paused:      func(time.Time) time.Duration { return time.Duration(n.paused.Load()) },
				Unreachable: func(uint64) bool { return n.unreachable.Load() }, HoldDown: &n.holdDown,
			})
			n.disconnect = n.Connected(n.leader.Process)
			g.nodes[id] = n
			running.Go(func() { _ = n.Run(ctx) })
		}
		synctest.Wait()
		test(t, g)
	})
}

// disconnect closes the leader's connections to some followers, and returns who campaigned in the end.
func (g *fakeGroup) disconnect(ids ...string) []string {
	for _, id := range ids {
		g.nodes[id].disconnect()
	}
	return g.campaignsAfter(2 * testTimeout)
}

// campaignsAfter waits, and returns who has campaigned.
func (g *fakeGroup) campaignsAfter(d time.Duration) []string {
	time.Sleep(d)
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.campaigns
}

// fakePort is the Group of one node.
type fakePort struct{ n *fakeNode }

func (p fakePort) View() (View, bool) {
	p.n.group.mu.Lock()
	defer p.n.group.mu.Unlock()
	return View{Leader: p.n.leader, Voters: p.n.group.voters, Log: p.n.log}, true
}

func (p fakePort) Probe(context.Context, Leader) Liveness {
	result := p.n.probes[0]
	if len(p.n.probes) > 1 {
		p.n.probes = p.n.probes[1:]
	}
	return result
}

func (p fakePort) Confirm(ctx context.Context, voter string, loss Loss) (Position, bool) {
	peer := p.n.group.nodes[voter]
	if peer.frozen {
		<-ctx.Done()
		return Position{}, false
	}
	return peer.Confirm(ctx, loss)
}

func (p fakePort) Endorse(_ context.Context, voter string, loss Loss, candidate Candidate) bool {
	return p.n.group.nodes[voter].Endorse(loss, candidate)
}

func (p fakePort) Campaign(_ context.Context, unchanged func() bool) bool {
	if p.n.beforeCampaign != nil {
		p.n.beforeCampaign()
	}
	if !unchanged() {
		return false
	}
	g := p.n.group
	g.mu.Lock()
	defer g.mu.Unlock()
	g.campaigns = append(g.campaigns, p.n.id)
	for _, n := range g.nodes {
		n.leader.Term++
	}
	return true
}

func TestBestConfirmedCandidateCampaigns(t *testing.T) {
	two := []string{"a", "b"}
	four := []string{"a", "b", "c", "d"}
	for name, test := range map[string]struct {
		followers, disconnected []string
		prepare                 func(nodes map[string]*fakeNode)
		want                    []string
	}{
		"three voters": {followers: two, disconnected: two, want: []string{"a"}},
		"five voters":  {followers: four, disconnected: four, want: []string{"a"}},
		"the longest log": {followers: four, disconnected: four, want: []string{"c"}, prepare: func(nodes map[string]*fakeNode) {
			nodes["c"].log.Index++
		}},
		"the latest term before the longest log": {followers: two, disconnected: two, want: []string{"b"}, prepare: func(nodes map[string]*fakeNode) {
			nodes["a"].log = Position{Term: 3, Index: 99}
		}},
		"one of five is frozen": {followers: four, disconnected: four[1:], want: []string{"b"}, prepare: func(nodes map[string]*fakeNode) {
			nodes["a"].frozen = true
		}},
		"the first probes are reset": {followers: two, disconnected: two, want: []string{"a"}, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].probes = []Liveness{Unknown, Unknown, Exited}
		}},
		"one link is rejected":           {followers: two, disconnected: two[:1]},
		"two links of five are rejected": {followers: four, disconnected: four[:2]},
		"the leader answers one probe": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].probes = []Liveness{Alive}
		}},
		"one probe stays inconclusive": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].probes = []Liveness{Unknown}
		}},
		"another connection is open": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].Connected(testLeader().Process)
		}},
		"a voter is in another term": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].leader.Term++
		}},
		"a voter has endorsed another candidate": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["b"].endorsed = "b"
			nodes["b"].endorsedTerm = testLeader().Term
		}},
		"the candidate has endorsed another one": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["a"].endorsed = "b"
			nodes["a"].endorsedTerm = testLeader().Term
		}},
		"the term changes before delivery": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["a"].beforeCampaign = func() {
				a := nodes["a"]
				a.group.mu.Lock()
				defer a.group.mu.Unlock()
				a.leader.Term++
			}
		}},
		"the leader reconnects before delivery": {followers: two, disconnected: two, prepare: func(nodes map[string]*fakeNode) {
			nodes["a"].beforeCampaign = func() { nodes["a"].Connected(testLeader().Process) }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inGroup(t, test.followers, func(t *testing.T, g *fakeGroup) {
				if test.prepare != nil {
					test.prepare(g.nodes)
				}
				if got := g.disconnect(test.disconnected...); !slices.Equal(got, test.want) {
					t.Errorf("campaigns of %v, want %v", got, test.want)
				}
			})
		})
	}
}

func TestVoterThatNoticesLaterStillCounts(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		g.nodes["a"].disconnect()
		time.Sleep(testTimeout / 3)
		if got := g.disconnect("b"); !slices.Equal(got, []string{"a"}) {
			t.Errorf("campaigns of %v", got)
		}
		if a := g.nodes["a"]; a.Elections() != 1 || a.Replaced() != testLeader() {
			t.Errorf("%d elections, against %v", a.Elections(), a.Replaced())
		}
	})
}

// A firewall rejects one link, and later another. The two observations do not add up to a majority.
func TestReconnectRevokesTheVerdict(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		g.disconnect("b")
		g.nodes["b"].Connected(testLeader().Process)
		if got := g.disconnect("a"); len(got) > 0 {
			t.Errorf("campaigns of %v", got)
		}
	})
}

func TestEndorse(t *testing.T) {
	inGroup(t, []string{"a", "b", "c", "d"}, func(t *testing.T, g *fakeGroup) {
		d := g.nodes["d"]
		leader := testLeader()
		own := d.log
		if d.Endorse(Loss{Leader: leader}, Candidate{ID: "a", Log: own}) {
			t.Error("endorsed while the leader is connected")
		}
		g.disconnect("d")
		for _, step := range []struct {
			name      string
			leader    Leader
			candidate Candidate
			want      bool
		}{
			{"a shorter log", leader, Candidate{"a", Position{own.Term, own.Index - 1}}, false},
			{"a log of an earlier term", leader, Candidate{"a", Position{own.Term - 1, own.Index + 1}}, false},
			{"a read replica", leader, Candidate{"replica", own}, false},
			{"another term", Leader{leader.Term + 1, leader.ID, leader.Process}, Candidate{"a", own}, false},
			{"an equal log", leader, Candidate{"b", own}, true},
			{"the same candidate again", leader, Candidate{"b", own}, true},
			{"a second candidate", leader, Candidate{"a", Position{own.Term, own.Index + 1}}, false},
		} {
			if got := d.Endorse(Loss{Leader: step.leader}, step.candidate); got != step.want {
				t.Errorf("%s: endorsed = %t", step.name, got)
			}
		}
	})
}

type endlessHoldDown struct{ atomic.Bool }

func (h *endlessHoldDown) Begin(time.Time)       { h.Store(true) }
func (h *endlessHoldDown) Active(time.Time) bool { return h.Load() }

func TestUnreachableLeaderIsReplacedByAVoterThatIsNotHeldDown(t *testing.T) {
	for name, test := range map[string]struct{ unreachable, heldDown, want string }{
		"one link fails":         {"a", "", ""},
		"both links fail":        {"a b", "", "a b"}, // the fake leader stays, so each tries once
		"the first is held down": {"a b", "a", "b"},
		"both are held down":     {"a b", "a b", ""},
	} {
		t.Run(name, func(t *testing.T) {
			inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
				for id, n := range g.nodes {
					n.unreachable.Store(strings.Contains(test.unreachable, id))
					n.holdDown.Store(strings.Contains(test.heldDown, id))
				}
				if got := strings.Join(g.campaignsAfter(time.Minute), " "); got != test.want {
					t.Errorf("%q campaigned, want %q", got, test.want)
				}
			})
		})
	}
}
