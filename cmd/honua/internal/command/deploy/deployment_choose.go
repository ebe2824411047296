package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// deploymentChoice names a deployment: by its id, or as the one that waits in an environment.
type deploymentChoice struct {
	environment string
	// commit and plan choose among several. A commit may be abbreviated.
	commit, plan string
	// undecided prefers those that await approval to those that wait for something else.
	undecided bool
	// requestID makes a retry choose the deployment of its first attempt, which no longer waits.
	requestID string
}

// register adds -e to a command, as the alternative to its argument.
func (c *deploymentChoice) register(command *cobra.Command) {
	command.Flags().StringVarP(&c.environment, "environment", "e", "", "take the deployment that waits in this environment")
	command.Args = func(cmd *cobra.Command, args []string) error {
		if !cli.ChangesCluster(cmd) {
			return cobra.MaximumNArgs(1)(cmd, args) // see defaultEnvironment and findDeployment
		}
		if c.environment == "" {
			return cobra.ExactArgs(1)(cmd, args)
		}
		if len(args) > 0 {
			return errors.New("name a deployment or an environment, not both")
		}
		return nil
	}
}

// chosenID returns the id of the deployment that a command line names.
func chosenID(ctx context.Context, s *cli.Session, c deploymentChoice, args []string, read cli.ReadFlags) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}
	d, _, err := decidedBefore(ctx, s, c)
	if d == nil && err == nil {
		d, _, err = waitingDeployment(ctx, s, c, read)
	}
	return d.GetId(), err
}

// decidedBefore returns the deployment that the first attempt of a request chose, or nil. rollback reports whether the
// decision was about that deployment's rollback.
func decidedBefore(ctx context.Context, s *cli.Session, c deploymentChoice) (d *pb.Deployment, rollback bool, err error) {
	first, err := s.FirstAttempt(ctx, c.requestID, "deployment.approve", "deployment.override", "deployment.reject")
	if first == nil {
		return nil, false, err
	}
	d, err = getDeployment(ctx, s, first.GetObject(), pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return nil, false, err
	}
	if d.GetEnvironment() != c.environment || !strings.HasPrefix(d.GetCommit(), strings.ToLower(c.commit)) {
		return nil, false, fmt.Errorf("request id %s was used for %s: use a new id", c.requestID, d.GetId())
	}
	return d, first.GetDetail() != "", nil // only such a record has a detail, which names the target
}

// waitingDeployment returns the one deployment that fits a choice, with its environment. Otherwise its error lists those that wait.
func waitingDeployment(ctx context.Context, s *cli.Session, c deploymentChoice, read cli.ReadFlags) (*pb.Deployment, *pb.Environment, error) {
	answer, err := environmentWith(ctx, s, &pb.GetEnvironmentRequest{Name: c.environment, Consistency: read.Consistency()})
	if err != nil {
		return nil, nil, err
	}
	e := answer.GetEnvironment()
	waiting := e.GetWaiting()
	op := e.GetOperation()
	namesVersion := c.commit != "" || c.plan != "" // which is to be published, and not rolled back
	if op.GetAwaitingApproval() && !namesVersion {
		rolledBack, err := getDeployment(ctx, s, op.GetDeploymentId(), read.Consistency())
		if err != nil {
			return nil, nil, err
		}
		waiting = append(waiting, rolledBack)
	}
	fits := slices.DeleteFunc(slices.Clone(waiting), func(d *pb.Deployment) bool {
		otherCommit := !strings.HasPrefix(d.GetCommit(), strings.ToLower(c.commit))
		otherPlan := c.plan != "" && !strings.EqualFold(c.plan, d.GetPlanId())
		return otherCommit || otherPlan
	})
	pending := func(d *pb.Deployment) bool { return d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_PENDING }
	if asking := slices.DeleteFunc(slices.Clone(fits), pending); c.undecided && len(asking) > 0 {
		fits = asking
	}
	switch {
	case len(fits) == 1:
		return fits[0], e, nil
	case len(waiting) == 0 && op.GetAwaitingApproval():
		return nil, nil, fmt.Errorf("no deployment waits in %s, but the rollback of %s does: to approve that, run honua deployment approve %[2]s",
			c.environment, op.GetDeploymentId())
	case len(waiting) == 0:
		return nil, nil, fmt.Errorf("no deployment waits in %s", c.environment)
	case len(fits) == 0:
		return nil, nil, listWaiting(s, "no deployment with that commit or plan waits in "+c.environment+"; look again", waiting)
	}
	return nil, nil, listWaiting(s, "several deployments wait in "+c.environment+"; name one", fits)
}

// listWaiting prints an error with a line for each deployment.
func listWaiting(s *cli.Session, problem string, list []*pb.Deployment) error {
	fmt.Fprintf(s.Err, "Error: %s:\n", terminal.Sanitize(problem))
	for _, d := range list {
		fmt.Fprintf(s.Err, "  %s  %s  commit %s  plan %s  %s\n", d.GetId(), stateName(d), view.Short(d.GetCommit()), cmp.Or(d.GetPlanId(), "-"), terminal.Line(view.FirstLine(d.GetMessage())))
	}
	return cli.ErrReported
}
