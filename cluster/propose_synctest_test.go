package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestEveryNodeProposes(t *testing.T) {
	bubble(t, func(l *lab) {
		var callers sync.WaitGroup
		for _, m := range l.three() {
			for i := range 50 {
				callers.Go(func() {
					if _, err := m.propose(5*time.Second, poll(fmt.Sprintf("%s-%d", m.cfg.NodeID, i))); err != nil {
						l.t.Error(err)
					}
				})
			}
		}
		wait.Done(l.t, callers.Wait)
		state, err := l.awaitLeader().linear(time.Second)
		if err != nil {
			l.t.Fatal(err)
		}
		if _, _, requests := state.Counts(); requests != 150 {
			l.t.Errorf("I3: %d requests are remembered of 150 that were acknowledged", requests)
		}
	})
}

func TestRepeatedRequestIsExecutedOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		first := ms[0].mustPropose("same")
		second := ms[1].mustPropose("same")
		if !second.Replayed || second.Index != first.Index {
			l.t.Errorf("I3: first %+v, second %+v", first, second)
		}
	})
}

func TestCommandsThatNeverEnterTheLog(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		big := poll("big")
		big.Caller.Identity = strings.Repeat("x", maxCommandBytes)
		empty := poll("empty")
		empty.Payload = &pb.Payload{}
		for _, test := range []struct {
			name    string
			command Command
			want    error
		}{
			{"too large", big, ErrTooLarge},
			{"would halt every node", empty, ErrUnapplicable},
			{"of a term long past", Command{Term: 1, Payload: poll("").Payload}, ErrNotLeader},
		} {
			before := leader.node.Stats().LastLogIndex
			for _, m := range []*machine{leader, follower} {
				if _, err := m.propose(time.Second, test.command); !errors.Is(err, test.want) || !notExecuted(err) {
					l.t.Errorf("%s at %s: %v", test.name, m.cfg.NodeID, err)
				}
			}
			if after := leader.node.Stats().LastLogIndex; after != before {
				l.t.Errorf("%s: the log grew from %d to %d", test.name, before, after)
			}
		}
		ms[0].mustPropose("all still apply")
	})
}

func TestForwardedCommandReturnsItsRefusal(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		unknown := poll("nowhere")
		unknown.Payload = &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "nowhere"}}}
		follower := l.followers()[0]
		result, err := follower.node.Propose(l.t.Context(), unknown)
		if err != nil || result.Err() == nil {
			l.t.Errorf("result %+v, error %v: a refusal is a result", result, err)
		}
	})
}

// An acknowledged command is never lost, and one with an unknown outcome is executed once or not at all.
func TestProposalsThroughLeaderChanges(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		ctx, cancel := context.WithCancel(l.t.Context())
		var callers sync.WaitGroup
		acknowledged := make([][]string, len(ms))
		for i, m := range ms {
			callers.Go(func() {
				for k := 0; ctx.Err() == nil; k++ {
					id := fmt.Sprintf("%s-%d", m.cfg.NodeID, k)
					if _, err := m.propose(5*time.Second, poll(id)); err != nil {
						l.t.Errorf("%s: %v", id, err)
						return
					}
					acknowledged[i] = append(acknowledged[i], id)
					time.Sleep(5 * time.Millisecond)
				}
			})
		}
		for range 5 {
			time.Sleep(100 * time.Millisecond)
			if err := l.awaitLeader().node.Transfer(l.t.Context(), nil, ""); err != nil && !errors.Is(err, ErrUnknownOutcome) && !errors.Is(err, ErrNoLeader) {
				l.t.Error(err)
			}
		}
		cancel()
		wait.Done(l.t, callers.Wait)
		total := 0
		for _, ids := range acknowledged {
			total += len(ids)
		}
		state, err := l.awaitLeader().linear(2 * time.Second)
		if err != nil {
			l.t.Fatal(err)
		}
		if _, _, requests := state.Counts(); requests != total {
			l.t.Errorf("I3: %d acknowledged, %d in the state", total, requests)
		}
	})
}

