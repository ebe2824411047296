package devcluster

import (
	"context"
	"strings"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// reportUnreviewed prints the reasons of each risky deployment that goes live in an environment without an approval.
// It returns when the context ends.
func (c *Cluster) reportUnreviewed(ctx context.Context, environment string) error {
	cluster, err := client.New(client.Config{Addresses: c.layout.Addresses()})
	if err != nil {
		return err
	}
	defer cluster.Close()
	var reported uint64 // the activation index
	report := func(m *pb.WatchEnvironmentsResponse) error {
		e := m.GetEnvironment()
		if e.GetActivationIndex() == reported || e.GetOperation() != nil { // a verification may still undo it
			return nil
		}
		bounded, cancel := context.WithTimeout(ctx, reasons.Timeout)
		defer cancel()
		warning, err := reasons.Unreviewed(bounded, cluster, e)
		if err != nil {
			return err
		}
		reported = e.GetActivationIndex()
		if warning != "" {
			c.say("%s", strings.TrimSuffix(warning, "\n"))
		}
		return nil
	}
	for {
		// Errors are normal while nodes start or are killed, and the next watch begins with the present state.
		_ = connection.Each(cluster.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: environment}), report)
		if !clock.Sleep(ctx, 2*askReadyEvery) {
			return nil
		}
	}
}
