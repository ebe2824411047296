package web

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
)

// NewBackupCollector makes the metrics of what backups returns at each scrape.
func NewBackupCollector(backups func() []Backups) prometheus.Collector {
	configured := func(visit func(*Backups, ...string)) {
		if all := backups(); len(all) > 0 {
			visit(combineBackups(all))
		}
	}
	return newCollector(configured, nil,
		family("honua_backup_attempts_total", "Scheduled backup attempts on this node, uploads too, by result.",
			func(b *Backups, s series) {
				s.counter(float64(b.Saved), "saved")
				s.counter(float64(b.Failed), "failed")
			}, "result"),
		gauge("honua_backup_last_success_timestamp_seconds",
			"Unix time of the newest complete backup in this node's directory or in the bucket, whichever is older; 0 if one has none.",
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

// combineBackups makes one series of the directory and the bucket, so that an alert fires if either falls behind.
func combineBackups(all []Backups) *Backups {
	sum := all[0]
	for _, b := range all[1:] {
		sum.Saved += b.Saved
		sum.Failed += b.Failed
		sum.Size = cmp.Or(sum.Size, b.Size)
		if b.LastSuccess.Before(sum.LastSuccess) {
			sum.LastSuccess = b.LastSuccess
		}
	}
	return &sum
}
