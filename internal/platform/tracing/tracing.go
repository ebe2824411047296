// Package tracing sends OpenTelemetry traces over OTLP. OpenTelemetry's own environment variables say where, such as
// OTEL_EXPORTER_OTLP_ENDPOINT and OTEL_EXPORTER_OTLP_PROTOCOL.
package tracing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"

	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/grpc/stats"
)

// scope is the name of the instrumentation in all spans.
const scope = "github.com/honua-io/honua-gitops"

// ErrProtocol means that OTEL_EXPORTER_OTLP_PROTOCOL names an unsupported protocol.
var ErrProtocol = errors.New("OTEL_EXPORTER_OTLP_PROTOCOL: grpc and http/protobuf are possible")

// Config describes the node that sends the traces.
type Config struct {
	NodeID, Version string
	// LookupEnv reads an environment variable.
	LookupEnv func(name string) (string, bool)
	Logger    *slog.Logger
}

// Traces creates spans and sends them. The zero value creates none.
type Traces struct {
	provider *sdk.TracerProvider
}

// New prepares to send traces, without a connection. If the receiver cannot be reached later, its spans are lost, and
// the log says so.
func New(ctx context.Context, c Config) (*Traces, error) {
	exporter, err := newExporter(ctx, c)
	if err != nil {
		return nil, err
	}
	about, err := resource.New(ctx, resource.WithTelemetrySDK(), resource.WithAttributes(
		attribute.String("service.name", "honua"), attribute.String("service.instance.id", c.NodeID), attribute.String("service.version", c.Version),
	), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	// The library reports errors while it sends through this handler, which belongs to the whole process.
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { c.Logger.Warn("traces were not sent", "error", err) }))
	return &Traces{provider: sdk.NewTracerProvider(sdk.WithBatcher(exporter), sdk.WithResource(about), sdk.WithIDGenerator(identifiers{}))}, nil
}

func newExporter(ctx context.Context, c Config) (sdk.SpanExporter, error) {
	protocol, _ := c.LookupEnv("OTEL_EXPORTER_OTLP_PROTOCOL")
	if only, ok := c.LookupEnv("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"); ok {
		protocol = only
	}
	switch protocol {
	case "", "http/protobuf":
		return otlptracehttp.New(ctx)
	case "grpc":
		return otlptracegrpc.New(ctx)
	default:
		return nil, fmt.Errorf("%w, not %q", ErrProtocol, protocol)
	}
}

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
