package installer

import (
	"cmp"
	"context"
	"net"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// joinTimeout covers one round of gossip. A node that still waits after it needs other machines, or the operator.
	joinTimeout = 6 * time.Second
	// bootstrapTimeout also covers the search for an existing cluster.
	bootstrapTimeout = 15 * time.Second
	pollInterval     = 200 * time.Millisecond
)

// awaitCluster gives a running node a moment to find its cluster, and returns its status.
func awaitCluster(ctx context.Context, settings *config.Config, newCluster bool) string {
	status := "is running; honua status shows whether it has joined the cluster"
	host, port, err := net.SplitHostPort(settings.API.HTTPAddress)
	if err != nil || settings.API.TLS.Enabled() { // a web certificate is not valid for loopback
		return status
	}
	endpoint := net.JoinHostPort(cmp.Or(host, "127.0.0.1"), port)
	timeout := joinTimeout
	if newCluster {
		timeout = bootstrapTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for clock.Sleep(ctx, pollInterval) {
		health, _ := connection.GetHealth(ctx, nil, endpoint, "ready") // a node that is not ready answers too
		if leader, _ := health["leaderId"].(string); leader != "" {
			return "is running in the cluster, whose leader is " + leader
		}
		if reason := waitsFor(health); reason != "" {
			status = "is running, and waits: " + reason
		}
	}
	return status
}

func waitsFor(health map[string]any) string {
	warnings, _ := health["warnings"].([]any)
	for _, entry := range warnings {
		if warning, _ := entry.(map[string]any); warning["code"] == "node-waiting" {
			message, _ := warning["message"].(string)
			return message
		}
	}
	return ""
}
