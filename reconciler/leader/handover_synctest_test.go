package leader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// gitLab is a test fixture with three nodes. The nodes share one replicated state, but each has its own Leader value and
// its own access to Git, which a test can break. Node "a" is the leader.
type gitLab struct {
	*fakes
	halves map[string]*Leader
	ways   map[string]*gitWay

	// refusals is the number of handovers that fail before one succeeds. `yields` lists the successful handovers.
	refusals atomic.Int32
	yieldsMu sync.Mutex
	yields   []yielded
}

type yielded struct {
	at         time.Time
	candidates []string
}

// gitWay is the repository as one node sees it.
type gitWay struct {
	*fakes
	// onHead and onRead are optional hooks that run at the start of Head and ReadEach. If a hook returns an error, the
	// call fails.
	onHead, onRead atomic.Pointer[func(context.Context) error]
	attemptsMu     sync.Mutex
	attempts       []time.Time
}

func failing(err error) *func(context.Context) error {
	fail := func(context.Context) error { return err }
	return &fail
}

// taking returns a hook that blocks for d, and then returns err.
func taking(d time.Duration, err error) *func(context.Context) error {
	call := func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(d):
			return err
		}
	}
	return &call
}

func (w *gitWay) Resolve(ctx context.Context) (commit, tag string, err error) {
	if retryafter.FromContext(ctx).Current().Active() { // like a mirror
		return "", "", gitsync.ErrUnavailable
	}
	w.attemptsMu.Lock()
	w.attempts = append(w.attempts, time.Now())
	w.attemptsMu.Unlock()
	if hook := w.onHead.Load(); hook != nil {
		if err := (*hook)(ctx); err != nil {
			return "", "", err
		}
	}
	return w.fakes.Resolve(ctx)
}

func (w *gitWay) ReadEach(ctx context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	if hook := w.onRead.Load(); hook != nil {
		if err := (*hook)(ctx); err != nil {
			for i := range requests {
				each(i, nil, err)
			}
			return
		}
	}
	w.fakes.ReadEach(ctx, requests, each)
}

func (w *gitWay) tried() []time.Time {
	w.attemptsMu.Lock()
	defer w.attemptsMu.Unlock()
	return slices.Clone(w.attempts)
}

// gitNode is a fake client through which the leader calls another node.
type gitNode struct {
	node
	half *Leader
}

func (n gitNode) GetNodeStatus(ctx context.Context, r *pb.GetNodeStatusRequest, _ ...grpc.CallOption) (*pb.GetNodeStatusResponse, error) {
	status, err := n.node.GetNodeStatus(ctx, r)
	status.RepositoryError = n.half.RepositoryError()
	return status, err
}

func (n gitNode) CheckRepository(ctx context.Context, r *pb.CheckRepositoryRequest, _ ...grpc.CallOption) (*pb.CheckRepositoryResponse, error) {
	return n.half.CheckRepository(ctx, r)
}

func (g *gitLab) Node(id string) (pb.NodeServiceClient, error) {
	return gitNode{node{g.fakes, id}, g.halves[id]}, nil
}

func (g *gitLab) yield(_ context.Context, _ string, candidates []string) error {
	if g.refusals.Add(-1) >= 0 {
		return errors.New("each voter is held down")
	}
	g.yieldsMu.Lock()
	defer g.yieldsMu.Unlock()
	g.yields = append(g.yields, yielded{time.Now(), candidates})
	return nil
}

// firstYield returns the first handover, or the zero value if there was none.
func (g *gitLab) firstYield() yielded {
	g.yieldsMu.Lock()
	defer g.yieldsMu.Unlock()
	if len(g.yields) == 0 {
		return yielded{}
	}
	return g.yields[0]
}

