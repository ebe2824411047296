// Package otlp exports a node's metrics with OpenTelemetry's protocol, and has what that shares with the export of traces.
// OpenTelemetry's own environment variables configure both, such as OTEL_EXPORTER_OTLP_ENDPOINT. As their specification
// says, an empty variable is unset, keywords are case-insensitive, and an invalid value is logged and ignored.
package otlp

import (
	"context"
	"log/slog"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
)

// Config describes the node that exports.
type Config struct {
	NodeID, Version string
	// ClusterID returns "" until the node belongs to a cluster.
	ClusterID func() string
	// Getenv reads an environment variable.
	Getenv func(name string) string
	Logger *slog.Logger
}

// Signal is a kind of telemetry, as it is spelled in the names of variables.
type Signal string

// The signals that a node exports.
const (
	Traces  Signal = "TRACES"
	Metrics Signal = "METRICS"
)

// keyword returns the value of a variable that has one of a few words.
func (c Config) keyword(name string) string {
	return strings.ToLower(strings.TrimSpace(c.Getenv(name)))
}

func (c Config) ignore(name, value, supported string) {
	c.Logger.Warn("an OpenTelemetry variable has an unsupported value, which is ignored", "variable", name, "value", value, "supported", supported)
}

// Exports reports whether the variables ask for a signal over OTLP. byDefault applies if they name no supported exporter.
func (c Config) Exports(signal Signal, byDefault bool) bool {
	if c.keyword("OTEL_SDK_DISABLED") == "true" {
		return false
	}
	variable := "OTEL_" + string(signal) + "_EXPORTER"
	exports := byDefault
	for name := range strings.SplitSeq(c.keyword(variable), ",") {
		name = strings.TrimSpace(name)
		switch {
		case name == "otlp":
			return true
		case name == "none":
			exports = false
		case name == "" || (name == "prometheus" && signal == Metrics): // /metrics is always served
		default:
			c.ignore(variable, name, "otlp, none")
		}
	}
	return exports
}

// UsesGRPC reports whether a signal is exported over gRPC instead of HTTP.
func (c Config) UsesGRPC(signal Signal) bool {
	for _, variable := range []string{"OTEL_EXPORTER_OTLP_" + string(signal) + "_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL"} {
		protocol := c.keyword(variable)
		switch protocol {
		case "":
		case "grpc", "http/protobuf":
			return protocol == "grpc"
		default:
			c.ignore(variable, protocol, "grpc, http/protobuf")
		}
	}
	return false
}

// Resource returns the attributes that identify the node within its cluster. OTEL_SERVICE_NAME and
// OTEL_RESOURCE_ATTRIBUTES override them.
func (c Config) Resource(ctx context.Context) *resource.Resource {
	defaults := resource.WithAttributes(
		attribute.String("service.name", "honua"),
		attribute.String("service.instance.id", c.NodeID),
		attribute.String("service.version", c.Version),
	)
	node, err := resource.New(ctx, resource.WithTelemetrySDK(), defaults, resource.WithFromEnv())
	if err != nil { // the result has the other attributes
		c.Logger.WarnContext(ctx, "a part of OTEL_RESOURCE_ATTRIBUTES is invalid, and is ignored", "error", err)
	}
	return node
}

// InCluster adds the cluster's id as service.namespace, unless the variables set that. The nodes of two clusters may have
// the same names, and would then write the same series. Call it for each export, because a new node has no cluster yet.
func (c Config) InCluster(node *resource.Resource) *resource.Resource {
	namespace := attribute.String("service.namespace", c.ClusterID())
	return resource.NewWithAttributes(node.SchemaURL(), append([]attribute.KeyValue{namespace}, node.Attributes()...)...)
}
