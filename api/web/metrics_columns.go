package web

import "github.com/prometheus/client_golang/prometheus"

// ColumnIndexes describes the column indexes of a node's data files.
type ColumnIndexes struct {
	Open          int   // in use by queries
	Bytes         int64 // of those
	Pending       int   // builds that wait or run
	Built, Failed int64 // since the node started
}

// NewColumnCollector makes the metrics of what columns returns at each scrape.
func NewColumnCollector(columns func() ColumnIndexes) prometheus.Collector {
	return newCollector(single(columns), nil,
		gauge("honua_column_index_open_files", "Column indexes that are open for queries.",
			func(c ColumnIndexes) int { return c.Open }),
		gauge("honua_column_index_size_bytes", "Size on disk of the open column indexes.",
			func(c ColumnIndexes) int64 { return c.Bytes }),
		gauge("honua_column_index_builds_pending", "Column indexes that are queued or being built.",
			func(c ColumnIndexes) int { return c.Pending }),
		family("honua_column_index_builds_total", "Column index builds, by result: built or failed.",
			func(c ColumnIndexes, s series) {
				s.counter(float64(c.Built), "built")
				s.counter(float64(c.Failed), "failed")
			}, "result"),
	)
}
