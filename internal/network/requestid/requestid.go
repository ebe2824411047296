// Package requestid carries the id of a change from the admin API to the leader, for changes that are more than one command.
package requestid

import "context"

// Request identifies a change, so that it is executed at most once (I3).
type Request struct {
	ID string
	// IssuedAt is the time of the caller's first attempt, in Unix milliseconds.
	IssuedAt int64
}

type key struct{}

// With returns a context for the work of a request.
func With(ctx context.Context, r Request) context.Context { return context.WithValue(ctx, key{}, r) }

// From returns the request of a context, or the zero value.
func From(ctx context.Context) Request {
	r, _ := ctx.Value(key{}).(Request)
	return r
}
