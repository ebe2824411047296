package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// notices returns the notices about waiting deployments that the caller may see.
func (c *core) notices(ctx context.Context, state *fsm.State) *planning.Notices {
	return planning.NewNotices(state, c.Versions, identityOf(ctx).sees)
}

func waitingNotices(state *fsm.State, e *fsm.Environment, notices *planning.Notices) (found []health.Finding) {
	for _, id := range e.Waiting {
		if d := state.Deployment(id); d != nil {
			found = append(found, notices.Of(d)...)
		}
	}
	return found
}

func noticeMessages(findings []health.Finding) (list []*pb.DeploymentNotice) {
	for _, f := range findings {
		list = append(list, &pb.DeploymentNotice{Code: f.Code, Message: f.String()})
	}
	return list
}
