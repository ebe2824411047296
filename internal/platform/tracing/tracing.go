// Package tracing sends OpenTelemetry traces over OTLP. OpenTelemetry's own environment variables say where, such as
// OTEL_EXPORTER_OTLP_ENDPOINT and OTEL_EXPORTER_OTLP_PROTOCOL.
package tracing

import (
	"context"
	"path"

	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/grpc/stats"

	"github.com/honua-io/honua-gitops/internal/platform/otlp"
)

// scope is the name of the instrumentation in all spans.
const scope = "github.com/honua-io/honua-gitops"

// Traces creates spans and sends them. The zero value creates none.
type Traces struct {
	provider *sdk.TracerProvider
}

// New prepares to send traces, without a connection. If the receiver cannot be reached later, its spans are lost, and
// the log says so. If the variables turn traces off, the result creates no spans.
func New(ctx context.Context, c otlp.Config) (*Traces, error) {
	if !c.Exports(otlp.Traces, true) {
		return &Traces{}, nil
	}
	exporter, err := newExporter(ctx, c)
	if err != nil {
		return nil, err
	}
	// The library reports errors while it sends through this handler, which belongs to the whole process.
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { c.Logger.Warn("traces were not sent", "error", err) }))
	batcher := sdk.WithBatcher(clusterExporter{exporter, c})
	return &Traces{provider: sdk.NewTracerProvider(batcher, sdk.WithResource(c.Resource(ctx)), sdk.WithIDGenerator(identifiers{}))}, nil
}

func newExporter(ctx context.Context, c otlp.Config) (sdk.SpanExporter, error) {
	if c.UsesGRPC(otlp.Traces) {
		return otlptracegrpc.New(ctx)
	}
	return otlptracehttp.New(ctx)
}

// clusterExporter names the cluster in each export, so that a node is the same source for traces as for metrics.
type clusterExporter struct {
	sdk.SpanExporter
	config otlp.Config
}

// ExportSpans implements sdk.SpanExporter.
func (e clusterExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	if len(spans) == 0 {
		return nil
	}
	source := e.config.InCluster(spans[0].Resource()) // all spans are from one provider
	named := make([]sdk.ReadOnlySpan, len(spans))
	for i, span := range spans {
		named[i] = clusterSpan{span, source}
	}
	return e.SpanExporter.ExportSpans(ctx, named)
}

type clusterSpan struct {
	sdk.ReadOnlySpan
	source *resource.Resource
}

// Resource implements sdk.ReadOnlySpan.
func (s clusterSpan) Resource() *resource.Resource { return s.source }

func (t *Traces) tracers() trace.TracerProvider {
	if t == nil || t.provider == nil {
		return noop.NewTracerProvider()
	}
	return t.provider
}

// Tracer returns a tracer that creates spans.
func (t *Traces) Tracer() trace.Tracer { return t.tracers().Tracer(scope) }

// Enabled reports whether traces are sent.
func (t *Traces) Enabled() bool { return t != nil && t.provider != nil }

// Server returns the handler that traces the calls to a gRPC server.
func (t *Traces) Server() stats.Handler { return otelgrpc.NewServerHandler(t.grpcOptions()...) }

// Client returns the handler for a connection to another node, which continues the caller's trace there.
func (t *Traces) Client() stats.Handler { return otelgrpc.NewClientHandler(t.grpcOptions()...) }

func (t *Traces) grpcOptions() []otelgrpc.Option {
	return []otelgrpc.Option{
		otelgrpc.WithTracerProvider(t.tracers()), otelgrpc.WithPropagators(propagation.TraceContext{}),
		otelgrpc.WithFilter(func(info *stats.RPCTagInfo) bool { return !heartbeat(path.Base(info.FullMethodName)) }),
	}
}

// heartbeat reports whether a method is called all the time, so that its traces would be useless. Nodes call these
// methods about every second.
func heartbeat(method string) bool {
	switch method {
	case "GetNodeStatus", "GetStateHash", "GetPeerState", "Check", "Watch":
		return true
	}
	return false
}

// Close sends the remaining spans, until the context ends.
func (t *Traces) Close(ctx context.Context) error {
	if !t.Enabled() {
		return nil
	}
	return t.provider.Shutdown(ctx)
}

// End ends a span, and records the error if there is one.
func End(span trace.Span, err error, options ...trace.SpanEndOption) {
	if err != nil {
		span.RecordError(err)
		span.SetStatus(codes.Error, err.Error())
	}
	span.End(options...)
}

// None returns a tracer that creates no spans.
func None() trace.Tracer { return noop.NewTracerProvider().Tracer(scope) }
