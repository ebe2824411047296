package leader

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakes are a cluster of three without a network: a log that accepts every
// proposal, nodes that accept everything, and a repository with one branch.
type fakes struct {
	pb.NodeServiceClient
	rig *rig

	mu    sync.Mutex
	head  string
	text  string
	err   error
	opens int
	// signature is the result of each signature check, and reads are the requests so far.
	signature gitsync.SignatureStatus
	reads     []gitsync.Request
	// fails has the errors of reading, by environment.
	fails map[string]error
	// between is called after each result of ReadEach, unless it is nil.
	between func(i int)
	// polls are the times at which the head was requested.
	polls []time.Time
	// prepared counts the polls that were announced to the repository.
	prepared int
	// upload is how long it takes to store a version.
	upload time.Duration
	// repository replaces the fakes as the repository, unless it is nil.
	repository Repository
}

// timesRead is how often a commit was read.
func (f *fakes) timesRead() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.reads)
}

func (f *fakes) Propose(_ context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	if payload.GetUploadChunk() != nil {
		time.Sleep(f.upload)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	data, err := fsm.Encode(fsm.Header{Proposer: "a", Term: term, ProposedAt: time.Now().UnixMilli()}, payload)
	if err != nil {
		return fsm.Result{}, err
	}
	return f.rig.store.Apply(fsm.Entry{Index: f.rig.store.State().Index() + 1, Term: term, Data: data})
}

func (f *fakes) Voters() []string             { return []string{"a", "b", "c"} }
func (f *fakes) Members() []string            { return f.Voters() }
func (f *fakes) Silence(string) time.Duration { return 0 }

// node is one member, as the leader calls it.
type node struct {
	*fakes
	id string
}

func (f *fakes) Node(id string) (pb.NodeServiceClient, error) { return node{f, id}, nil }

func (n node) Stage(context.Context, *pb.StageRequest, ...grpc.CallOption) (*pb.StageResponse, error) {
	return &pb.StageResponse{NodeId: n.id, Incarnation: n.id + "1", Accepted: true}, nil
}

func (n node) Verify(context.Context, *pb.VerifyRequest, ...grpc.CallOption) (*pb.VerifyResponse, error) {
	return &pb.VerifyResponse{NodeId: n.id, Incarnation: n.id + "1", Served: true}, nil
}

func (n node) GetNodeStatus(context.Context, *pb.GetNodeStatusRequest, ...grpc.CallOption) (*pb.GetNodeStatusResponse, error) {
	return &pb.GetNodeStatusResponse{NodeId: n.id, Incarnation: n.id + "1", Format: fsm.FormatVersion, NowMs: time.Now().UnixMilli()}, nil
}

// Resolve takes the tag from a head of the form COMMIT@TAG.
func (f *fakes) Resolve(context.Context) (commit, tag string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.polls = append(f.polls, time.Now())
	commit, tag, _ = strings.Cut(f.head, "@")
	return commit, tag, f.err
}

func (f *fakes) TaggedCommits(context.Context, []string) (map[string]string, error) {
	return nil, errors.ErrUnsupported
}

func (f *fakes) Prepare() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.prepared++
}

func (f *fakes) ReadEach(_ context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	for i, request := range requests {
		fetched, err := f.read(request)
		each(i, fetched, err)
		if f.between != nil {
			f.between(i)
		}
	}
}

func (f *fakes) read(request gitsync.Request) (*gitsync.Result, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := fetchedWith(f.text, "")
	r.Commit.SHA = request.Commit
	f.reads = append(f.reads, request)
	if err := f.fails[request.Environment]; err != nil {
		return nil, err
	}
	if request.Verification.Mode != gitsync.VerifyNone {
		r.Signature = gitsync.Signature{Status: f.signature, Commit: request.Commit, Signer: "grace@example.com", Key: "SHA256:x"}
	}
	return r, nil
}

func (f *fakes) Close() {}

func (f *fakes) push(head, text string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.head = head
	f.text = text
	f.err = err
}

func (f *fakes) asked() []time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]time.Time(nil), f.polls...)
}

// leading runs a test while a leader leads term 1, with simulated time.
func leading(t *testing.T, prepare func(*fakes), test func(*testing.T, *fakes)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakes{rig: newRig(t), head: "c1", text: emptyCatalog}
		if prepare != nil {
			prepare(f)
		}
		f.lead(t, 1, func() { test(t, f) })
	})
}

