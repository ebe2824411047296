package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentShowCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var choice deploymentChoice
	command := &cobra.Command{
		Use:     "show [ID | ENVIRONMENT | COMMIT] [-e ENVIRONMENT]",
		Short:   "Show one deployment: its state, nodes, approvals, errors and history",
		Long:    "Show one deployment, by default the one that waits. With an environment as the argument, show its newest one.\n\n" + namingHelp,
		Example: "  honua deployment show production-20261121-143022\n  honua deployment show production\n  honua deployment show 95fd7db -e staging",
		PreRunE: defaultEnvironment(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := shownDeployment(cmd.Context(), s, choice, args, read)
			if err != nil {
				return err
			}
			d := view.NewDeployment(found)
			d.Warnings, err = checkWarnings(cmd.Context(), s, d, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(d, func(w io.Writer) error {
				deploymentDetails(s, w, d, explain(cmd.Context(), s, read, d))
				return nil
			})
		},
	}
	choice.register(command)
	read.Register(command.Flags())
	return command
}

// shownDeployment returns the deployment that the argument names, or without one, the deployment that waits.
func shownDeployment(ctx context.Context, s *cli.Session, choice deploymentChoice, args []string, read cli.ReadFlags) (*pb.Deployment, error) {
	if len(args) == 0 {
		d, _, err := waitingDeployment(ctx, s, choice, read)
		if err != nil {
			return nil, err
		}
		return getDeployment(ctx, s, d.GetId(), read.Consistency())
	}
	d, err := findDeployment(ctx, s, args[0], choice.environment, read)
	if err != nil {
		return nil, err
	}
	if choice.environment != "" && d.GetEnvironment() != choice.environment {
		return nil, fmt.Errorf("%s is not a deployment of %s", d.GetId(), choice.environment)
	}
	return getDeployment(ctx, s, d.GetId(), read.Consistency()) // a list leaves out the notices
}

func getDeployment(ctx context.Context, s *cli.Session, id string, consistency pb.Consistency) (*pb.Deployment, error) {
	answer, err := pb.NewDeploymentServiceClient(s).GetDeployment(ctx, &pb.GetDeploymentRequest{Id: id, Consistency: consistency})
	return answer.GetDeployment(), err
}

// checkWarnings returns the warnings of the checks, which are stored in the deployment's plan.
func checkWarnings(ctx context.Context, s *cli.Session, d view.Deployment, consistency pb.Consistency) (warnings []string, err error) {
	answer, err := pb.NewDeploymentServiceClient(s).PlanDeployment(ctx, &pb.PlanDeploymentRequest{Environment: d.Environment, Id: d.ID, Consistency: consistency})
	warnings = answer.GetPlan().GetWarnings()
	if errors.Is(err, client.ErrRefused) {
		return nil, nil // a deployment that was imported or could not be read has no plan, and the rest is still shown
	}
	return warnings, err
}

// deploymentSummary prints the commit and the state of a deployment.
func deploymentSummary(s *cli.Session, w io.Writer, d view.Deployment) {
	state := s.Paint(d.StateLabel())
	if d.Phase != "" {
		state += " (" + d.Phase + ")"
	}
	fmt.Fprintf(w, "%s  %s\n", d.ID, state)
	cli.PrintField(w, "Commit", view.Short(d.Commit)+"  "+view.FirstLine(d.Message))
	cli.PrintField(w, "Author", d.Author)
}

func deploymentDetails(s *cli.Session, w io.Writer, d view.Deployment, why explanations) {
	deploymentSummary(s, w, d)
	cli.PrintField(w, "Environment", d.Environment)
	if d.Tag != "" {
		cli.PrintField(w, "Tag", d.Tag)
	} else {
		cli.PrintField(w, "Branch", d.Branch)
	}
	cli.PrintField(w, "Digest", d.Digest)
	cli.PrintField(w, "Health", d.HealthLabel())
	cli.PrintField(w, "Sync", d.SyncStatus)
	cli.PrintField(w, "Risk", d.Risk)
	cli.PrintField(w, "Initiated by", d.InitiatedBy)
	cli.PrintField(w, "Started", cli.UTC(d.StartedAt))
	cli.PrintField(w, "Completed", cli.UTC(d.CompletedAt))
	if d.ActivationIndex > 0 {
		cli.PrintField(w, "Activation", cli.Number(d.ActivationIndex))
	}
	cli.PrintField(w, "Waits for", strings.TrimPrefix(d.WaitingFor, "waits for "))
	if d.BeginsByItself() && !d.AtClosedGate() {
		cli.PrintField(w, "Starts", cmp.Or(cli.UTC(d.MayBeginAt), "as soon as it can")+"; to stop it: honua deployment cancel "+d.ID+" --reason WHY")
	}
	cli.PrintField(w, "Superseded by", d.SupersededBy)
	cli.PrintField(w, "Rolled back to", d.RolledBackTo)
	signature(w, d)
	contributors(w, d)
	rewritten(w, d)
	beforeApproval(w, d)
	approvals(w, d, why)
	failure(w, d)
	for _, warning := range d.Warnings {
		cli.PrintField(w, "Warning", warning)
	}
	if len(d.Nodes) > 0 {
		cli.Newline(w)
		nodeTable(w, d)
		cli.Newline(w)
	}
	printTransitions(s, w, d)
}

// signature prints who signed the commit or what is wrong with the signature.
func signature(w io.Writer, d view.Deployment) {
	if s := d.Signature; s != nil {
		cli.PrintField(w, "Signature", strings.TrimSpace(s.Status+"  "+s.Signer+"  "+s.Key))
		cli.PrintField(w, "Because", s.Detail)
	}
}

