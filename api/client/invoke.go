package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// These are the times for which a node is not tried again: after it could not be reached, did not answer, or could not
// help.
const (
	avoidUnreachable = 500 * time.Millisecond
	avoidSilent      = 5 * time.Second
	avoidUnhelpful   = 20 * time.Millisecond
)

// reasonDiskHangs is the refusal of a node that will not be able to help soon.
const reasonDiskHangs = "disk_hangs"

// lastAttempt is the remaining time below which a change is not attempted again.
const lastAttempt = 250 * time.Millisecond

// Invoke calls a method on one node, and then on the others for as long as another node could give a better result. Its
// errors are of type *Error.
func (c *Client) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	a := &attempts{
		client: c, started: time.Now(), silence: c.config.AttemptTimeout, options: opts,
		call: newCall(method, args, func() string { return NewRequestID(time.Now()) }),
	}
	for {
		done, err := a.next(ctx, reply)
		if done {
			return err
		}
	}
}

func (c *Client) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, bounded := ctx.Deadline(); bounded {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, c.config.Timeout)
}

// attempts is the state of one call that is tried at one node after the other.
type attempts struct {
	client  *Client
	call    call
	options []grpc.CallOption
	started time.Time
	// made counts the attempts that reached a node.
	made int
	// silence is how long the next node may take to answer.
	silence time.Duration
	// unknown is set once an attempt may have been executed.
	unknown bool
	// answered is set once a node answered that it cannot help now.
	answered bool
	// interrupted is set once an attempt ended without an answer.
	interrupted bool
	// lost is the time since which no node could be reached, or zero if one can.
	lost time.Time
	last error
}

// next makes one attempt. done is true if no other attempt follows.
func (a *attempts) next(ctx context.Context, reply any) (done bool, err error) {
	if ctx.Err() != nil {
		return true, a.ended(ctx)
	}
	if a.tooLate(ctx) {
		return true, a.failure(ErrNoLeader)
	}
	nodes, fresh := a.client.pool.candidates(time.Now())
	node, conn, err := a.client.connect(ctx, nodes)
	if err != nil {
		return a.unreachable(ctx, fresh, err)
	}
	defer node.release(conn)
	a.lost = time.Time{}
	authorized, err := a.client.authorize(ctx)
	if err != nil {
		a.last = err
		return true, a.failure(ErrRefused)
	}
	a.made++
	if a.made < len(a.client.config.Addresses) {
		authorized = metadata.AppendToOutgoingContext(authorized, connection.FailFastHeader, "true")
	}
	attempt, cancel := a.limit(authorized)
	var trailer metadata.MD
	err = conn.Invoke(attempt, a.call.method, a.call.message, reply, append(slices.Clip(a.options), grpc.Trailer(&trailer))...)
	silent := attempt.Err() != nil && ctx.Err() == nil
	cancel()
	if err == nil {
		a.client.pool.prefer(node)
		if faster := trailer.Get(connection.PreferTrailer); len(faster) > 0 && slices.Contains(a.client.config.Addresses, faster[0]) {
			a.client.pool.hint(faster[0], time.Now())
		}
		return true, nil
	}
	if done, err := a.failed(ctx, node, silent, err); done {
		return true, err
	}
	if len(a.client.config.Addresses) == 1 {
		// The address may be that of a load balancer, which leads each connection to one node and the next to another.
		node.retire(conn)
	}
	return false, nil
}

// limit bounds one attempt. A change that cannot be repeated gets all the time, because no other node could be asked.
func (a *attempts) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.call.effect == once {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, a.silence)
}

// tooLate reports whether the deadline would probably end another attempt. If it is certain until now that nothing was
// executed, that is a better result than an unknown outcome.
func (a *attempts) tooLate(ctx context.Context) bool {
	deadline, _ := ctx.Deadline()
	budget := deadline.Sub(a.started)
	return a.answered && !a.unknown && a.call.effect != reads && time.Until(deadline) < min(lastAttempt, budget/4)
}

