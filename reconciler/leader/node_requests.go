package leader

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// requestTimeout limits one request to a node. The operation's deadline limits the retries.
const requestTimeout = 20 * time.Second

func (q Question) key() string {
	return fmt.Sprintf("ask/%s/%d/%s/%t", q.Environment, q.Operation, q.Node, q.Verify)
}

// Ask is the request that is sent to a node. One of the two fields is set.
type Ask struct {
	Stage  *pb.StageRequest
	Verify *pb.VerifyRequest
}

// operationOf returns the operation that a request is about, or nil if it has ended.
func operationOf(state *fsm.State, q Question) *fsm.Operation {
	env := state.Environment(q.Environment)
	if env == nil || env.Operation == nil || env.Operation.ID != q.Operation {
		return nil
	}
	return env.Operation
}

// Ask builds the gRPC request for a Question, or returns false if its operation has ended. The request carries the index
// of the entry that started the step, so that the node does not wait for later, unrelated entries.
func (q Question) Ask(state *fsm.State) (Ask, bool) {
	op := operationOf(state, q)
	switch {
	case op == nil:
		return Ask{}, false
	case q.Verify:
		return Ask{Verify: &pb.VerifyRequest{
			Environment: q.Environment, ActivationIndex: op.ActivationIndex, Digest: op.Digest, Index: activatedAt(state, op, q.Environment),
		}}, true
	default:
		return Ask{Stage: &pb.StageRequest{
			Environment: q.Environment, DeploymentId: op.TargetID, Digest: op.Digest, Operation: op.ID, Index: op.ID,
		}}, true
	}
}

// activatedAt is the raft index at which an operation's version was activated.
func activatedAt(state *fsm.State, op *fsm.Operation, environment string) uint64 {
	if a := state.Activation(environment, op.ActivationIndex); a != nil {
		return a.RaftIndex
	}
	return state.Index()
}

// Awaited reports whether the other nodes should learn at once that a command is committed.
func Awaited(decision *pb.Payload) bool { return fsm.Awaited(decision) }

// Staged converts a node's response to Stage.
func Staged(r *pb.StageResponse) Answer {
	return Answer{Incarnation: r.GetIncarnation(), Accepted: r.GetAccepted(), Problems: r.GetProblems(), Services: r.GetServices(), Abstained: r.GetAbstained()}
}

// Verified converts a node's response to Verify. It returns false if the node does not serve the activation yet.
func Verified(r *pb.VerifyResponse) (Answer, bool) {
	a := Answer{Incarnation: r.GetIncarnation(), Accepted: !r.GetFailed(), Problems: r.GetProblems()}
	return a, r.GetServed() || r.GetFailed()
}

// Counts reports whether a response comes from the node's registered incarnation. One from a new incarnation does not
// count until that is registered, because Decide would ignore it and repeat the request at once.
func (q Question) Counts(state *fsm.State, a Answer) bool {
	incarnation := ""
	if n := state.Node(q.Node); n != nil {
		incarnation = n.Incarnation
	}
	return a.Incarnation == incarnation
}

// requestNode sends a request to a node. Without a response, it is retried until the deadline.
func (l *controlLoop) requestNode(ctx context.Context, q Question) func() {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := l.callNode(ctx, q)
	if err == nil && !q.Counts(l.Store.State(), response) {
		err = errNoResponse
	}
	if err != nil {
		l.Logger.DebugContext(ctx, msgNodeSilent, "node", q.Node, "environment", q.Environment, "error", err)
		return nil
	}
	return func() { l.decider.Answered(q, response) }
}

func (l *controlLoop) callNode(ctx context.Context, q Question) (_ Answer, err error) {
	state := l.Store.State()
	ask, ok := q.Ask(state)
	if !ok {
		return Answer{}, errNoResponse
	}
	ctx, span := l.requestSpan(ctx, state, q)
	defer func() { tracing.End(span, err) }()
	node, err := l.Nodes.Node(q.Node)
	if err != nil {
		return Answer{}, err
	}
	if ask.Verify != nil {
		r, err := node.Verify(ctx, ask.Verify)
		if err != nil {
			return Answer{}, err
		}
		response, ok := Verified(r)
		if !ok {
			return Answer{}, errNoResponse
		}
		return response, nil
	}
	r, err := node.Stage(ctx, ask.Stage)
	if err != nil {
		return Answer{}, err
	}
	return Staged(r), nil
}

// pollStatuses runs one goroutine for each member, which polls that member's status.
func (l *controlLoop) pollStatuses(ctx context.Context, members []string) {
	for id, stop := range l.watched {
		if !slices.Contains(members, id) {
			stop()
			delete(l.watched, id)
			delete(l.requestSlots, id)
		}
	}
	for _, id := range members {
		if l.watched[id] != nil {
			continue
		}
		watchCtx, stop := context.WithCancel(ctx)
		l.watched[id] = stop
		l.workers.Go(func() { l.pollStatus(watchCtx, id) })
	}
}

func (l *controlLoop) pollStatus(ctx context.Context, id string) {
	var git recheck
	for {
		next := time.Now().Add(clock.UntilTick(statusInterval)) // so that a call that times out is repeated at once
		status, err := l.status(ctx, id)
		l.post(ctx, func() { l.decider.Heard(id, status, l.Now().UnixMilli()) })
		if err == nil {
			l.shareRetryAfter(ctx, id)
			l.recheckGit(ctx, id, status, &git)
		}
		if !clock.Sleep(ctx, time.Until(next)) {
			return
		}
	}
}

func (l *controlLoop) status(ctx context.Context, id string) (*pb.GetNodeStatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, statusInterval)
	defer cancel()
	node, err := l.Nodes.Node(id)
	if err != nil {
		return nil, err
	}
	return node.GetNodeStatus(ctx, &pb.GetNodeStatusRequest{SettingsDigest: knownFile(l.Store.State(), id), ClusterTimeMs: l.agreedTime()})
}
