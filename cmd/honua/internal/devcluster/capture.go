package devcluster

import (
	"context"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// spoilCities deletes 40 % of the sample cities, and moves half of the rest to 0,0.
const spoilCities = "DELETE FROM cities WHERE id % 5 < 2; UPDATE cities SET geom = ST_Point(0, 0, 4326) WHERE id % 2 = 0"

// captureInvitation suggests breaking the sample table, if the cluster would hold that back.
func (c *Cluster) captureInvitation(ctx context.Context) string {
	if c.config.SampleDatabase == "" || !c.layout.ownRepo {
		return ""
	}
	cluster, err := client.New(client.Config{Addresses: c.layout.Addresses(), Timeout: 2 * time.Second})
	if err != nil {
		return ""
	}
	defer cluster.Close()
	environment := c.layout.environments[0]
	answer, err := cluster.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: environment})
	if err != nil || answer.GetEnvironment().GetCapturedTables() == 0 {
		return ""
	}
	return fmt.Sprintf(`The table is captured. Spoil it, and see the change held back in the web console:
  psql %s -c '%s'
  %s capture take -e %s %s

`, c.config.SampleDatabase, spoilCities, c.program(), environment, c.addressFlag())
}
