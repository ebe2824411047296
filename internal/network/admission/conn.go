package admission

import (
	"context"
	"io"
	"sync/atomic"
)

// Conn wraps a connection to a database, so that a request does not keep its turn while it waits for an answer.
type Conn struct {
	Reader io.Reader
	Writer io.Writer

	// user is atomic because a driver may drain a broken connection in another goroutine.
	user atomic.Pointer[visit]
}

// Attach makes the request of ctx the connection's user, until Detach.
func (c *Conn) Attach(ctx context.Context) { c.user.Store(visitOf(ctx)) }

// Detach leaves the connection without a user.
func (c *Conn) Detach() { c.user.Store(nil) }

// Write ends the user's turn, because the answer takes at least a round trip.
func (c *Conn) Write(p []byte) (int, error) {
	if turn := c.user.Load().currentTurn(); turn != nil {
		turn.limiter.leave(turn)
	}
	return c.Writer.Write(p)
}

// Read lets the user's turn expire if no data arrive within a short turn. They have usually arrived already, so ending
// the turn for each read would only add thread switches.
func (c *Conn) Read(p []byte) (int, error) {
	if turn := c.user.Load().currentTurn(); turn != nil {
		expires := turn.expires.Load()
		turn.expires.Store(min(expires, turn.limiter.now()+int64(turnLength)))
		defer turn.expires.Store(expires)
	}
	return c.Reader.Read(p)
}
