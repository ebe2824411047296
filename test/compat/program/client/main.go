// Command client is a sample of a third-party program. It uses the generated gRPC stubs to approve a deployment and to
// pause an environment, and api/client to read the status.
//
// It must import only the public packages, because the tests also build it against the latest release.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func main() {
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, address, environment, layerCount string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	layers, err := strconv.Atoi(layerCount)
	if err != nil {
		return err
	}
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	id, err := approve(ctx, pb.NewDeploymentServiceClient(conn), environment, layers)
	if err != nil {
		return fmt.Errorf("approve: %w", err)
	}
	if err := pause(ctx, conn, environment, "change-of-"+id); err != nil {
		return fmt.Errorf("pause: %w", err)
	}
	api, err := client.New(client.Config{Addresses: []string{address}})
	if err != nil {
		return err
	}
	defer api.Close()
	cluster, err := api.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	fmt.Printf("%s has %d layers on %d servers\n", id, layers, len(cluster.GetServers()))
	return nil
}

// approve follows the deployments of an environment until one is completed, and approves those that need it.
func approve(ctx context.Context, deployments pb.DeploymentServiceClient, environment string, layers int) (string, error) {
	events, err := deployments.WatchDeployments(ctx, &pb.WatchDeploymentsRequest{Environment: environment})
	if err != nil {
		return "", err
	}
	approved := false
	for {
		event, err := events.Recv()
		if err != nil {
			return "", err
		}
		d := event.GetDeployment()
		switch d.GetState() {
		case pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL:
			if approved {
				continue
			}
			plan, err := deployments.PlanDeployment(ctx, &pb.PlanDeploymentRequest{Environment: environment, Id: d.GetId()})
			if err != nil {
				return "", err
			}
			added := 0
			for _, change := range plan.GetPlan().GetAdded() {
				if change.GetKind() == "Layer" {
					added++
				}
			}
			if added != layers {
				return "", fmt.Errorf("the plan adds %d layers, not %d", added, layers)
			}
			_, err = deployments.ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{
				RequestId: "approval-of-" + d.GetId(), Id: d.GetId(), Approver: "ada", ExpectedCommit: d.GetCommit(), ExpectedDigest: d.GetDigest(),
			})
			if err != nil {
				return "", err
			}
			approved = true
		case pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED:
			if !approved || len(d.GetApprovals()) != 1 {
				return "", fmt.Errorf("%s is completed with %d approvals", d.GetId(), len(d.GetApprovals()))
			}
			return d.GetId(), nil
		case pb.DeploymentState_DEPLOYMENT_STATE_FAILED:
			return "", errors.New(d.GetErrorMessage())
		}
	}
}

// pause sends a change twice with the same request id. The change must be made and recorded only once, and a refusal
// must have a reason.
func pause(ctx context.Context, conn *grpc.ClientConn, environment, request string) error {
	environments := pb.NewEnvironmentServiceClient(conn)
	for range 2 {
		answer, err := environments.PauseEnvironment(ctx, &pb.PauseEnvironmentRequest{RequestId: request, Environment: environment, Reason: "holidays"})
		if err != nil {
			return err
		}
		if answer.GetEnvironment().GetPause().GetReason() != "holidays" {
			return fmt.Errorf("the environment is not paused: %v", answer)
		}
	}
	records, err := pb.NewAuditServiceClient(conn).ListAuditRecords(ctx, &pb.ListAuditRecordsRequest{Environment: environment})
	if err != nil {
		return err
	}
	recorded := 0
	for _, record := range records.GetRecords() {
		if record.GetRequestId() == request {
			recorded++
		}
	}
	if recorded != 1 {
		return fmt.Errorf("one change has %d records", recorded)
	}
	_, err = environments.GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: "nowhere"})
	refusal := status.Convert(err)
	if refusal.Code() != codes.NotFound || len(refusal.Details()) == 0 {
		return fmt.Errorf("an environment that does not exist: %w", err)
	}
	if info, ok := refusal.Details()[0].(*errdetails.ErrorInfo); !ok || !strings.Contains(info.GetReason(), "ENVIRONMENT") {
		return fmt.Errorf("the refusal has no reason: %v", refusal.Details())
	}
	return nil
}
