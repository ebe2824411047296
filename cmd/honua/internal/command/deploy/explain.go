package deploy

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// explanations has the reasons to show beside a suggested approval, by the deployment's id.
type explanations map[string][]string

// suggestsApproval reports whether commands suggest to approve a deployment. At a closed gate, they suggest an override.
func suggestsApproval(d view.Deployment) bool {
	return d.State == "AwaitingApproval" || (d.AtClosedGate() && !d.Replaced) || d.RollbackAwaitsApproval()
}

// explain reads the reasons of the deployments for which an approval is suggested. JSON and YAML do not have them.
func explain(ctx context.Context, s *cli.Session, read cli.ReadFlags, deployments ...view.Deployment) explanations {
	c, err := s.Client()
	if err != nil || s.Structured() { // the call that returned the deployments would have failed
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reasons.Timeout)
	defer cancel()
	found := explanations{}
	for _, d := range deployments {
		if _, done := found[d.ID]; !done && suggestsApproval(d) {
			found[d.ID] = reasons.Of(ctx, c, d, read.Consistency())
		}
	}
	return found
}

// printReasons prints to stderr why a deployment waits for a person, if it does. Stdout stays one line, for scripts.
func printReasons(ctx context.Context, s *cli.Session, d view.Deployment) {
	lines := explain(ctx, s, cli.ReadFlags{}, d)[d.ID]
	switch {
	case len(lines) == 0:
	case d.RollbackAwaitsApproval():
		fmt.Fprintf(s.Err, "Before you approve the rollback of %s:\n%s", d.ID, reasons.List("  ", lines))
	case len(d.Approvals) > 0: // perhaps by the caller
		fmt.Fprintf(s.Err, "For the next approver of %s (risk %s):\n%s", d.ID, d.Risk, reasons.List("  ", lines))
	default:
		fmt.Fprintf(s.Err, "Before you approve %s (risk %s):\n%s", d.ID, d.Risk, reasons.List("  ", lines))
	}
}

// printRollbackReasons is printReasons for the gated rollback of a deployment.
func printRollbackReasons(ctx context.Context, s *cli.Session, environment, id string) {
	printReasons(ctx, s, view.Deployment{ID: id, Environment: environment, ApprovalReasons: []string{"rollback"}})
}

// warnUnreviewed prints the reasons of an environment's active deployment, if that is risky and nobody approved it.
func warnUnreviewed(ctx context.Context, s *cli.Session, e *pb.Environment) {
	if e.GetActiveDeploymentId() == "" {
		return
	}
	// The warning only accompanies a result, so its failure must not change the exit code.
	warning, err := reasons.Unreviewed(ctx, s, e)
	if warning != "" {
		fmt.Fprint(s.Err, "Warning: ", warning)
	}
	if err != nil {
		s.Warn([]string{"the risk of " + e.GetActiveDeploymentId() + " cannot be read: " + client.Message(err)})
	}
}