func TestNotInAClusterYet(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a").start()
		_, err := m.propose(time.Second, poll("early"))
		if !errors.Is(err, ErrNoLeader) || !notExecuted(err) {
			l.t.Errorf("%v", err)
		}
		if _, err := m.linear(time.Second); !errors.Is(err, ErrNoLeader) {
			l.t.Errorf("a read: %v", err)
		}
	})
}

func TestRaftErrors(t *testing.T) {
	for _, test := range []struct {
		err      error
		executed bool
	}{
		{raft.ErrNotLeader, false},
		{raft.ErrLeadershipTransferInProgress, false},
		{raft.ErrEnqueueTimeout, false},
		{raft.ErrLeadershipLost, true},
		{raft.ErrAbortedByRestore, true},
		{raft.ErrRaftShutdown, true},
		{errors.New("input/output error"), true},
	} {
		err := raftgroup.ClassifyError(test.err)
		if errors.Is(err, ErrUnknownOutcome) != test.executed || notExecuted(err) == test.executed || !errors.Is(err, test.err) {
			t.Errorf("%v became %v", test.err, err)
		}
	}
}

func TestOverload(t *testing.T) {
	p := newProposals()
	for range maxInFlight {
		if err := p.acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.acquire(ctx); !errors.Is(err, ErrOverloaded) || !notExecuted(err) {
		t.Errorf("one too many: %v", err)
	}
	p.release(time.Now())
	if err := p.acquire(t.Context()); err != nil {
		t.Errorf("after one left: %v", err)
	}
}

func TestPoisonedLogHaltsWithReason(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.awaitLeader()
		future := leader.node.group.Raft().ApplyLog(storage.Seal([]byte("not a command")), time.Second)
		if err := future.Error(); err != nil {
			l.t.Fatal(err)
		}
		index := future.Index()
		for _, m := range ms {
			err := wait.Receive(l.t, m.done)
			m.done <- err
			if !errors.Is(err, ErrHalted) || !strings.Contains(err.Error(), fmt.Sprintf("log entry %d ", index)) {
				l.t.Errorf("%s ends with %v", m.cfg.NodeID, err)
			}
			if m.node.Store().State().Index() >= index {
				l.t.Errorf("%s skipped it", m.cfg.NodeID)
			}
		}
	})
}

// A new cluster has all settings of its first leader's file before the leader's task begins, also those that the first format
// does not know. The task would otherwise begin a deployment that has to wait for another environment.
func TestClusterBeginsWithAllSettings(t *testing.T) {
	bubble(t, func(l *lab) {
		whole, _ := clustertest.Settings()
		policy := whole.GetEnvironments()[0].GetPolicy()
		whole.Environments = append(whole.Environments, &pb.EnvironmentValue{Name: "production", Branch: "main", Policy: proto.CloneOf(policy)})
		whole.GetEnvironments()[1].GetPolicy().After = &pb.GateValue{Environment: "development"}
		var ms []*machine
		begun := make(chan *fsm.State, 100)
		for _, id := range []string{"a", "b", "c"} {
			m := l.machine(id)
			m.cfg.FullSettings = func() (*pb.SettingsValue, string) { return whole, "whole" }
			m.cfg.LeaderTask = taskFunc(func(ctx context.Context, term Term) error {
				begun <- term.Node.Store().State()
				<-ctx.Done()
				return nil
			})
			ms = append(ms, m)
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms...)
		if state := <-begun; state.Settings().FileDigest != "whole" || fsm.PolicyInForce(state, "production").After == nil {
			t.Errorf("the leader's task begins with %+v", state.Settings())
		}
	})
}

type taskFunc func(context.Context, Term) error

func (f taskFunc) Lead(ctx context.Context, term Term) error { return f(ctx, term) }

