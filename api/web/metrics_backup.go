package web

import "github.com/prometheus/client_golang/prometheus"

// NewBackupCollector makes the metrics of what backups returns at each scrape.
func NewBackupCollector(backups func() *Backups) prometheus.Collector {
	configured := func(visit func(*Backups, ...string)) {
		if b := backups(); b != nil {
			visit(b)
		}
	}
	return newCollector(configured, nil,
		family("honua_backup_attempts_total", "Scheduled backup attempts on this node, by result.",
			func(b *Backups, s series) {
				s.counter(float64(b.Saved), "saved")
				s.counter(float64(b.Failed), "failed")
			}, "result"),
		gauge("honua_backup_last_success_timestamp_seconds",
			"Unix time of the newest backup in this node's directory; 0 if there is none.",
			func(b *Backups) int64 {
				if b.LastSuccess.IsZero() {
					return 0
				}
				return b.LastSuccess.Unix()
			}),
		gauge("honua_backup_interval_seconds", "Configured interval between backups.",
			func(b *Backups) float64 { return b.Interval.Seconds() }),
		gauge("honua_backup_size_bytes",
			"Size of the latest backup that this node has taken since it started; 0 if there is none.",
			func(b *Backups) int64 { return b.Size }),
	)
}
