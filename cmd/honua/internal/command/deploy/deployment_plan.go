package deploy

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentPlanCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment, id string
	var exitCode bool
	command := &cobra.Command{
		Use:     "plan [-e ENVIRONMENT]",
		Short:   "Show what the waiting deployment would change",
		Long:    "Show what the waiting deployment would change. With --id, show the plan of any deployment.",
		Example: "  honua deployment plan -e production\n  honua deployment plan -e production -o markdown",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.CheckFormat(cli.FormatMarkdown); err != nil {
				return err
			}
			answer, err := planOf(cmd.Context(), s, &pb.PlanDeploymentRequest{Environment: environment, Id: id, Consistency: read.Consistency()})
			if err != nil {
				return err
			}
			plan := view.NewPlan(answer.GetPlan())
			plan.ID = answer.GetDeployment().GetPlanId()
			if err := s.PrintPlan(plan, exitCode); err != nil {
				return err
			}
			if d := view.NewDeployment(answer.GetDeployment()); d.State == "Failed" {
				fmt.Fprintf(s.Err, "%s failed%s\n", d.ID, because(d))
			}
			return nil
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment, if there are several")
	command.Flags().StringVar(&id, "id", "", "the plan of this deployment")
	command.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if something changes")
	command.PreRunE = defaultEnvironment(s)
	read.Register(command.Flags())
	return command
}

func planOf(ctx context.Context, s *cli.Session, request *pb.PlanDeploymentRequest) (answer *pb.PlanDeploymentResponse, err error) {
	err = s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Deployments().PlanDeployment(ctx, request)
		return err
	})
	return answer, err
}