// unreachable decides whether another attempt follows one that could not connect. It pauses if all nodes are avoided.
func (a *attempts) unreachable(ctx context.Context, fresh bool, err error) (bool, error) {
	if errors.Is(err, ErrClosed) {
		return true, a.failure(ErrClosed)
	}
	now := time.Now()
	if ctx.Err() != nil {
		return true, a.ended(ctx)
	}
	a.last = err
	if a.lost.IsZero() {
		a.lost = now
	}
	if giveUp := a.client.config.GiveUp; giveUp >= 0 && now.Sub(a.lost) >= giveUp {
		return true, a.unreachableFor(ctx)
	}
	if !fresh {
		pause(ctx, now.Sub(a.started))
	}
	return false, nil
}

// failed decides whether another attempt follows a failed one.
func (a *attempts) failed(ctx context.Context, node *endpoint, silent bool, err error) (bool, error) {
	a.last = err
	opinion := judge(err)
	if a.call.effect != reads && (opinion == unclear || opinion == broken || opinion == open) {
		a.unknown = true
	}
	switch {
	case opinion == open && a.call.effect != reads:
		return true, a.failure(ErrUndecided)
	case opinion.refused():
		a.unknown = a.unknown && opinion != decided
		return true, a.failure(ErrRefused)
	case ctx.Err() != nil:
		if errors.Is(ctx.Err(), context.DeadlineExceeded) { // the next call should not hang on the same node
			a.client.moveOn(node, false, err)
		}
		return true, a.ended(ctx)
	case opinion == broken, opinion == unclear && a.call.effect == once:
		return true, a.failure(ErrFailed)
	}
	now := time.Now()
	a.answered = a.answered || (opinion == elsewhere && status.Code(err) != codes.ResourceExhausted)
	if silent {
		a.silence *= 2
	}
	a.client.moveOn(node, silent, err)
	a.client.config.Logger.Debug("trying again", "method", a.call.method, "address", node.address, "error", err)
	// A node whose process exits is replaced within milliseconds, and the other nodes hold the call until then.
	firstBreak := opinion == unclear && !a.interrupted
	a.interrupted = a.interrupted || firstBreak
	if !firstBreak {
		pause(ctx, now.Sub(a.started))
	}
	return false, nil
}

// moveOn avoids a node that could not help, and turns to the leader if the node's answer names one.
func (c *Client) moveOn(node *endpoint, silent bool, err error) {
	now := time.Now()
	rest := avoidUnhelpful
	if silent || ReasonOf(err) == reasonDiskHangs {
		rest = avoidSilent
	}
	c.pool.avoid(node, now.Add(rest))
	if leader := leaderHint(err); leader != "" && leader != node.address && c.config.mayFollow(leader) {
		c.pool.hint(leader, now)
	}
}

// ended returns the error of a call whose context ended.
func (a *attempts) ended(ctx context.Context) error {
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return a.failure(ErrCanceled)
	case a.answered && !a.unknown:
		return a.failure(ErrNoLeader)
	case !a.lost.IsZero() && !a.unknown:
		return a.unreachableFor(ctx)
	}
	return a.failure(ErrTimeout)
}

// unreachableFor returns the error of a call for which no node could be reached, with the reason if one is found.
func (a *attempts) unreachableFor(ctx context.Context) error {
	config := a.client.config
	if why := (connection.Target{Addresses: config.Addresses, TLS: config.TLS, CertFile: config.CertFile}).Diagnose(ctx); why != nil {
		a.last = why
	}
	return a.failure(ErrUnreachable)
}

func (a *attempts) failure(reason error) error {
	failure := &Error{Method: a.call.method, RequestID: a.call.requestID, Reason: reason, Cause: a.last}
	// If the caller supplied the request id, an earlier call with that id may have been executed, so the outcome is
	// Unknown (I3). ErrRefused is the exception; see NotExecuted.
	unresolved := a.call.repeated && !errors.Is(reason, ErrRefused)
	if a.unknown || unresolved {
		failure.Outcome = Unknown
	}
	return failure
}