// lead runs a leader for one term while during runs.
func (f *fakes) lead(t *testing.T, term uint64, during func()) {
	open := func(*fsm.Settings, string) (Repository, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.opens++
		if f.opens == 1 && errors.Is(f.err, errDisk) {
			return nil, errDisk
		}
		if f.repository != nil {
			return f.repository, nil
		}
		return f, nil
	}
	l, err := New(Config{
		NodeID: "a", Store: f.rig.store, Proposer: f, Group: f, Nodes: f, Open: open, Now: time.Now, Data: localData{f.rig.blobs},
		Random: func() float64 { return 0.5 }, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- l.Lead(ctx, term) }()
	during()
	cancel()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

var errDisk = errors.New("the disk is full")

func (f *fakes) completed(t *testing.T, commit string) {
	t.Helper()
	env := f.rig.env()
	if env.Active == nil || env.Active.Commit != commit || env.Operation != nil || env.LatestCommit != commit {
		t.Fatalf("the environment is %+v", env)
	}
	if d := f.rig.store.State().Deployment(env.LastCompletedID); d == nil || d.State != fsm.Completed || d.Commit != commit {
		t.Fatalf("the deployment is %+v", d)
	}
}

func TestLeadTakesACommitToCompleted(t *testing.T) {
	leading(t, nil, func(t *testing.T, f *fakes) {
		synctest.Sleep(2 * time.Second)
		f.completed(t, "c1")
		f.push("c2", `{"services": [ ]}`, nil)
		synctest.Sleep(31 * time.Second)
		f.completed(t, "c2")
		before := f.rig.env().LastActivation
		synctest.Sleep(5 * time.Minute)
		if deployments, _, _ := f.rig.store.State().Counts(); deployments != 2 || f.rig.env().LastActivation != before {
			t.Fatalf("I12: %d records after more polls", deployments)
		}
	})
}

// A commit is deployed to one environment while it is still being read for others.
func TestDeploymentsBeginWhileOthersAreRead(t *testing.T) {
	var begun atomic.Bool
	leading(t, func(f *fakes) {
		f.settings("prod", "test")
		f.between = func(i int) {
			if i > 0 {
				return
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			_, err := f.rig.store.Until(ctx, func(s *fsm.State) bool { return s.Environment("prod").Active != nil })
			begun.Store(err == nil)
		}
	}, func(t *testing.T, f *fakes) {
		synctest.Sleep(2 * time.Minute)
		if !begun.Load() {
			t.Error("the first environment waits until all are read")
		}
		if env := f.rig.store.State().Environment("test"); env.LatestCommit != "c1" {
			t.Errorf("the poll has not ended: %+v", env)
		}
	})
}

// A hint leads to a poll at once. Only such a poll starts the process that reads before a new commit is known.
func TestHintPollsAtOnce(t *testing.T) {
	leading(t, nil, func(t *testing.T, f *fakes) {
		time.Sleep(2 * time.Second)
		polls := len(f.asked())
		f.push("c2", `{"services": [ ]}`, nil)
		at := time.Now()
		r, err := f.Propose(t.Context(), 1, &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "prod"}}})
		if err != nil {
			t.Fatal(err)
		}
		synctest.Sleep(500 * time.Millisecond)
		asked := f.asked()
		if len(asked) != polls+1 || asked[polls].Sub(at) > 100*time.Millisecond {
			t.Fatalf("%d polls after the hint", len(asked)-polls)
		}
		if f.prepared != 1 {
			t.Errorf("%d of %d polls prepared a read, want only the one after the hint", f.prepared, len(asked))
		}
		f.completed(t, "c2")
		if got := f.rig.env().PollDone; got != r.Value {
			t.Fatalf("the poll answers generation %d, not %d", got, r.Value)
		}
	})
}

func TestPollsOfAFailingRepositoryBackOff(t *testing.T) {
	leading(t, func(f *fakes) { f.err = errors.New("no route") }, func(t *testing.T, f *fakes) {
		synctest.Sleep(8 * time.Minute)
		asked := f.asked()
		for i := 2; i < len(asked); i++ {
			pause := asked[i].Sub(asked[i-1])
			before := asked[i-1].Sub(asked[i-2])
			if pause < before-time.Second || pause > gitsync.MaxBackoff+time.Second {
				t.Fatalf("pauses of %s and then %s", before, pause)
			}
		}
		if len(asked) < 3 || len(asked) > 5 || f.rig.env().PollErrorCode == "" {
			t.Fatalf("asked %d times, the error on record is %q", len(asked), f.rig.env().PollErrorCode)
		}
		f.push("c1", emptyCatalog, nil)
		synctest.Sleep(6 * time.Minute)
		f.completed(t, "c1")
		if code := f.rig.env().PollErrorCode; code != "" {
			t.Fatalf("it recovered, and says %q", code)
		}
	})
}

func TestRepositoryThatCannotBeOpenedIsOpenedLater(t *testing.T) {
	leading(t, func(f *fakes) { f.err = errDisk }, func(t *testing.T, f *fakes) {
		time.Sleep(time.Second)
		f.push("c1", emptyCatalog, nil)
		synctest.Sleep(2 * time.Minute)
		f.completed(t, "c1")
	})
}

func TestConfigNamesWhatIsMissing(t *testing.T) {
	if _, err := New(Config{}); !errors.Is(err, errConfig) {
		t.Fatalf("the error is %v", err)
	}
}