func (g *gitLab) withoutGit() (nodes []string) {
	for _, id := range g.Voters() {
		if g.halves[id].RepositoryError() != "" {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// inGitLab sets up a gitLab, and runs `test` once the first commit is deployed, just before the leader polls Git for
// the second time.
func inGitLab(t *testing.T, adjust func(*Config), test func(*testing.T, *gitLab)) {
	synctest.Test(t, func(t *testing.T) {
		g := &gitLab{fakes: &fakes{rig: newRigInBubble(t), head: "c1", text: emptyCatalog}, halves: map[string]*Leader{}, ways: map[string]*gitWay{}}
		for _, id := range g.Voters() {
			way := &gitWay{fakes: g.fakes}
			config := Config{
				NodeID: id, Store: g.rig.store, Proposer: g.fakes, Group: g.fakes, Nodes: g, Yield: g.yield, Data: localData{newBlobs(t)},
				Open: func(*fsm.Settings, string) (Repository, error) { return way, nil },
				Now:  time.Now, Random: func() float64 { return 0.5 }, Logger: slog.New(slog.DiscardHandler),
				Repositories: func(id string) (pb.RepositoryServiceClient, error) { return gitNode{half: g.halves[id]}, nil },
			}
			if adjust != nil {
				adjust(&config)
			}
			half, err := New(config)
			if err != nil {
				t.Fatal(err)
			}
			g.halves[id] = half
			g.ways[id] = way
		}
		ctx, cancel := context.WithCancel(t.Context())
		var leading sync.WaitGroup
		defer wait.Done(t, leading.Wait)
		defer cancel()
		leading.Go(func() { _ = g.halves["a"].Lead(ctx, 1) })
		time.Sleep(30*time.Second - time.Millisecond)
		g.completed(t, "c1")
		test(t, g)
	})
}

// I32 promises that deployments resume within a minute. The leader must therefore yield within 50 seconds, which leaves
// ten seconds for the election and the deployment.
func TestLeaderWithoutGitYieldsToAVoterWithGit(t *testing.T) {
	for name, breakWay := range map[string]func(*gitWay){
		"an expired token":   func(w *gitWay) { w.onHead.Store(failing(gitsync.ErrAuth)) },
		"an unknown host":    func(w *gitWay) { w.onHead.Store(failing(gitsync.ErrHostKey)) },
		"a refused port":     func(w *gitWay) { w.onHead.Store(failing(gitsync.ErrUnavailable)) },
		"dropped packets":    func(w *gitWay) { w.onHead.Store(taking(20*time.Second, gitsync.ErrTimeout)) },
		"no child processes": func(w *gitWay) { w.onRead.Store(failing(gitsync.ErrWorker)) },
		"no signing keys":    func(w *gitWay) { w.onRead.Store(failing(gitsync.ErrKeys)) },
	} {
		t.Run(name, func(t *testing.T) {
			inGitLab(t, nil, func(t *testing.T, g *gitLab) {
				breakWay(g.ways["a"])
				breakWay(g.ways["b"])
				g.push("c2", emptyCatalog+" ", nil)
				time.Sleep(50 * time.Second)
				if to := g.firstYield().candidates; !slices.Equal(to, []string{"c"}) {
					t.Errorf("the leader has yielded to %q, want c", to)
				}
				if nodes := g.withoutGit(); !slices.Equal(nodes, []string{"a", "b"}) {
					t.Errorf("%q report that they cannot read the repository, want a and b", nodes)
				}
			})
		})
	}
}

func TestLeaderStaysIfNobodyHasGit(t *testing.T) {
	inGitLab(t, nil, func(t *testing.T, g *gitLab) {
		for _, way := range g.ways {
			way.onHead.Store(failing(gitsync.ErrUnavailable))
		}
		time.Sleep(20 * time.Minute)
		asked := g.ways["b"].tried()
		for i := 2; i < len(asked); i++ {
			pause := asked[i].Sub(asked[i-1])
			before := asked[i-1].Sub(asked[i-2])
			if pause < min(2*before, gitsync.MaxBackoff) {
				t.Errorf("after a pause of %s, a voter was asked again within %s", before, pause)
			}
		}
		if len(asked) < 5 || len(g.withoutGit()) != 3 {
			t.Errorf("a voter was asked %d times, and %q report the fault", len(asked), g.withoutGit())
		}

		for _, way := range g.ways {
			way.onHead.Store(nil)
		}
		time.Sleep(gitsync.MaxBackoff + 2*time.Second)
		if nodes := g.withoutGit(); len(nodes) > 0 {
			t.Errorf("%q still report the fault", nodes)
		}
		before := len(g.ways["b"].tried())
		time.Sleep(5 * time.Minute)
		if len(g.ways["b"].tried()) != before {
			t.Error("a follower polls")
		}
		if !g.firstYield().at.IsZero() {
			t.Error("the leader has yielded")
		}
	})
}

// rateLimited returns a hook that acts like a mirror whose server responds with a Retry-After of half an hour.
func rateLimited() *func(context.Context) error {
	refuse := func(ctx context.Context) error {
		retryafter.FromContext(ctx).Extend(retryafter.Pause{Text: "too many requests", Until: time.Now().Add(30 * time.Minute)})
		return gitsync.ErrUnavailable
	}
	return &refuse
}

// A rate limit is no fault of the leader (I32), so no node may contact Git before it expires, whichever of them leads.
func TestAllNodesObeyTheRetryAfterOfAFetch(t *testing.T) {
	inGitLab(t, nil, func(t *testing.T, g *gitLab) {
		attempts := func() int { return len(g.ways["a"].tried()) + len(g.ways["b"].tried()) + len(g.ways["c"].tried()) }
		g.ways["a"].onRead.Store(rateLimited())
		g.push("c2", emptyCatalog+" ", nil)
		time.Sleep(2 * time.Second)
		g.ways["a"].onRead.Store(nil)
		before := attempts()
		time.Sleep(time.Minute)

		ctx, cancel := context.WithTimeout(t.Context(), 28*time.Minute)
		defer cancel()
		_ = g.halves["b"].Lead(ctx, 1)
		if early := attempts() - before; early != 0 {
			t.Errorf("%d attempts during the pause", early)
		}
		if blamed := g.withoutGit(); len(blamed) > 0 || !g.firstYield().at.IsZero() {
			t.Errorf("without Git: %v; handover: %v", blamed, g.firstYield())
		}
		time.Sleep(time.Minute + 2*gitsync.MaxBackoff)
		g.completed(t, "c2")
	})
}

func TestRetryAfterDoesNotApplyToAnotherRepository(t *testing.T) {
	var access gitAccess
	access.retryAfter(&fsm.Settings{RepositoryURL: "old"}).Extend(retryafter.Pause{Until: time.Now().Add(time.Hour)})
	if access.retryAfter(&fsm.Settings{RepositoryURL: "new"}).Current().Active() {
		t.Error("the new repository is paused")
	}
}

func TestLeaderStaysIfTheFaultIsNotItsOwn(t *testing.T) {
	for name, cause := range map[string]func(*gitLab){
		"one failed poll": func(g *gitLab) {
			g.ways["a"].onHead.Store(failing(gitsync.ErrUnavailable))
			time.AfterFunc(time.Second, func() { g.ways["a"].onHead.Store(nil) })
		},
		"a server that returns during the search": func(g *gitLab) {
			g.ways["a"].onHead.Store(failing(gitsync.ErrUnavailable))
			repair := func(context.Context) error {
				g.ways["a"].onHead.Store(nil)
				return nil
			}
			g.ways["b"].onHead.Store(&repair)
		},
		"a deleted branch": func(g *gitLab) { g.ways["a"].onHead.Store(failing(gitsync.ErrBranchNotFound)) },
		"a rate limit":     func(g *gitLab) { g.ways["a"].onHead.Store(rateLimited()) },
		"a slow server":    func(g *gitLab) { g.ways["a"].onHead.Store(taking(19*time.Second, nil)) },
		"a long fetch":     func(g *gitLab) { g.ways["a"].onRead.Store(taking(4*time.Minute, nil)) },
		"packs that fail everywhere": func(g *gitLab) {
			for _, way := range g.ways {
				way.onRead.Store(failing(gitsync.ErrUnavailable))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inGitLab(t, nil, func(t *testing.T, g *gitLab) {
				cause(g)
				g.push("c2", emptyCatalog+" ", nil)
				time.Sleep(5 * time.Minute)
				if !g.firstYield().at.IsZero() {
					t.Error("the leader has yielded")
				}
			})
		})
	}
}

func TestLeaderWithoutGitYieldsOnceAVoterCanTakeOver(t *testing.T) {
	inGitLab(t, nil, func(t *testing.T, g *gitLab) {
		g.refusals.Store(4)
		g.ways["a"].onHead.Store(failing(gitsync.ErrAuth))
		time.Sleep(50 * time.Second)
		if to := g.firstYield().candidates; !slices.Equal(to, []string{"b", "c"}) {
			t.Errorf("the leader has yielded to %q", to)
		}
	})
}

// I32
func TestStuckLeaderYields(t *testing.T) {
	for _, step := range []string{"planning", "lookup"} {
		t.Run(step, func(t *testing.T) {
			var stuck atomic.Pointer[chan struct{}]
			hang := func(context.Context) error {
				if release := stuck.Load(); release != nil {
					<-*release
				}
				return nil
			}
			adjust := func(c *Config) {
				if step == "planning" {
					c.SetTime = func(int64) { _ = hang(t.Context()) }
				}
			}
			inGitLab(t, adjust, func(t *testing.T, g *gitLab) {
				if step == "lookup" {
					g.ways["a"].onHead.Store(&hang)
				}
				release := make(chan struct{})
				stuck.Store(&release)
				time.Sleep(40 * time.Second)
				if got := fmt.Sprint(g.firstYield().candidates, g.halves["a"].Stuck()); got != "[b c] true" {
					t.Errorf("the candidates and whether it is stuck: %s", got)
				}
				close(release)
				synctest.Wait()
				if g.halves["a"].Stuck() {
					t.Error("the loop still counts as stuck")
				}
			})
		})
	}
}

func TestSyncMakesOneAttemptDespiteARetryAfter(t *testing.T) {
	inGitLab(t, nil, func(t *testing.T, g *gitLab) {
		attemptsAfter := func(authentication string, wait time.Duration) int {
			before := len(g.ways["a"].tried())
			g.requestPoll(t, authentication)
			time.Sleep(wait)
			return len(g.ways["a"].tried()) - before
		}
		g.ways["a"].onHead.Store(rateLimited())
		g.push("c2", emptyCatalog+" ", nil)
		time.Sleep(5 * time.Second)
		got := []int{attemptsAfter("webhook", time.Second), attemptsAfter("token", time.Second), attemptsAfter("token", time.Minute)}
		if !slices.Equal(got, []int{0, 1, 0}) {
			t.Errorf("a webhook and two syncs made %v attempts", got)
		}
		g.ways["a"].onHead.Store(nil)
		attemptsAfter("token", 5*time.Second)
		g.completed(t, "c2")
		for id, half := range g.halves {
			if half.access.retryAfter(half.config.Store.State().Settings()).Current().Active() {
				t.Errorf("%s still obeys the Retry-After", id)
			}
		}
	})
}

// requestPoll requests a poll as a caller who authenticated in the given way.
func (g *gitLab) requestPoll(t *testing.T, authentication string) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	index := g.rig.store.State().Index() + 1
	now := g.rig.in.Now
	caller := &pb.Caller{Identity: "operator", Authentication: authentication}
	header := fsm.Header{Proposer: "a", ProposedAt: now, IssuedAt: now, RequestID: fmt.Sprint(index), Caller: caller}
	data, err := fsm.Encode(header, &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "prod"}}})
	if err != nil {
		t.Fatal(err)
	}
	if result, err := g.rig.store.Apply(fsm.Entry{Index: index, Term: 1, Data: data}); err != nil || result.Err() != nil {
		t.Fatal(err, result.Err())
	}
}
