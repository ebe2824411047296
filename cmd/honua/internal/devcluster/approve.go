package devcluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// devIdentity is the identity that approves the commit which `honua dev` made itself.
const devIdentity = "dev"

// devAuthor returns the author of the commits that this command makes.
func devAuthor() newrepo.Author { return newrepo.Author{Name: devIdentity, Email: "dev@localhost"} }

// errServing ends the watch for a deployment that has to be approved.
var errServing = errors.New("the environment serves a commit")

// awaitFirstDeployment says why an environment serves nothing yet. It approves the commit that this command made itself,
// because a new cluster would otherwise never be ready. The operator decides about all other commits. It calls
// waitsForUser when only the user can make the environment serve.
func (c *Cluster) awaitFirstDeployment(ctx context.Context, environment string, waitsForUser func()) error {
	cluster, err := client.New(client.Config{Addresses: c.layout.Addresses()})
	if err != nil {
		return err
	}
	defer cluster.Close()
	approved := ""
	reported := ""
	for {
		err := connection.Each(cluster.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: environment}), func(m *pb.WatchEnvironmentsResponse) error {
			d := m.GetEnvironment().GetCurrentDeployment()
			switch {
			case m.GetEnvironment().GetDeployedCommit() != "":
				return errServing
			case d.GetId() == approved:
				return nil
			case !c.mayApprove(d):
				if why := c.obstacle(d); why != "" && why != reported {
					reported = why
					waitsForUser()
					c.say("%s%s", terminal.Sanitize(why), c.approvalAdvice(ctx, cluster, d))
				}
				return nil
			}
			approved = d.GetId()
			return c.approve(ctx, cluster, d)
		})
		// At the beginning, errors are normal: there is no node, no leader or no environment yet.
		if errors.Is(err, errServing) || !clock.Sleep(ctx, 2*askReadyEvery) {
			return nil
		}
	}
}

// obstacle says what the user has to do for a deployment, or returns "".
func (c *Cluster) obstacle(d *pb.Deployment) string {
	switch d.GetState() {
	case pb.DeploymentState_DEPLOYMENT_STATE_FAILED:
		if attention.Stopped(d) {
			return d.GetId() + " was " + d.GetErrorMessage() + "; commit a correction"
		}
		return d.GetId() + " failed; correct it, and commit all files: " + d.GetErrorMessage()
	case pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL:
		return d.GetId() + " waits for your approval at http://" + c.layout.nodes[0].http + "/ui/deployments/" + d.GetId()
	default:
		return ""
	}
}

// approvalAdvice returns the lines that follow the obstacle of a deployment which awaits approval, or "".
func (c *Cluster) approvalAdvice(ctx context.Context, cluster *client.Client, d *pb.Deployment) string {
	if !awaitsApproval(d) {
		return ""
	}
	return fmt.Sprintf("\n%s  or, in another terminal: %s deployment approve -e %s %s",
		listReasons(ctx, cluster, d), c.program(), d.GetEnvironment(), c.addressFlag())
}

func listReasons(ctx context.Context, cluster *client.Client, d *pb.Deployment) string {
	ctx, cancel := context.WithTimeout(ctx, reasons.Timeout)
	defer cancel()
	return reasons.List("  ", reasons.Of(ctx, cluster, view.NewDeployment(d), pb.Consistency_CONSISTENCY_UNSPECIFIED))
}

// mayApprove reports whether a deployment needs an approval and belongs to the commit that this command made.
func (c *Cluster) mayApprove(d *pb.Deployment) bool {
	return d.GetCommit() == c.layout.scaffolded && awaitsApproval(d)
}

func (c *Cluster) approve(ctx context.Context, cluster *client.Client, d *pb.Deployment) error {
	_, err := cluster.Deployments().ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{
		Id: d.GetId(), ExpectedCommit: c.layout.scaffolded, Approver: devIdentity, Comment: "the first commit, created by honua dev",
	})
	if err != nil {
		c.say("%s could not be approved as %s: %s", d.GetId(), devIdentity, client.Message(err))
		return err
	}
	c.say("approved %s as %s: honua dev created its commit", d.GetId(), devIdentity)
	return nil
}
