package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// formatMarkdown prints a plan as a comment for a pull request.
const formatMarkdown = "markdown"

func newDeploymentPlanCommand(s *session) *cobra.Command {
	var read readFlags
	var environment, id string
	var exitCode bool
	command := &cobra.Command{
		Use:     "plan -e ENVIRONMENT",
		Short:   "Show what the waiting deployment would change",
		Long:    "Show what the waiting deployment would change. With --id, show the plan of any deployment.",
		Example: "  honua deployment plan -e production\n  honua deployment plan -e production -o markdown",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.checkFormat(formatMarkdown); err != nil {
				return err
			}
			answer, err := planOf(cmd.Context(), s, &pb.PlanDeploymentRequest{Environment: environment, Id: id, Consistency: read.consistency()})
			if err != nil {
				return err
			}
			plan := view.NewPlan(answer.GetPlan())
			plan.ID = answer.GetDeployment().GetPlanId()
			if err := s.printPlan(plan, exitCode); err != nil {
				return err
			}
			if d := view.NewDeployment(answer.GetDeployment()); d.State == "Failed" {
				fmt.Fprintf(s.err, "%s failed%s\n", d.ID, because(d))
			}
			return nil
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required)")
	command.Flags().StringVar(&id, "id", "", "the plan of this deployment")
	command.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if something changes")
	required(command, "environment")
	read.register(command.Flags())
	return command
}

func planOf(ctx context.Context, s *session, request *pb.PlanDeploymentRequest) (answer *pb.PlanDeploymentResponse, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Deployments().PlanDeployment(ctx, request)
		return err
	})
	return answer, err
}

// printPlan prints a plan in the requested format. With exitCode, it returns errPending if the plan has changes.
func (s *session) printPlan(plan catalog.Plan, exitCode bool) error {
	var err error
	switch s.flags.output {
	case formatMarkdown:
		err = catalog.WriteMarkdown(s.out, plan)
	case formatWide:
		err = catalog.WriteWideText(s.out, plan)
	default:
		err = s.print(plan, func(w io.Writer) error { return catalog.WriteText(w, plan) })
	}
	if err == nil && exitCode && !plan.Empty() {
		return errPending
	}
	return err
}
