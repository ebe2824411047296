package web

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// errConfig says that a configuration of this package cannot be used.
var errConfig = errors.New("invalid web configuration")

// MetricsConfig is what Metrics needs.
type MetricsConfig struct {
	// Node is the node whose metrics are exported. Required.
	Node Node
	// Version, Commit and Go describe the build.
	Version, Commit, Go string
	// Now is the cluster clock, for the ages of replicated records. Default time.Now.
	Now func() time.Time
	// HasLayer reports whether the node serves a layer. The series of other layers are deleted. If it is nil, they stay.
	HasLayer func(environment, id string) bool
	// Share, if set, is called once with the source of all that a scrape returns, for another exporter.
	Share func(prometheus.Gatherer)
}

// Metrics has the metrics of a node: those that it counts itself, and those
// that it reads from the replicated state at each scrape. Deployments are
// counted in replicated state, so that every node exports the same values and a
// leader change neither loses nor doubles one.
type Metrics struct {
	node     Node
	registry *prometheus.Registry
	requests *requestMetrics
	queues   admission.Stats
	git      *gitMetrics
	denied   *prometheus.CounterVec
	webhooks *prometheus.CounterVec
}

// NewMetrics makes a node's registry. Its error wraps errConfig.
func NewMetrics(cfg MetricsConfig) (*Metrics, error) {
	if cfg.Node == nil {
		return nil, fmt.Errorf("%w: Node is required", errConfig)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	m := &Metrics{node: cfg.Node, registry: prometheus.NewRegistry(), requests: newRequestMetrics(cfg.HasLayer), git: newGitMetrics(), denied: newDenied(), webhooks: newWebhooks()}
	parts := []prometheus.Collector{
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		newDeploymentCounters(cfg.Node), newDeploymentCollector(cfg.Node, cfg.Now), newCaptureCollector(cfg.Node, cfg.Now),
		newServingCollector(cfg.Node), newDriftCollector(cfg.Node), newRaftCollector(cfg.Node),
		newDeliveryCollector(cfg.Node), newNotificationCollector(cfg.Node, cfg.Now),
		m.denied, m.webhooks, buildInfo(cfg),
	}
	parts = append(parts, m.requests.collectors(&m.queues)...)
	parts = append(parts, m.git.collectors()...)
	for _, part := range parts {
		if err := m.Register(part); err != nil {
			return nil, err
		}
	}
	if cfg.Share != nil {
		cfg.Share(prometheus.GathererFunc(m.gather))
	}
	return m, nil
}

// Register adds the metrics of another package, such as those of raft itself.
func (m *Metrics) Register(c prometheus.Collector) error {
	if err := m.registry.Register(c); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	return nil
}

// Handler answers scrapes, at most four at once. It never speaks OpenMetrics,
// which would add _total to counters that alert rules name without it.
func (m *Metrics) Handler() http.Handler {
	scrape := promhttp.HandlerFor(prometheus.GathererFunc(m.gather), promhttp.HandlerOpts{
		MaxRequestsInFlight: 4,
		Timeout:             10 * time.Second,
		ErrorHandling:       promhttp.ContinueOnError,
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { scrape.ServeHTTP(retryAfterWriter{w}, r) })
}

// retryAfterWriter tells a client that is turned away when to come back.
type retryAfterWriter struct{ http.ResponseWriter }

func (w retryAfterWriter) WriteHeader(status int) {
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "2")
	}
	w.ResponseWriter.WriteHeader(status)
}

func newDenied() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "honua_api_denied_calls_total", Help: "Denied admin API calls, by whether the caller was authenticated (known) or not (unknown).",
	}, []string{"caller"})
}

// ObserveDenial counts one denied call of the admin API.
func (m *Metrics) ObserveDenial(known bool) {
	caller := "unknown"
	if known {
		caller = "known"
	}
	m.denied.WithLabelValues(caller).Inc()
}

func newWebhooks() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "honua_webhook_deliveries_total", Help: "Deliveries to /webhooks/git, by provider and result.",
	}, []string{"provider", "result"})
}

// ObserveWebhook counts one delivery. Both arguments must come from a fixed set of names, because each makes a time
// series.
func (m *Metrics) ObserveWebhook(provider, result string) {
	m.webhooks.WithLabelValues(provider, result).Inc()
}

func buildInfo(cfg MetricsConfig) prometheus.Collector {
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "honua_build_info", Help: "Always 1; the labels describe the build.",
		ConstLabels: prometheus.Labels{"version": cfg.Version, "commit": cfg.Commit, "go_version": cfg.Go},
	})
	info.Set(1)
	return info
}
