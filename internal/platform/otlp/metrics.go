package otlp

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	bridge "go.opentelemetry.io/contrib/bridges/prometheus"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
)

// lastExportTimeout limits how long an unreachable collector delays the end of a node.
const lastExportTimeout = 2 * time.Second

// runbookNames maps Prometheus names to the OpenTelemetry names that Honua.Server's runbook gives these metrics. All others
// keep their Prometheus names.
var runbookNames = map[string]string{
	"honua_gitops_reconciliations_total":         "honua.gitops.reconciliations.total",
	"honua_gitops_reconciliations_success":       "honua.gitops.reconciliations.success",
	"honua_gitops_reconciliations_failure":       "honua.gitops.reconciliations.failure",
	"honua_gitops_reconciliation_duration":       "honua.gitops.reconciliation.duration",
	"honua_gitops_deployments_pending":           "honua.gitops.deployments.pending",
	"honua_gitops_deployments_awaiting_approval": "honua.gitops.deployments.awaiting_approval",
	"honua_gitops_approval_timeout":              "honua.gitops.approval.timeout",
}

// ExportMetrics sends the metrics of a gatherer at intervals, and once more when the context ends. It returns at once unless
// OTEL_METRICS_EXPORTER lists otlp. An error means that the other variables are invalid; a failed export is only logged.
func ExportMetrics(ctx context.Context, c Config, source prometheus.Gatherer) error {
	if !c.Exports(Metrics, false) {
		return nil
	}
	const temporality = "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE"
	if preference := c.keyword(temporality); preference != "" && preference != "cumulative" {
		c.ignore(temporality, preference, "cumulative")
	}
	exporter, err := c.newMetricExporter(ctx)
	if err != nil {
		return err
	}
	producer := bridge.NewMetricProducer(bridge.WithGatherer(renamingGatherer{source, c.Logger}))
	reader := metric.NewPeriodicReader(clusterExporter{exporter, c}, metric.WithProducer(producer))
	provider := metric.NewMeterProvider(metric.WithReader(reader), metric.WithResource(c.Resource(ctx)))
	<-ctx.Done()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastExportTimeout)
	defer cancel()
	if err := provider.Shutdown(ctx); err != nil {
		c.Logger.WarnContext(ctx, "the last metrics were not sent", "error", err)
	}
	return nil
}

func (c Config) newMetricExporter(ctx context.Context) (metric.Exporter, error) {
	if c.UsesGRPC(Metrics) {
		return otlpmetricgrpc.New(ctx)
	}
	return otlpmetrichttp.New(ctx)
}

// renamingGatherer applies runbookNames.
type renamingGatherer struct {
	source prometheus.Gatherer
	logger *slog.Logger
}

// Gather never fails, because the bridge would drop all metrics for one broken collector.
func (g renamingGatherer) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.source.Gather()
	if err != nil {
		g.logger.Warn("some metrics were not collected", "error", err)
	}
	for _, family := range families {
		if name, ok := runbookNames[family.GetName()]; ok {
			family.Name = &name
		}
	}
	return families, nil
}

// clusterExporter names the cluster in each export. It also logs its own failures, because the library would pass them to
// the process's one handler, which is that of traces.
type clusterExporter struct {
	metric.Exporter
	config Config
}

// Export implements metric.Exporter.
func (e clusterExporter) Export(ctx context.Context, metrics *metricdata.ResourceMetrics) error {
	if e.config.ClusterID() == "" { // the node would be a cluster of its own, whose end is an outage
		return nil
	}
	named := &metricdata.ResourceMetrics{Resource: e.config.InCluster(metrics.Resource), ScopeMetrics: metrics.ScopeMetrics}
	if err := e.Exporter.Export(ctx, named); err != nil {
		e.config.Logger.WarnContext(ctx, "metrics were not sent", "error", err)
	}
	return nil
}
