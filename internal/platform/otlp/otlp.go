// Package otlp exports a node's metrics with OpenTelemetry's protocol, and has what that shares with the export of traces.
// OpenTelemetry's own environment variables configure both, such as OTEL_EXPORTER_OTLP_ENDPOINT.
package otlp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
)

// ErrProtocol means that OTEL_EXPORTER_OTLP_PROTOCOL names an unsupported protocol.
var ErrProtocol = errors.New("OTEL_EXPORTER_OTLP_PROTOCOL: grpc and http/protobuf are possible")

// Config describes the node that exports.
type Config struct {
	NodeID, Version string
	// LookupEnv reads an environment variable.
	LookupEnv func(name string) (string, bool)
	Logger    *slog.Logger
}

// Signal is a kind of telemetry, as it is spelled in the names of variables.
type Signal string

// The signals that a node exports.
const (
	Traces  Signal = "TRACES"
	Metrics Signal = "METRICS"
)

// UsesGRPC reports whether a signal is exported over gRPC instead of HTTP. Its error wraps ErrProtocol.
func (c Config) UsesGRPC(signal Signal) (bool, error) {
	protocol, _ := c.LookupEnv("OTEL_EXPORTER_OTLP_PROTOCOL")
	if own, ok := c.LookupEnv("OTEL_EXPORTER_OTLP_" + string(signal) + "_PROTOCOL"); ok {
		protocol = own
	}
	switch protocol {
	case "", "http/protobuf":
		return false, nil
	case "grpc":
		return true, nil
	}
	return false, fmt.Errorf("%w, not %q", ErrProtocol, protocol)
}

// Resource returns the attributes that identify the node. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override them.
func (c Config) Resource(ctx context.Context) (*resource.Resource, error) {
	defaults := resource.WithAttributes(
		attribute.String("service.name", "honua"),
		attribute.String("service.instance.id", c.NodeID),
		attribute.String("service.version", c.Version),
	)
	node, err := resource.New(ctx, resource.WithTelemetrySDK(), defaults, resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	return node, nil
}
