package leader

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// slowGraphs is a repository that takes longer for each environment than the log takes for an entry. With real processes,
// a slow log can hide one proposal for each environment, because the queue then merges them.
type slowGraphs struct{ *fakes }

func (slowGraphs) ReadEach(_ context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	for i, request := range requests {
		time.Sleep(time.Millisecond)
		graph := &gitsync.Graph{Commits: []gitsync.GraphCommit{{SHA: request.Commit}}}
		each(i, &gitsync.Result{Commit: gitsync.CommitInfo{SHA: request.Commit}, NoEnvironment: true, Graph: graph}, nil)
	}
}

func TestEnvironmentsShareTheLogEntriesOfAPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		few := entriesOfAPoll(t, 3)
		if many := entriesOfAPoll(t, 30); many != few {
			t.Errorf("%d entries with 3 environments, and %d with 30", few, many)
		}
	})
}

func entriesOfAPoll(t *testing.T, environments int) uint64 {
	settings := &pb.SettingsValue{PollIntervalMs: 30_000}
	for i := range environments {
		settings.Environments = append(settings.Environments, &pb.EnvironmentValue{Name: fmt.Sprint("team", i), Branch: "main"})
	}
	r := newRigInBubble(t)
	r.store = fsm.NewStore(fsm.New())
	r.apply(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "id", Settings: settings}}})
	for _, id := range r.in.Voters {
		voter := &pb.RegisterNode{NodeId: id, Incarnation: id + "1", Voter: true}
		r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: voter}})
	}
	r.raise(fsm.FormatVersion)
	f := &fakes{rig: r, head: "c1"}
	leader, err := New(Config{
		NodeID: "a", Store: r.store, Proposer: f, Group: f, Nodes: f, Data: localData{r.blobs},
		Open: func(*fsm.Settings, string) (Repository, error) { return slowGraphs{f}, nil },
		Now:  time.Now, Random: func() float64 { return 0.5 }, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	before := r.store.State().Index()
	ctx, cancel := context.WithTimeout(t.Context(), 150*time.Millisecond)
	defer cancel()
	if err := leader.Lead(ctx, 1); err != nil {
		t.Fatal(err)
	}
	state := r.store.State()
	for env := range state.Environments() {
		if head := state.CommitGraph(env.Name).Head(); head != "c1" {
			t.Errorf("the commit graph of %s begins with %q", env.Name, head)
		}
	}
	return state.Index() - before
}
