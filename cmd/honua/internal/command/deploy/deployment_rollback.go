package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentRollbackCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var environment, from, to string
	var layers []string
	var dryRun, republish bool
	command := &cobra.Command{
		Use:   "rollback -e ENVIRONMENT --reason WHY",
		Short: "Roll back to an earlier deployment, and wait until it is served",
		Long: `Roll back to an earlier completed deployment, and wait until it is served. Without --to, the target is the version
that readers had before, unless that was rolled back, failed its verification, or differs only in files that nothing
reads. Commits that never went live make no difference: even after an invalid commit, the served version is undone. The
layers that differ are then on hold: a deployment that changes one of them needs approval.

Readers get no more than they could see before: a withdrawn column is left out, and a layer that was removed or filtered
stays private. At a terminal, you are then asked whether to publish those data again.

Use --from in scripts: it undoes exactly that deployment, and if another one is active by then, the rollback is refused
and changes nothing. At a terminal, the displayed plan is binding in the same way. A rollback never weakens the policy.`,
		Example: `  honua deployment rollback -e production --dry-run
  honua deployment rollback -e production --reason "tiles are empty"
  honua deployment rollback -e production --from production-20261121-143000 --reason "tiles are empty"
  honua deployment rollback -e production --to production-20261120-091500 --reason "tiles are empty"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if !dryRun {
				cli.RequireFlag(cmd, "environment")
				cli.RequireFlag(cmd, "reason")
			}
			return cobra.NoArgs(cmd, args)
		},
		Annotations: cli.MoreFormats(cli.FormatMarkdown),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !dryRun && s.Flags.Output == cli.FormatMarkdown {
				return errors.New("-o markdown prints a plan, so it needs --dry-run")
			}
			if cmd.Flags().Changed("from") && from == "" { // such as an unset variable in a script
				return errors.New("--from is empty: name the deployment to undo")
			}
			request := &pb.RollbackDeploymentRequest{
				Environment: environment, ExpectedActiveId: from, ToId: to, Reason: write.Reason, Actor: write.Approver, Layers: layers,
				Republish: republish,
			}
			if dryRun {
				return rollbackDryRun(cmd.Context(), s, request)
			}
			return rollback(cmd.Context(), s, &write, request)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required; with --dry-run, only if there are several)")
	command.Flags().StringVar(&from, "from", "", "the deployment to undo; refuse if another one is active")
	command.Flags().StringVar(&to, "to", "", "the deployment to go back to")
	command.Flags().StringVar(&write.Reason, "reason", "", "why (required)")
	registerLayers(command, &layers)
	command.PreRunE = defaultEnvironment(s)
	command.Flags().BoolVar(&republish, "republish", false, "also publish the layers, rows and columns that readers cannot see now")
	command.Flags().BoolVar(&dryRun, "dry-run", false, "print the plan, and change nothing; needs no reason")
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}

// rollbackPlanWait is how long a rollback waits for its plan. Comparing large files must not delay an emergency.
const rollbackPlanWait = 3 * time.Second

func rollbackDryRun(ctx context.Context, s *cli.Session, request *pb.RollbackDeploymentRequest) error {
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	answer, err := rollbackPlan(ctx, s, request)
	if err != nil {
		return err
	}
	return s.PrintPlan(view.NewPlan(answer.GetPlan()), false)
}

// rollbackPlan returns what a rollback would change, and prints which deployment it undoes and which it returns to.
func rollbackPlan(ctx context.Context, s *cli.Session, request *pb.RollbackDeploymentRequest) (*pb.PlanDeploymentResponse, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	answer, err := c.Deployments().PlanDeployment(ctx, &pb.PlanDeploymentRequest{
		Environment: request.GetEnvironment(), Id: request.GetToId(), ExpectedActiveId: request.GetExpectedActiveId(), Rollback: true,
	})
	if err != nil {
		return nil, err
	}
	if !answer.GetRollback() {
		return nil, errors.New("this node does not plan rollbacks: upgrade it")
	}
	active := answer.GetReplaces().GetDeploymentId()
	if err := checkActive(request, active); err != nil {
		return nil, err
	}
	if target := answer.GetDeployment(); !s.Structured() {
		if commit := answer.GetNeverLiveCommit(); commit != "" {
			fmt.Fprintf(s.Err, "The newest commit, %s, never went live. This rollback undoes the version that is served.\n", view.Short(commit))
		}
		fmt.Fprintf(s.Err, "Undoes %s\n", active)
		fmt.Fprintf(s.Err, "Back to %s: %s\n", target.GetId(), terminal.Line(view.FirstLine(target.GetMessage())))
	}
	return answer, nil
}

func checkActive(request *pb.RollbackDeploymentRequest, active string) error {
	if from := request.GetExpectedActiveId(); from != "" && from != active {
		return fmt.Errorf("environment %q serves %s, not %s, so nothing was rolled back", request.GetEnvironment(), active, from)
	}
	return nil
}

// showRollbackPlan prints the plan and returns it, if it arrives in time. A repeated request has none, because the plan
// would be that of a further rollback.
func showRollbackPlan(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.RollbackDeploymentRequest) *pb.PlanDeploymentResponse {
	ctx, cancel := context.WithTimeout(ctx, rollbackPlanWait)
	defer cancel()
	if first, _ := s.FirstAttempt(ctx, write.RequestID, "environment.rollback"); first != nil {
		return nil
	}
	answer, err := rollbackPlan(ctx, s, request)
	if err != nil {
		return nil // the rollback says what is wrong
	}
	_ = s.WritePlan(s.Err, view.NewPlan(answer.GetPlan()))
	return answer
}

// bindTo makes a request do what a plan has shown, or nothing. plan may be nil.
func bindTo(plan *pb.PlanDeploymentResponse, request *pb.RollbackDeploymentRequest) {
	request.ExpectedActiveId = plan.GetReplaces().GetDeploymentId()
	if len(plan.GetPassedOver()) > 0 { // with only the active deployment named, the target could be another one
		request.ToId = plan.GetDeployment().GetId()
	}
}

// startRollback shows the plan and sends the request. At a terminal, the request names the deployment that was shown.
func startRollback(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.RollbackDeploymentRequest) (*pb.RollbackDeploymentResponse, error) {
	defaultsFrom := s.Interactive && request.GetExpectedActiveId() == ""
	switch {
	case s.Structured():
	case !defaultsFrom:
		showRollbackPlan(ctx, s, write, request)
	case write.RequestID == "": // else it may be a retry, which has to equal the first attempt
		bindTo(showRollbackPlan(ctx, s, write, request), request)
	}
	request.RequestId = write.ID()
	answer, err := pb.NewDeploymentServiceClient(s).RollbackDeployment(ctx, request)
	if err != nil && !errors.Is(err, client.ErrRefused) && defaultsFrom && request.GetExpectedActiveId() != "" {
		flags := "--from " + request.GetExpectedActiveId()
		if request.GetToId() != "" {
			flags += " --to " + request.GetToId()
		}
		fmt.Fprintf(s.Err, "If you repeat this rollback, add %s\n", flags)
	}
	return answer, err
}

func rollback(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.RollbackDeploymentRequest) error {
	answer, err := startRollback(ctx, s, write, request)
	if err != nil {
		return err
	}
	if err := followRollback(ctx, s, write, answer); err != nil || write.Async {
		return err
	}
	return offerRepublishing(ctx, s, write, request.GetEnvironment())
}

// followRollback waits for the outcome of a rollback that the cluster has accepted.
func followRollback(ctx context.Context, s *cli.Session, write *cli.WriteFlags, answer *pb.RollbackDeploymentResponse) (err error) {
	if write.Async && !s.Structured() { // the target's state is still that of its earlier deployment
		_, err := fmt.Fprintf(s.Out, "the rollback to %s is requested; to follow it: honua status\n", answer.GetTargetId())
		return err
	}
	if !write.Async {
		err = untilRolledBack(ctx, s, answer.GetDeployment().GetEnvironment(), answer)
	}
	if errors.Is(err, errRollbackAwaitsApproval) && write.ExitCode {
		fmt.Fprintln(s.Err, err)
		return cli.ErrPending
	}
	if err != nil {
		return err
	}
	target, err := getDeployment(ctx, s, answer.GetTargetId(), pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return err
	}
	return deploymentOutcome(ctx, s, target, write.ExitCode, true)
}

var errRollbackAwaitsApproval = errors.New("the rollback awaits approval")

// untilRolledBack waits until the rollback has ended or needs an approval.
func untilRolledBack(ctx context.Context, s *cli.Session, environment string, answer *pb.RollbackDeploymentResponse) error {
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	display := s.NewProgress()
	var last *pb.Environment
	target := answer.GetTargetId()
	state := ""
	err := watchEnvironment(bounded, s, environment, func(m *pb.WatchEnvironmentsResponse) error {
		e := m.GetEnvironment()
		last = e
		state = fmt.Sprintf("rolling back %s to %s", environment, target)
		display.Show(rollbackLines(state, e, answer.GetOperationId()))
		state += reasonsOf(e.GetCurrentDeployment())
		if e.GetLastOutcome().GetOperationId() > answer.GetOperationId() { // the watch skipped its end
			outcome, err := rollbackOutcome(bounded, s, environment, answer.GetOperationId())
			if err != nil {
				return err
			}
			e.LastOutcome = cmp.Or(outcome, e.GetLastOutcome())
		}
		done, err := rolledBack(e, answer)
		if done && err == nil {
			return cli.ErrSettled
		}
		return err
	})
	display.Close()
	if err := cli.WatchError(ctx, s, err, state); err != nil {
		return err
	}
	if outcome := last.GetLastOutcome(); outcome.GetOperationId() == answer.GetOperationId() && outcome.GetMessage() != "" {
		fmt.Fprintf(s.Err, "Warning: %s\n", terminal.Line(outcome.GetMessage()))
	}
	warnUnconfirmed(ctx, s, last)
	warnOfHeld(ctx, s, answer.GetDeployment().GetId())
	return nil
}

// warnOfHeld names the waiting deployments that need a new approval, because a deployment was rolled back.
func warnOfHeld(ctx context.Context, s *cli.Session, rolledBack string) {
	ctx, cancel := context.WithTimeout(ctx, rollbackPlanWait)
	defer cancel()
	request := &pb.ListDeploymentsRequest{States: []pb.DeploymentState{pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL}}
	answer, _ := pb.NewDeploymentServiceClient(s).ListDeployments(ctx, request) // the rollback has succeeded anyway
	for _, d := range answer.GetDeployments() {
		if attention.NamesRefusalOf(d.GetHeld(), rolledBack) {
			s.Warn([]string{attention.HeldWarning(d.GetId())})
		}
	}
}

// rollbackOutcome looks up a finished rollback. It returns nil if the cluster does not retain it.
func rollbackOutcome(ctx context.Context, s *cli.Session, environment string, operation uint64) (*pb.Outcome, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	answer, err := c.Rollbacks().GetRollback(ctx, &pb.GetRollbackRequest{Environment: environment, OperationId: operation})
	if status.Code(err) == codes.NotFound {
		err = nil
	}
	return answer.GetOutcome(), err
}

// rollbackLines returns a line for the rollback, and one for each node below
// it.
func rollbackLines(head string, e *pb.Environment, operation uint64) []string {
	op := e.GetOperation()
	if op.GetId() != operation || op.GetAwaitingApproval() {
		return []string{head}
	}
	if reason := e.GetCurrentDeployment().GetWaitingFor(); reason != "" { // no node is staging yet
		return []string{head, "  waiting: " + terminal.Line(reason)}
	}
	if phase := view.Name(op.GetPhase()); phase != "" {
		head += " / " + phase
	}
	return append([]string{head}, nodeLines(view.NewDeployment(e.GetCurrentDeployment()).Nodes, 0)...)
}

// rolledBack reports whether a rollback that the cluster accepted has ended,
// and how.
func rolledBack(e *pb.Environment, answer *pb.RollbackDeploymentResponse) (done bool, err error) {
	if op := e.GetOperation(); op.GetId() == answer.GetOperationId() {
		if op.GetAwaitingApproval() {
			return true, fmt.Errorf("%w: honua deployment approve %s", errRollbackAwaitsApproval, answer.GetDeployment().GetId())
		}
		return false, nil
	}
	outcome := e.GetLastOutcome()
	switch {
	case outcome.GetOperationId() < answer.GetOperationId():
		return false, nil
	case outcome.GetOperationId() == answer.GetOperationId() && !outcome.GetOk():
		return true, errors.New("the rollback failed: " + outcome.GetMessage())
	default:
		return true, nil
	}
}
