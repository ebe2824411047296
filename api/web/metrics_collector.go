package web

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metric is a row of a collector. It reads its values from a subject, such as an environment.
type metric[T any] struct {
	name, help string
	// labels follow those of the subject.
	labels  []string
	collect func(T, series)
}

type number interface{ int | int64 | uint64 | float64 }

// gauge returns a metric with one series for each subject.
func gauge[T any, N number](name, help string, value func(T) N) metric[T] {
	return family(name, help, func(subject T, s series) { s.gauge(float64(value(subject))) })
}

// counter is like gauge.
func counter[T any, N number](name, help string, value func(T) N) metric[T] {
	return family(name, help, func(subject T, s series) { s.counter(float64(value(subject))) })
}

// family returns a metric with any number of series for each subject.
func family[T any](name, help string, collect func(T, series), labels ...string) metric[T] {
	return metric[T]{name: name, help: help, labels: labels, collect: collect}
}

// series sends the values of one metric of one subject.
type series struct {
	out  chan<- prometheus.Metric
	desc *prometheus.Desc
	// labels are the subject's label values.
	labels []string
	// start is when counters and histograms began to count. If it is zero, they began with the process.
	start time.Time
}

func (s series) gauge(value float64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(s.desc, prometheus.GaugeValue, value, slices.Concat(s.labels, labels)...)
}

func (s series) counter(value float64, labels ...string) {
	labels = slices.Concat(s.labels, labels)
	if s.start.IsZero() {
		s.out <- prometheus.MustNewConstMetric(s.desc, prometheus.CounterValue, value, labels...)
		return
	}
	s.out <- prometheus.MustNewConstMetricWithCreatedTimestamp(s.desc, prometheus.CounterValue, value, s.start, labels...)
}

func (s series) histogram(count uint64, sum float64, buckets map[float64]uint64, labels ...string) {
	labels = slices.Concat(s.labels, labels)
	if s.start.IsZero() {
		s.out <- prometheus.MustNewConstHistogram(s.desc, count, sum, buckets, labels...)
		return
	}
	s.out <- prometheus.MustNewConstHistogramWithCreatedTimestamp(s.desc, count, sum, buckets, s.start, labels...)
}

// subjects visits the subjects of one scrape, each with its label values.
type subjects[T any] func(visit func(subject T, labels ...string))

// single returns the subjects of a collector that has only one.
func single[T any](read func() T) subjects[T] {
	return func(visit func(T, ...string)) { visit(read()) }
}

// collector reads its metrics at each scrape.
type collector[T any] struct {
	subjects subjects[T]
	metrics  []metric[T]
	descs    []*prometheus.Desc // in the order of metrics
	start    time.Time          // as in series
}

// newCollector returns the collector of some metrics. labels names the labels that identify a subject.
func newCollector[T any](all subjects[T], labels []string, metrics ...metric[T]) *collector[T] {
	c := &collector[T]{subjects: all, metrics: metrics}
	for _, m := range metrics {
		c.descs = append(c.descs, prometheus.NewDesc(m.name, m.help, slices.Concat(labels, m.labels), nil))
	}
	return c
}

// newReplicatedCollector is like newCollector, for counters of the replicated state. They outlive the process, so a restart
// must look neither like a reset nor like a burst of events:
//
//   - They are hidden until the node has caught up, because it starts from its last snapshot.
//   - They have a fixed start time, which OTLP would otherwise take from the process. The state does not record when a
//     cluster was created, so the time is one that precedes every cluster.
func newReplicatedCollector[T any](node Node, all subjects[T], labels []string, metrics ...metric[T]) *collector[T] {
	onceCaughtUp := func(visit func(T, ...string)) {
		if node.Contact().CaughtUp {
			all(visit)
		}
	}
	c := newCollector(onceCaughtUp, labels, metrics...)
	c.start = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	return c
}

// Describe implements prometheus.Collector.
func (c *collector[T]) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range c.descs {
		out <- desc
	}
}

// Collect implements prometheus.Collector.
func (c *collector[T]) Collect(out chan<- prometheus.Metric) {
	c.subjects(func(subject T, labels ...string) {
		for i, m := range c.metrics {
			m.collect(subject, series{out: out, desc: c.descs[i], labels: labels, start: c.start})
		}
	})
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// secondsSince returns the age of a time of the replicated state. It is 0 if this node's clock is behind.
func secondsSince(atMs int64, now time.Time) float64 { return max(0, now.Sub(moment(atMs)).Seconds()) }
