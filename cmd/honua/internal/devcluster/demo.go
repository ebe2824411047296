package devcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// demoEnvironment is the environment of the example whose policy requires approval.
const demoEnvironment = "production"

// checkDemo refuses --demo where this command does not create the repository. occupied means that the directory has
// a cluster without a demo.
func (o Options) checkDemo(occupied bool) error {
	switch {
	case !o.Demo:
		return nil
	case o.Repo != "" || o.PostGIS:
		return errors.New("--demo commits to its own example, so it cannot be combined with --repo or --postgis")
	case occupied:
		return fmt.Errorf("%s has a cluster that was created without --demo. Leave the flag out, or name another --dir", o.Dir)
	}
	return nil
}

// startDemo commits the demo's change once the first commit is deployed, and waits until every environment has deployed the
// change or asks for an approval. It does nothing if an earlier run has made the commit.
func (c *Cluster) startDemo(ctx context.Context) error {
	l := &c.layout
	if !l.record.Demo || l.record.DemoStarted {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	cluster, err := client.New(client.Config{Addresses: l.Addresses()})
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := c.awaitEnvironments(ctx, cluster, isDeployed); err != nil {
		return err
	}
	commit, err := newrepo.CommitDemoChange(l.repo, devAuthor(), l.scaffolded)
	edited := errors.Is(err, gitsync.ErrConfig)
	if err != nil && !edited {
		return err
	}
	l.record.DemoStarted = true
	if err := writeJSON(l.recordFile(), l.record); err != nil {
		return err
	}
	if edited {
		c.say("the demo's change is left out, because %s has been edited", l.repo)
		return nil
	}
	c.say("committed a broken export of the cities")
	return c.awaitEnvironments(ctx, cluster, func(e *pb.Environment) bool {
		d := e.GetCurrentDeployment()
		return d.GetCommit() == commit && (awaitsApproval(d) || isDeployed(e))
	})
}

// isDeployed reports whether an environment serves a commit, and is not applying one.
func isDeployed(e *pb.Environment) bool {
	return e.GetDeployedCommit() != "" && !slices.Contains([]pb.DeploymentState{
		pb.DeploymentState_DEPLOYMENT_STATE_PENDING, pb.DeploymentState_DEPLOYMENT_STATE_APPLYING,
	}, e.GetCurrentDeployment().GetState())
}

func awaitsApproval(d *pb.Deployment) bool {
	return d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL
}

// awaitEnvironments waits until a condition holds for each environment.
func (c *Cluster) awaitEnvironments(ctx context.Context, cluster *client.Client, done func(*pb.Environment) bool) error {
	for _, name := range c.layout.environments {
		for {
			answer, err := cluster.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: name})
			if err == nil && done(answer.GetEnvironment()) {
				break
			}
			if !clock.Sleep(ctx, askReadyEvery) {
				return fmt.Errorf("the demo is not deployed to %s: %w\n%s", name, context.Cause(ctx), logTail(c.layout.nodes[0]))
			}
		}
	}
	return nil
}

// demoInvitation returns the lines that lead to the change which awaits approval in a demo, or "" if there is none.
func (c *Cluster) demoInvitation(ctx context.Context) string {
	if !c.layout.record.Demo {
		return ""
	}
	cluster, err := client.New(client.Config{Addresses: c.layout.Addresses(), Timeout: 2 * time.Second})
	if err != nil {
		return ""
	}
	defer cluster.Close()
	answer, err := cluster.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: demoEnvironment})
	d := answer.GetEnvironment().GetCurrentDeployment()
	if err != nil || !awaitsApproval(d) {
		return ""
	}
	return fmt.Sprintf("A change to %s is held back:\n%sSee it on a map, and approve or reject it:\n  http://%s/ui/deployments/%s\n\n",
		demoEnvironment, listReasons(ctx, cluster, d), c.layout.nodes[0].http, terminal.Sanitize(d.GetId()))
}
