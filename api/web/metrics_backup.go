package web

import "github.com/prometheus/client_golang/prometheus"

// backupCollector has the metrics of this node's scheduled backups.
type backupCollector struct {
	backups func() *Backups

	attempts, newest, interval, size *prometheus.Desc
}

// NewBackupCollector makes the metrics of what backups returns at each scrape.
func NewBackupCollector(backups func() *Backups) prometheus.Collector {
	d := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("honua_backup_"+name, help, labels, nil)
	}
	return &backupCollector{
		backups:  backups,
		attempts: d("attempts_total", "Scheduled backup attempts on this node, by result.", "result"),
		newest:   d("last_success_timestamp_seconds", "Unix time of the newest backup in this node's directory; 0 if there is none."),
		interval: d("interval_seconds", "Configured interval between backups."),
		size:     d("size_bytes", "Size of the latest backup that this node has taken since it started; 0 if there is none."),
	}
}

// Describe sends the descriptions.
func (c *backupCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.attempts, c.newest, c.interval, c.size} {
		out <- d
	}
}

// Collect sends the numbers of one moment.
func (c *backupCollector) Collect(out chan<- prometheus.Metric) {
	b := c.backups()
	if b == nil {
		return
	}
	out <- prometheus.MustNewConstMetric(c.attempts, prometheus.CounterValue, float64(b.Saved), "saved")
	out <- prometheus.MustNewConstMetric(c.attempts, prometheus.CounterValue, float64(b.Failed), "failed")
	newest := 0.0
	if !b.LastSuccess.IsZero() {
		newest = float64(b.LastSuccess.Unix())
	}
	gauge(out, c.newest, newest)
	gauge(out, c.interval, b.Interval.Seconds())
	gauge(out, c.size, float64(b.Size))
}
