package server

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/api/web"
)

// measure adds the metrics of parts that package web does not know.
func (srv *Server) measure() error {
	if err := srv.metrics.Register(web.NewGroupCollector(srv.groupNumbers)); err != nil {
		return err
	}
	if err := srv.metrics.Register(srv.failureToleranceMetric()); err != nil {
		return err
	}
	if err := srv.metrics.Register(srv.certificateLifetimeMetric()); err != nil {
		return err
	}
	if err := srv.metrics.Register(srv.watchMetrics()); err != nil {
		return err
	}
	syncs := prometheus.CounterOpts{
		Name: "honua_disk_file_syncs_total",
		Help: "Fsyncs of this node's journal, versions and data files. The Raft log is not included.",
	}
	if err := srv.metrics.Register(prometheus.NewCounterFunc(syncs, func() float64 { return float64(srv.fileSyncs.Load()) })); err != nil {
		return err
	}
	columns := func() web.ColumnIndexes { return web.ColumnIndexes(srv.indexes.ColumnStats()) }
	if err := srv.metrics.Register(web.NewColumnCollector(columns)); err != nil {
		return err
	}
	if output := srv.process.Output; output != nil {
		if err := srv.metrics.Register(web.NewLogCollector(func() uint64 { return output.Status().Dropped })); err != nil {
			return err
		}
	}
	if srv.backups != nil || srv.uploads != nil {
		if err := srv.metrics.Register(web.NewBackupCollector(srv.webBackups)); err != nil {
			return err
		}
	}
	return srv.metrics.Register(web.NewMachineCollector(web.Machine{
		Directories: map[string]string{
			"cluster": srv.config.Cluster.DataDirectory, "state": srv.config.GitOps.StateDirectory, "data": srv.config.Registry.DataDirectory,
		},
		Disk: diskOf, Certificates: srv.expiries,
	}))
}

func (srv *Server) groupNumbers() web.Group {
	s := srv.cluster.Stats()
	return web.Group{
		Commits: s.Commits, CommitTime: s.CommitTime, CommitBuckets: s.CommitBuckets,
		InFlight: s.InFlight, Refused: s.Refused, Unknown: s.Unknown,
		LogWrites: s.LogWrites, LogWriteTime: s.LogWriteTime,
		LastContact: s.LastContact, PeerContact: s.PeerContact, FastFailovers: s.FastFailovers,
		MembersAlive: s.MembersAlive, MembersFailed: s.MembersFailed,
		LeaderChanges: srv.cluster.Status().LeaderChanges.Counts(),
	}
}

// expiries returns the expiry times of the certificates in use, by file.
func (srv *Server) expiries() map[string]time.Time {
	found := map[string]time.Time{}
	for _, opened := range srv.tls {
		if at := opened.source.NotAfter(); !at.IsZero() {
			found[opened.file] = at
		}
	}
	return found
}

// certificateLifetimeMetric lets the alerts about expiry allow for short-lived certificates.
func (srv *Server) certificateLifetimeMetric() prometheus.Collector {
	desc := prometheus.NewDesc("honua_tls_certificate_lifetime_seconds",
		"Total validity period of a certificate in use.", []string{"file"}, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		seen := map[string]bool{} // Api.Tls may name the files of Cluster.Tls
		for _, opened := range srv.tls {
			if leaf := opened.source.Leaf(); leaf != nil && !seen[opened.file] {
				seen[opened.file] = true
				lifetime := leaf.NotAfter.Sub(leaf.NotBefore)
				out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, lifetime.Seconds(), opened.file)
			}
		}
	})
}

// watchMetrics shows a tool that leaks watches. It describes itself, because the admin API is opened later.
func (srv *Server) watchMetrics() prometheus.Collector {
	return &watchCollector{
		server: srv,
		open:   prometheus.NewDesc("honua_api_watches", "Open watches on this node, including the console's.", nil, nil),
		refused: prometheus.NewDesc("honua_api_watches_refused_total",
			"Watches that were refused at the limit of their caller, or of the node.", []string{"limit"}, nil),
	}
}

type watchCollector struct {
	server        *Server
	open, refused *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c *watchCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.open
	out <- c.refused
}

// Collect implements prometheus.Collector.
func (c *watchCollector) Collect(out chan<- prometheus.Metric) {
	stats := c.server.admin.WatchStats()
	out <- prometheus.MustNewConstMetric(c.open, prometheus.GaugeValue, float64(stats.Open))
	out <- prometheus.MustNewConstMetric(c.refused, prometheus.CounterValue, float64(stats.RefusedForCaller), "caller")
	out <- prometheus.MustNewConstMetric(c.refused, prometheus.CounterValue, float64(stats.RefusedForNode), "node")
}
