//go:build unix

package main

import (
	"context"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// approvers both have to approve each commit.
var approvers = [...]string{"first-approver", "second-approver"}

// step is a moment in a commit's deployment, in the words that the drill prints.
type step string

const (
	afterCommit      step = "just after a commit"
	betweenApprovals step = "between two approvals"
	afterApprovals   step = "just after the last approval"
	afterActivation  step = "just after an activation"
)

// team commits changes and approves them over gRPC. It deploys one commit at a time, so none is superseded, and each
// must be activated exactly once.
type team struct {
	cluster *harness.Cluster
	// steps receives each step that the team passes, if somebody is waiting. The team itself never waits for a fault.
	steps chan step
	// acknowledged has the request ids of the approvals that the cluster has acknowledged.
	acknowledged []string
}

func newTeam(cluster *harness.Cluster) *team {
	return &team{cluster: cluster, steps: make(chan step)}
}

func (t *team) commitAndDeploy(ctx context.Context) error {
	repo := t.cluster.Repo
	title := fmt.Sprintf("Cities, version %d", len(repo.Commits())+1)
	var commit string
	if err := harness.Protect(func() { commit = repo.SetTitle(environment, title) }); err != nil {
		return err
	}
	t.announce(afterCommit)
	return t.deploy(ctx, commit)
}

// deploy approves a commit, and waits until its deployment has completed.
func (t *team) deploy(ctx context.Context, commit string) error {
	id, err := t.await(ctx, commit, pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
	if err != nil {
		return err
	}
	if err := t.approve(ctx, id, approvers[0]); err != nil {
		return err
	}
	t.announce(betweenApprovals)
	if err := t.approve(ctx, id, approvers[1]); err != nil {
		return err
	}
	t.announce(afterApprovals)
	if _, err := t.await(ctx, commit, pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED); err != nil {
		return err
	}
	t.announce(afterActivation)
	return nil
}

// approve makes a single call. Any retries during a failover are those of the product's own client.
func (t *team) approve(ctx context.Context, id, approver string) error {
	ctx, cancel := context.WithTimeout(ctx, harness.DeployWithin)
	defer cancel()
	request := &pb.ApproveDeploymentRequest{RequestId: client.NewRequestID(time.Now()), Id: id, Approver: approver}
	if _, err := t.cluster.Client().Deployments().ApproveDeployment(ctx, request); err != nil {
		return fmt.Errorf("approve %s: %w", id, err)
	}
	t.acknowledged = append(t.acknowledged, request.GetRequestId())
	return nil
}

// await waits until a commit's deployment is in a state, and returns the deployment's id.
func (t *team) await(ctx context.Context, commit string, want pb.DeploymentState) (string, error) {
	var d *pb.Deployment
	err := harness.Await(ctx, harness.DeployWithin, func() error {
		e, err := t.cluster.Environment(environment)
		if err != nil {
			return err
		}
		d = e.GetCurrentDeployment()
		switch {
		case d.GetCommit() != commit:
			return fmt.Errorf("commit %.8s has no deployment", commit)
		case d.GetState() != want:
			return fmt.Errorf("%s is in %v, want %v", d.GetId(), d.GetState(), want)
		default:
			return nil
		}
	})
	return d.GetId(), err
}

func (t *team) announce(s step) {
	select {
	case t.steps <- s:
	default:
	}
}
