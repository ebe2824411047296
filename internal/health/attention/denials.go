package attention

import (
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxDenials is more than a person causes who tries a few commands without the role for them.
const maxDenials = 10

func deniedCallers(c Cluster) []*pb.AttentionEntry {
	var callers []string
	for _, name := range slices.Sorted(maps.Keys(c.Denials)) {
		if count := c.Denials[name]; count > maxDenials {
			callers = append(callers, fmt.Sprintf("%s (%d calls)", name, count))
		}
	}
	if len(callers) == 0 {
		return nil
	}
	return clusterEntry(health.CallerDenied.With(enumerate(callers, "callers")))
}
