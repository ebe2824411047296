package server

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
)

// failureToleranceMetric returns a gauge that only the leader has, so that no scrape waits for a frozen one.
func (srv *Server) failureToleranceMetric() prometheus.Collector {
	desc := prometheus.NewDesc("honua_raft_failure_tolerance",
		"Number of voters that may still fail before the quorum is lost. Only the leader reports it.", nil, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		if !srv.cluster.Stats().Leader {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second) // collectors get no context
		defer cancel()
		if members, err := srv.peerReports.Replication(ctx); err == nil {
			facts := stopcheck.Cluster{HasLeader: true, Members: members}
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(facts.FailureTolerance()))
		}
	})
}
