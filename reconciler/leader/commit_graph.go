package leader

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// graphStep is a range of commits to add to an environment's fsm.CommitGraph. `from` is the newest commit in the graph,
// and `to` is the new head of the branch.
type graphStep struct{ from, to string }

// graphRequest returns the request for the commits that the environment's fsm.CommitGraph lacks, up to `head`. It
// returns the zero request if commit graphs are not recorded.
func (w *BranchWatcher) graphRequest(state *fsm.State, environment, head string) gitsync.GraphRequest {
	if w.graphSteps == nil {
		return gitsync.GraphRequest{}
	}
	known := state.CommitGraph(environment).Head()
	return gitsync.GraphRequest{Wanted: known != head, Known: known}
}

// needsGraph reports whether the watcher must read `head` from Git again, only to add it to the commit graph. The graph
// can lack a commit that was already processed: after an upgrade, or if the previous leader failed before recording the
// graph. Each range of commits is requested only once. Otherwise a read that returns no graph would be repeated at every
// poll.
func (w *BranchWatcher) needsGraph(state *fsm.State, environment, head string) bool {
	request := w.graphRequest(state, environment, head)
	if !request.Wanted {
		delete(w.graphSteps, environment) // a restore can reset the graph, so the same step may be needed again
		return false
	}
	return w.graphSteps[environment] != graphStep{request.Known, head}
}

// graphValue converts found.Fetched.Graph to a message for the RecordCommits command. It returns nil if there is no
// graph, or the graph is empty.
func graphValue(found Finding) *pb.CommitGraphValue {
	if found.Fetched == nil || found.Fetched.Graph == nil || len(found.Fetched.Graph.Commits) == 0 {
		return nil
	}
	value := &pb.CommitGraphValue{Environment: found.Candidate.Environment, Partial: found.Fetched.Graph.Partial}
	for _, c := range found.Fetched.Graph.Commits {
		value.Commits = append(value.Commits, &pb.CommitValue{Id: c.SHA, Parents: c.Parents, Files: c.Files})
	}
	value.Commits[0].Digest = found.Candidate.Digest
	return value
}

// graphQueue has the commit graphs that wait to be written to the Raft log, in the order in which they were read from
// Git. No deployment waits for them, so recordGraphs proposes them directly, without involving the Decider.
type graphQueue struct {
	mu      sync.Mutex
	waiting []*pb.CommitGraphValue
	added   chan struct{}
}

func newGraphQueue() *graphQueue { return &graphQueue{added: make(chan struct{}, 1)} }

func (q *graphQueue) add(graphs ...*pb.CommitGraphValue) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, graphs...)
	select {
	case q.added <- struct{}{}:
	default:
	}
}

// take removes and returns as many graphs as fit into one command.
func (q *graphQueue) take() []*pb.CommitGraphValue {
	q.mu.Lock()
	defer q.mu.Unlock()
	count := 0
	for size := 0; count < len(q.waiting); count++ {
		size += proto.Size(q.waiting[count])
		if size > fsm.MaxChunk && count > 0 {
			break
		}
	}
	taken := q.waiting[:count:count]
	q.waiting = append([]*pb.CommitGraphValue(nil), q.waiting[count:]...)
	return taken
}

// recordGraphs proposes the queued graphs to the Raft log, until the leader's term ends.
func (l *controlLoop) recordGraphs(ctx context.Context) {
	for ctx.Err() == nil {
		graphs := l.graphs.take()
		if len(graphs) == 0 {
			select {
			case <-ctx.Done():
			case <-l.graphs.added:
			}
			continue
		}
		command := &pb.Payload{Command: &pb.Payload_RecordCommits{RecordCommits: &pb.RecordCommits{Graphs: graphs}}}
		for {
			_, err := l.Proposer.Propose(ctx, l.term, command)
			if err == nil || !clock.Sleep(ctx, retryBackoff) {
				break
			}
		}
	}
}