// The settings of two thousand environments fit into one command, both when the cluster begins and when they are
// changed through a follower. No other command is as large.
func TestSettingsOfManyEnvironments(t *testing.T) {
	bubble(t, func(l *lab) {
		settings, digest := clustertest.Settings()
		for i := range 2000 {
			more := proto.CloneOf(settings.GetEnvironments()[0])
			more.Name = fmt.Sprintf("environment-%04d", i)
			settings.Environments = append(settings.Environments, more)
		}
		var ms []*machine
		for _, id := range []string{"a", "b", "c"} {
			ms = append(ms, l.machine(id, func(c *Config) {
				c.InitialSettings = func() (*pb.SettingsValue, string) { return settings, digest }
			}))
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms...)
		change := proto.CloneOf(settings)
		change.PollIntervalMs++
		command := poll("change")
		command.Payload = &pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: change, FileDigest: "other", Reason: "a test"}}}
		result, err := l.followers()[0].node.Propose(l.t.Context(), command)
		if err != nil || result.Err() != nil {
			l.t.Fatalf("%v, %v", err, result.Err())
		}
	})
}

func TestFollowerRejectsLeaderOnlyCalls(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		if !leader.node.disk.Replicates() || follower.node.disk.Replicates() {
			l.t.Error("the disk of the leader does not know it, or that of a follower believes it")
		}
		if heard := leader.node.group.Contacts().Get(raft.ServerID(follower.cfg.NodeID)); heard.HeartbeatAt.IsZero() || heard.At.IsZero() {
			l.t.Errorf("the leader sends heartbeats, and does not know of them: %+v", heard)
		}
		command, err := fsm.Encode(fsm.Header{RequestID: "r", IssuedAt: time.Now().UnixMilli(), ProposedAt: time.Now().UnixMilli()}, poll("").Payload)
		if err != nil {
			l.t.Fatal(err)
		}
		if _, err := follower.node.proposeAsLeader(l.t.Context(), command, 0); !errors.Is(err, ErrNotLeader) {
			l.t.Errorf("a follower: %v", err)
		}
		// The caller has to decide about another attempt if the first one may have been executed.
		attempts := 0
		err = leader.node.onLeader(l.t.Context(), func(context.Context) error { attempts++; return failure.UnknownOutcome(ErrNotLeader) }, nil)
		if !errors.Is(err, ErrUnknownOutcome) || attempts != 1 {
			l.t.Errorf("%d attempts: %v", attempts, err)
		}
		for range maxInFlight {
			leader.node.proposals.slots <- struct{}{}
		}
		if _, err := leader.node.proposeAsLeader(l.t.Context(), command, 0); !errors.Is(err, ErrOverloaded) {
			l.t.Errorf("one too many: %v", err)
		}
		for range maxInFlight {
			<-leader.node.proposals.slots
		}
		if err := leader.node.Transfer(l.t.Context(), nil, follower.cfg.NodeID); err != nil {
			l.t.Fatal(err)
		}
		l.eventually(10*time.Second, "the other one leads", func() bool { return follower.node.leading.Load() != nil && leader.node.leading.Load() == nil })
		if stats := leader.node.Stats(); stats.Leader || len(stats.PeerContact) > 0 {
			l.t.Errorf("the leader before reports %+v", stats)
		}
	})
}

func TestEntryNamesCallerProposerAndFormat(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		follower := l.followers()[0]
		var stored raft.Log
		if err := l.leader().node.disk.Log.GetLog(follower.mustPropose("first").Index, &stored); err != nil {
			l.t.Fatal(err)
		}
		var got pb.Envelope
		if err := proto.Unmarshal(stored.Data, &got); err != nil {
			l.t.Fatal(err)
		}
		prototest.Has(l.t, &got, `format: %d request_id: "first" proposer: %q caller { identity: "tester" }`, fsm.FormatVersion, follower.cfg.NodeID)
	})
}

func TestProposalTimesOutInTimeForItsResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for given, want := range map[time.Duration]time.Duration{time.Second: 900 * time.Millisecond, 10 * time.Second: 9800 * time.Millisecond, time.Hour: 30 * time.Second} {
			ctx, cancel := context.WithTimeout(t.Context(), given)
			bounded, release := withCallTimeout(ctx)
			if deadline, _ := bounded.Deadline(); time.Until(deadline) != want {
				t.Errorf("of %s it takes %s", given, time.Until(deadline))
			}
			release()
			cancel()
		}
	})
}

