package deploy

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func printDeployment(s *cli.Session, d *pb.Deployment) error {
	shown := view.NewDeployment(d)
	return s.Print(shown, func(w io.Writer) error {
		fmt.Fprintf(w, "%s: %s%s\n", shown.ID, s.Paint(shown.StateLabel()), because(shown))
		return nil
	})
}

func because(d view.Deployment) string {
	switch {
	case d.Stopped: // "Rejected" and " by ada: wrong table"
		return terminal.Line(strings.TrimPrefix(d.ErrorMessage, d.ReasonCode))
	case d.ErrorMessage != "":
		return ": " + terminal.Line(d.ErrorMessage)
	case d.RolledBackTo != "":
		return " to " + d.RolledBackTo
	case d.SupersededBy != "":
		return " by " + d.SupersededBy
	case d.AskedAgain != "":
		return ": " + terminal.Line(d.AskedAgain)
	case d.WaitingFor != "":
		return ": " + terminal.Line(d.WaitingFor)
	}
	return ""
}

// deploymentOutcome prints the state of a deployment, and returns the error that decides the exit code.
func deploymentOutcome(ctx context.Context, s *cli.Session, d *pb.Deployment, exitCode, accepted bool) error {
	if err := printDeployment(s, d); err != nil {
		return err
	}
	printReasons(ctx, s, view.NewDeployment(d))
	switch d.GetState() {
	case pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL:
		if !s.Structured() {
			fmt.Fprintf(s.Err, "%d of %d approvals. Next: honua deployment approve %s\n",
				len(d.GetApprovals()), d.GetRequiredApprovers(), d.GetId())
		}
		if exitCode {
			return cli.ErrPending
		}
	case pb.DeploymentState_DEPLOYMENT_STATE_FAILED, pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK,
		pb.DeploymentState_DEPLOYMENT_STATE_SUPERSEDED:
		if accepted {
			return nil
		}
		for _, problem := range d.GetProblems() {
			fmt.Fprintf(s.Err, "  %s\n", terminal.Sanitize(problem))
		}
		return cli.ErrReported
	}
	return nil
}

// settled reports whether a deployment has ended, or waits for something that can take long, such as an approval.
func settled(d *pb.Deployment) bool {
	return ended(d) || waits(d) || d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL
}

// ended reports whether a deployment is in a final state.
func ended(d *pb.Deployment) bool {
	switch d.GetState() {
	case pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED, pb.DeploymentState_DEPLOYMENT_STATE_FAILED,
		pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK, pb.DeploymentState_DEPLOYMENT_STATE_SUPERSEDED:
		return true
	}
	return false
}
