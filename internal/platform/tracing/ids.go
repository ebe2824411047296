package tracing

import (
	"context"
	"crypto/rand"

	"go.opentelemetry.io/otel/trace"
)

// identifiers gives the root span of a subject the ids that belong to the subject. All other spans get random ids.
type identifiers struct{}

// NewIDs returns the ids of a trace and of its first span.
func (identifiers) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	if s, ok := ctx.Value(rootKey{}).(Subject); ok {
		return s.TraceID(), s.RootID()
	}
	var id trace.TraceID
	_, _ = rand.Read(id[:]) // crypto/rand.Read never fails
	return id, newSpanID()
}

// NewSpanID returns the id of a span that has a parent.
func (identifiers) NewSpanID(context.Context, trace.TraceID) trace.SpanID { return newSpanID() }

func newSpanID() (id trace.SpanID) {
	_, _ = rand.Read(id[:]) // crypto/rand.Read never fails
	return id
}