// The result for the caller depends on all attempts, not only on the last one (I3). After an attempt with an unknown
// outcome, even a final refusal of a later attempt does not prove that the first one was not executed.
func TestRetriesPreserveAnUnknownOutcome(t *testing.T) {
	unknown := failure.UnknownOutcome(errors.New("the connection broke"))
	for _, test := range []struct {
		name string
		// attempts has the result of each attempt; the last one is repeated until the time is over.
		attempts []error
		// once means that the command has no request id and cannot be repeated.
		once bool
		want error
		// executed means that the command may have been executed, so that the error must not deny it.
		executed bool
		limit    int
	}{
		{name: "at once", attempts: []error{nil}, limit: 1},
		{name: "at the next leader", attempts: []error{ErrNotLeader, ErrNoLeader, errStopping, nil}, limit: 4},
		{name: "answered when repeated", attempts: []error{unknown, ErrNotLeader, unknown, nil}, limit: 4},
		{name: "cannot be repeated", attempts: []error{unknown, nil}, once: true, want: ErrUnknownOutcome, executed: true, limit: 1},
		{name: "cannot be repeated, and another leader has it", attempts: []error{ErrNotLeader, nil}, once: true, limit: 2},
		{name: "no leader any more", attempts: []error{unknown, ErrNoLeader}, want: ErrUnknownOutcome, executed: true},
		{name: "never a leader", attempts: []error{ErrNotLeader, ErrNoLeader}, want: ErrNoLeader},
		{name: "refused", attempts: []error{ErrNotLeader, ErrTooLarge, nil}, want: ErrTooLarge, limit: 2},
		{name: "too large, after doubt", attempts: []error{unknown, ErrTooLarge, nil}, want: ErrTooLarge, executed: true, limit: 2},
		{name: "unapplicable, after doubt", attempts: []error{unknown, ErrNotLeader, ErrUnapplicable}, want: ErrUnapplicable, executed: true, limit: 3},
		{name: "overloaded, after doubt", attempts: []error{unknown, ErrOverloaded}, want: ErrOverloaded, executed: true, limit: 2},
		{name: "denied, after doubt", attempts: []error{unknown, errDenied}, want: errDenied, executed: true, limit: 2},
		{name: "halted, after doubt", attempts: []error{unknown, ErrHalted}, want: ErrHalted, executed: true, limit: 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				node := l.machine("a").start().node
				ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
				defer cancel()
				made := 0
				_, err := node.proposeWithRetries(ctx, !test.once, func(context.Context) (fsm.Result, error) {
					made++
					if outcome := test.attempts[min(made, len(test.attempts))-1]; outcome != nil {
						return fsm.Result{}, fmt.Errorf("attempt %d: %w", made, outcome)
					}
					return fsm.Result{Index: uint64(made)}, nil
				})
				if !errors.Is(err, test.want) || errors.Is(err, ErrUnknownOutcome) != test.executed || notExecuted(err) != (err != nil && !test.executed) {
					l.t.Errorf("%v; not executed: %v", err, notExecuted(err))
				}
				if test.limit > 0 && made != test.limit {
					l.t.Errorf("%d attempts were made, not %d", made, test.limit)
				}
			})
		})
	}
}

// Without a quorum, a caller learns before its deadline, not after it, that nothing was executed (I14).
func TestCallTimesOutBeforeItsCallersDeadline(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		left := l.followers()[0]
		for _, m := range ms {
			if m != left {
				m.kill()
			}
		}
		l.eventually(10*time.Second, "no leader", func() bool { id, _ := left.node.group.Leader(); return id == "" })
		ask := func(call func(ctx context.Context) error) {
			ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
			defer cancel()
			if err := call(ctx); !errors.Is(err, ErrNoLeader) || ctx.Err() != nil {
				l.t.Errorf("%v, with the caller's context %v", err, ctx.Err())
			}
		}
		ask(func(ctx context.Context) error { _, err := left.node.Propose(ctx, poll("nobody hears it")); return err })
		ask(func(ctx context.Context) error { _, err := left.node.Linearize(ctx); return err })
	})
}
