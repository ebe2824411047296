package web

import "github.com/prometheus/client_golang/prometheus"

// ColumnIndexes describes the column indexes of a node's data files.
type ColumnIndexes struct {
	Open          int   // in use by queries
	Bytes         int64 // of those
	Pending       int   // builds that wait or run
	Built, Failed int64 // since the node started
}

// columnCollector has the metrics of column indexes.
type columnCollector struct {
	columns func() ColumnIndexes

	open, size, pending, builds *prometheus.Desc
}

// NewColumnCollector makes the metrics of what columns returns at each scrape.
func NewColumnCollector(columns func() ColumnIndexes) prometheus.Collector {
	d := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("honua_column_index_"+name, help, labels, nil)
	}
	return &columnCollector{
		columns: columns,
		open:    d("open_files", "Column indexes that are open for queries."),
		size:    d("size_bytes", "Size on disk of the open column indexes."),
		pending: d("builds_pending", "Column indexes that are queued or being built."),
		builds:  d("builds_total", "Column index builds, by result: built or failed.", "result"),
	}
}

// Describe sends the descriptions.
func (c *columnCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.open, c.size, c.pending, c.builds} {
		out <- d
	}
}

// Collect sends the numbers of one moment.
func (c *columnCollector) Collect(out chan<- prometheus.Metric) {
	now := c.columns()
	gauge(out, c.open, float64(now.Open))
	gauge(out, c.size, float64(now.Bytes))
	gauge(out, c.pending, float64(now.Pending))
	out <- prometheus.MustNewConstMetric(c.builds, prometheus.CounterValue, float64(now.Built), "built")
	out <- prometheus.MustNewConstMetric(c.builds, prometheus.CounterValue, float64(now.Failed), "failed")
}