// contributors prints who contributed to the deployment, with the commits that say so.
func contributors(w io.Writer, d view.Deployment) {
	for i, c := range d.Contributions {
		if !slices.ContainsFunc(d.Contributions[:i], func(before view.Contribution) bool { return before.Person() == c.Person() && before.Commit == c.Commit }) {
			cli.PrintField(w, "Contributor", strings.TrimSpace(c.Person()+"  "+view.Short(c.Commit)))
		}
	}
	if d.ContributorsUnknown {
		cli.PrintField(w, "Contributors", "not all are known: the history is too long")
	}
	for _, line := range unidentified(d) {
		cli.PrintField(w, "Warning", line)
	}
}

// rewritten prints that the branch was rewritten, from which commit to which, and which commits were lost.
func rewritten(w io.Writer, d view.Deployment) {
	if !d.Rewritten {
		return
	}
	cli.PrintField(w, "Rewritten", "the branch went from "+d.PreviousCommit+" to "+d.Commit)
	for _, lost := range d.RewrittenAway {
		cli.PrintField(w, "Lost", lost)
	}
}

// beforeApproval prints what an approver has to know beside the plan and its warnings.
func beforeApproval(w io.Writer, d view.Deployment) {
	cli.PrintField(w, "Plan", d.PlanID)
	cli.PrintField(w, "Asked again", d.AskedAgain)
	for _, notice := range d.Notices {
		cli.PrintField(w, "Notice", notice)
	}
	if g := d.Gate; g != nil {
		if !strings.Contains(d.WaitingFor, g.WaitingFor) {
			cli.PrintField(w, "Gate", g.WaitingFor)
		}
		cli.PrintField(w, "Tried there", strings.Join(g.Tried, ", "))
		cli.PrintField(w, "Replaced by", strings.Join(g.ReplacedBy, ", "))
		for _, test := range g.Tests {
			cli.PrintField(w, "Test", test.Name+": "+test.State)
			for _, r := range test.Results {
				cli.PrintField(w, "  "+r.Outcome(), strings.TrimSpace(cli.UTC(r.ReportedAt)+"  "+r.DeploymentID+"  "+r.URL))
			}
		}
	}
}

func approvals(w io.Writer, d view.Deployment, why explanations) {
	if d.RequiredApprovers > 0 {
		cli.PrintField(w, "Approvals", fmt.Sprintf("%d of %d  %s", len(d.Approvals), d.RequiredApprovers, strings.Join(d.ApprovalReasons, ", ")))
	}
	for _, a := range d.Approvals {
		cli.PrintField(w, "Approved by", strings.TrimSpace(a.Approver+"  "+cli.UTC(a.At)+"  "+a.Comment))
	}
	cli.PrintLines(w, "Reasons:\n", "  - ", why[d.ID])
	if d.State == "AwaitingApproval" {
		cli.PrintField(w, "Expires", approvalExpiry(d))
		cli.PrintField(w, "Next", "honua deployment approve "+d.ID)
	}
}

func failure(w io.Writer, d view.Deployment) {
	if d.Stopped {
		cli.PrintField(w, "Decision", d.ErrorMessage)
		return
	}
	cli.PrintField(w, "Reason", d.ReasonCode)
	cli.PrintField(w, "Error", d.ErrorMessage)
	for _, problem := range d.Problems {
		fmt.Fprintf(w, "  %s\n", terminal.Sanitize(problem))
	}
}

func nodeTable(w io.Writer, d view.Deployment) {
	t := cli.NewTable(w, "NODE", "STAGED", "VERIFIED", "SERVES", "NOTE")
	// A deployment that ended in format 1 has no record of its participants.
	known := slices.ContainsFunc(d.Nodes, func(n view.Progress) bool { return n.Participant })
	for _, n := range d.Nodes {
		note := strings.Join(n.Problems, "; ")
		switch {
		case n.Rejected:
			note = "rejected: " + note
		case n.Unavailable:
			note = strings.TrimSuffix("unavailable: "+note, ": ")
		case known && !n.Participant:
			note = strings.TrimSuffix("no participant: "+note, ": ")
		}
		serves := ""
		if n.ServedIndex > 0 {
			serves = cli.Number(n.ServedIndex)
		}
		t.Row(n.NodeID, cli.YesNo(n.Staged), cli.YesNo(n.Verified), serves, terminal.Line(note))
	}
	// If this fails, so does the last write of the page, which reports the error.
	_ = t.Flush()
}

// printTransitions prints a deployment's history, the oldest step first.
func printTransitions(s *cli.Session, w io.Writer, d view.Deployment) {
	if len(d.StateHistory) == 0 {
		return
	}
	fmt.Fprintln(w, "History:")
	for _, step := range d.StateHistory {
		to := s.Paint(step.To)
		if step.To == d.State && step.Message == d.ErrorMessage { // a step has no reason code of its own
			to = s.Paint(d.StateLabel())
		}
		if step.Phase != "" {
			to += " (" + step.Phase + ")"
		}
		fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("  %s  %s  %s", cli.UTC(step.Timestamp), to, terminal.Line(step.Message)), " "))
	}
}

// approvalExpiry says when a deployment stops waiting for approval.
func approvalExpiry(d view.Deployment) string {
	if d.ApprovalExpiresAt == nil && d.Gate != nil {
		return "only after the trial in " + d.Gate.Environment
	}
	return cli.UTC(d.ApprovalExpiresAt)
}
