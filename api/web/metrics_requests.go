package web

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// Request describes one request for features, for the metrics.
type Request struct {
	// Route is the kind of resource, such as items.
	Route string
	// Environment and Collection are configured names or empty. They are never other texts from a request.
	Environment string
	Collection  string
	// Method is GET, HEAD, OPTIONS or other.
	Method string
	Status int
	// Aborted means that the answer was cut off after its status had been sent.
	Aborted  bool
	Duration time.Duration
}

// countedCollections limits the number of series of an environment with very
// many layers. Further layers are counted together, as otherCollections.
const (
	countedCollections = 500
	otherCollections   = "(others)"
)

// requestMetrics counts requests for features.
type requestMetrics struct {
	duration   *prometheus.HistogramVec
	collection *prometheus.CounterVec
	aborted    *prometheus.CounterVec

	// hasLayer is MetricsConfig.HasLayer.
	hasLayer func(environment, id string) bool

	mu sync.Mutex
	// known has, by collection, the environments in which it has series.
	known map[string][]string
}

func newRequestMetrics(hasLayer func(environment, id string) bool) *requestMetrics {
	return &requestMetrics{
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "honua_ogc_request_duration_seconds", Help: "Duration of OGC API requests.",
			Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}, []string{"environment", "route", "method", "status"}),
		collection: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "honua_ogc_collection_requests_total", Help: "Requests by collection; collections beyond the first 500 are counted together.",
		}, []string{"environment", "collection", "status"}),
		aborted: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "honua_ogc_aborted_responses_total", Help: "Responses that were aborted after their status code had been sent.",
		}, []string{"environment", "route"}),
		hasLayer: hasLayer, known: map[string][]string{},
	}
}

func (r *requestMetrics) collectors(queues *admission.Stats) []prometheus.Collector {
	return []prometheus.Collector{
		r.duration, r.collection, r.aborted,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "honua_ogc_queued_requests", Help: "Requests of readers that are waiting for a CPU, a build or a database connection.",
		}, func() float64 { return float64(queues.Queued.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "honua_ogc_queued_seconds_total", Help: "Time that requests of readers have spent in queues. Its rate is the mean number of waiting requests.",
		}, func() float64 { return float64(queues.WaitedMicroseconds.Load()) / 1e6 }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "honua_ogc_refused_requests_total", Help: "Requests of readers that got 503 because the node was busy.",
		}, func() float64 { return float64(queues.Refused.Load()) }),
	}
}

// ObserveRequest counts one request for features.
func (m *Metrics) ObserveRequest(r Request) {
	code := strconv.Itoa(r.Status)
	m.requests.duration.WithLabelValues(r.Environment, r.Route, r.Method, code).Observe(r.Duration.Seconds())
	if r.Collection != "" {
		m.requests.collectionCounter(r.Environment, r.Collection, code).Inc()
	}
	if r.Aborted {
		m.requests.aborted.WithLabelValues(r.Environment, r.Route).Inc()
	}
}

func (r *requestMetrics) collectionCounter(environment, collection, code string) prometheus.Counter {
	r.mu.Lock()
	defer r.mu.Unlock()
	environments, isKnown := r.known[collection]
	switch {
	case !isKnown && len(r.known) >= countedCollections:
		collection = otherCollections
	case !slices.Contains(environments, environment):
		r.known[collection] = append(environments, environment)
	}
	return r.collection.WithLabelValues(environment, collection, code)
}

// forgetDeletedLayers deletes the series of layers that are no longer served, which makes room for new ones.
func (r *requestMetrics) forgetDeletedLayers() {
	if r.hasLayer == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for collection, environments := range r.known {
		r.known[collection] = slices.DeleteFunc(environments, func(environment string) bool {
			if r.hasLayer(environment, collection) {
				return false
			}
			r.collection.DeletePartialMatch(prometheus.Labels{"environment": environment, "collection": collection})
			return true
		})
		if len(r.known[collection]) == 0 {
			delete(r.known, collection)
		}
	}
}
