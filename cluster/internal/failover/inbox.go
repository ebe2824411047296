package failover

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// Inbox is the queue from which raft's main loop takes its requests.
//
// Raft obeys a TimeoutNow request without checking term or suffrage, so a late one would depose a new leader. Inbox
// therefore checks its condition and delivers the request in one step, during which raft's term cannot change: no other
// request gets in, and no pre-vote gets out.
type Inbox struct {
	// Prepare, if set, returns the command that Raft gets in place of another node's. It runs while no other request can
	// get in, and must not change its argument. Set it before the first request.
	Prepare func(command any) any

	requests chan raft.RPC
	// turn is held during a delivery. It is a channel, so that waiting for it can be cancelled.
	turn   chan struct{}
	closed <-chan struct{}
}

// NewInbox returns an inbox that delivers requests until the channel is closed.
func NewInbox(closed <-chan struct{}) *Inbox {
	return &Inbox{requests: make(chan raft.RPC), turn: make(chan struct{}, 1), closed: closed}
}

// Requests returns the channel that raft consumes.
func (i *Inbox) Requests() <-chan raft.RPC { return i.requests }

// Offer hands raft the request of another node, within a time limit. It reports whether raft was too busy to take it.
func (i *Inbox) Offer(request raft.RPC, limit time.Duration) (busy bool) {
	if i.TryDeliver(request) { // the usual case needs no timer, which would wake another thread
		return false
	}
	expired := make(chan struct{})
	timer := time.AfterFunc(limit, func() { close(expired) })
	defer timer.Stop()
	if i.acquire(expired) {
		defer i.release()
		if i.send(expired, i.prepared(request)) {
			return false
		}
	}
	select {
	case <-i.closed:
		return false
	default:
		return true
	}
}

// TryDeliver hands raft the request of another node if raft takes it at once, and reports whether it did.
func (i *Inbox) TryDeliver(request raft.RPC) bool {
	select {
	case i.turn <- struct{}{}:
		defer i.release()
	default:
		return false
	}
	select {
	case i.requests <- i.prepared(request):
		return true
	default:
		return false
	}
}

func (i *Inbox) prepared(request raft.RPC) raft.RPC {
	if i.Prepare != nil {
		request.Command = i.Prepare(request.Command)
	}
	return request
}

// Hold keeps all other requests from raft until release is called. ok is false if the context ends first.
func (i *Inbox) Hold(ctx context.Context) (release func(), ok bool) {
	return i.release, i.acquire(ctx.Done())
}

// Call hands raft a request, and waits for the response. The context limits only the wait until raft takes the request.
// The caller holds the inbox.
func (i *Inbox) Call(ctx context.Context, command any, content io.Reader) (any, error) {
	responses := make(chan raft.RPCResponse, 1)
	if !i.send(ctx.Done(), raft.RPC{Command: command, Reader: content, RespChan: responses}) {
		return nil, cmp.Or(ctx.Err(), raft.ErrTransportShutdown)
	}
	select {
	case response := <-responses:
		return response.Response, response.Error
	case <-i.closed:
		return nil, raft.ErrTransportShutdown
	}
}

// AwaitTurn blocks while a TimeoutNow request is being delivered, or the inbox is held. Call it before sending a pre-vote.
func (i *Inbox) AwaitTurn() {
	if i.acquire(nil) {
		i.release()
	}
}

// TimeoutNow makes raft start an election if unchanged returns true, and reports whether it did.
func (i *Inbox) TimeoutNow(ctx context.Context, unchanged func() bool) bool {
	if !i.acquire(ctx.Done()) {
		return false
	}
	defer i.release()
	// Raft rejects a request without a command and changes nothing. Once it has taken this one, it is done with all earlier
	// ones, and unchanged sees their effects.
	if !i.send(ctx.Done(), localRequest(nil)) || !unchanged() {
		return false
	}
	return i.send(ctx.Done(), localRequest(&raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax}))
}

// localRequest returns a request whose response nobody reads.
func localRequest(command any) raft.RPC {
	return raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)}
}

func (i *Inbox) acquire(cancelled <-chan struct{}) bool {
	select {
	case i.turn <- struct{}{}:
		return true
	case <-cancelled:
	case <-i.closed:
	}
	return false
}

func (i *Inbox) release() { <-i.turn }

func (i *Inbox) send(cancelled <-chan struct{}, request raft.RPC) bool {
	select {
	case i.requests <- request:
		return true
	case <-cancelled:
	case <-i.closed:
	}
	return false
}
