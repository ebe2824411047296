package server

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
)

// failureToleranceMetric returns gauges that only the leader has, so that no scrape waits for a frozen one.
func (srv *Server) failureToleranceMetric() prometheus.Collector {
	tolerance := prometheus.NewDesc("honua_raft_failure_tolerance",
		"Number of voters that may still fail before the quorum is lost or rollbacks stop. Only the leader reports it.", nil, nil)
	voters := prometheus.NewDesc("honua_raft_voters", "Number of voters in the Raft configuration. Only the leader reports it.", nil, nil)
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		if !srv.cluster.Stats().Leader {
			return
		}
		out <- prometheus.MustNewConstMetric(voters, prometheus.GaugeValue, float64(len(srv.group.Voters())))
		ctx, cancel := context.WithTimeout(context.Background(), time.Second) // collectors get no context
		defer cancel()
		if members, err := srv.peerReports.Replication(ctx, stopcheck.Heartbeat); err == nil {
			facts := stopcheck.Led(members, srv.cluster.Store().State())
			out <- prometheus.MustNewConstMetric(tolerance, prometheus.GaugeValue, float64(facts.FailureTolerance()))
		}
	})
}
