package tracing

import (
	"context"
	"crypto/sha256"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"
)

// Subject identifies a trace. There is one trace for each commit in each environment, from the poll that found the
// commit to its activation.
type Subject struct {
	// ClusterID distinguishes clusters that follow the same repository.
	ClusterID   string
	Environment string
	Commit      string
}

// hash returns the bytes for the identifiers of a trace. Every node computes the same identifiers from the subject
// alone. No data about traces is replicated, and a node that activates a content much later than the others still adds
// to the same trace.

func (s Subject) hash(kind string) [sha256.Size]byte {
	return sha256.Sum256([]byte(strings.Join([]string{kind, s.ClusterID, s.Environment, s.Commit}, "\x00")))
}

// TraceID returns the trace of the subject.
func (s Subject) TraceID() (id trace.TraceID) {
	sum := s.hash("trace")
	copy(id[:], sum[:])
	return id
}

// RootID returns the id of the trace's first span, which is the parent of all others.
func (s Subject) RootID() (id trace.SpanID) {
	sum := s.hash("root")
	copy(id[:], sum[:])
	return id
}

// Context returns a context whose new spans are directly below the root.
func (s Subject) Context(ctx context.Context) context.Context {
	return trace.ContextWithRemoteSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: s.TraceID(), SpanID: s.RootID(), TraceFlags: trace.FlagsSampled, Remote: true,
	}))
}

// Join returns the context itself if it already has a span, and otherwise the same as Context.
func (s Subject) Join(ctx context.Context) context.Context {
	if trace.SpanContextFromContext(ctx).IsValid() {
		return ctx
	}
	return s.Context(ctx)
}

// Attributes returns the attributes that every span of the subject has, followed by more.
func (s Subject) Attributes(more ...attribute.KeyValue) trace.SpanStartEventOption {
	return trace.WithAttributes(append(more, attribute.String("honua.environment", s.Environment), attribute.String("honua.commit", s.Commit))...)
}

type rootKey struct{}

// StartRoot begins the root span. The options can contain an earlier time.
func (s Subject) StartRoot(ctx context.Context, tracer trace.Tracer, name string, options ...trace.SpanStartOption) trace.Span {
	_, span := tracer.Start(context.WithValue(ctx, rootKey{}, s), name, append(options, trace.WithNewRoot())...)
	return span
}
