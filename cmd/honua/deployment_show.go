package main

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
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentShowCommand(s *session) *cobra.Command {
	var read readFlags
	var choice deploymentChoice
	command := &cobra.Command{
		Use:     "show ID | -e ENVIRONMENT",
		Short:   "Show one deployment: its state, nodes, approvals, errors and history",
		Example: "  honua deployment show production-20261121-143022",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			id, err := chosenID(cmd.Context(), s, choice, args, read)
			if err != nil {
				return err
			}
			found, err := getDeployment(cmd.Context(), s, id, read.consistency())
			if err != nil {
				return err
			}
			d := view.NewDeployment(found)
			d.Warnings, err = checkWarnings(cmd.Context(), s, d, read.consistency())
			if err != nil {
				return err
			}
			return s.print(d, func(w io.Writer) error {
				deploymentDetails(s, w, d)
				return nil
			})
		},
	}
	choice.register(command)
	read.register(command.Flags())
	return command
}

func getDeployment(ctx context.Context, s *session, id string, consistency pb.Consistency) (found *pb.Deployment, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Deployments().GetDeployment(ctx, &pb.GetDeploymentRequest{Id: id, Consistency: consistency})
		found = answer.GetDeployment()
		return err
	})
	return found, err
}

// checkWarnings returns the warnings of the checks, which are stored in the deployment's plan.
func checkWarnings(ctx context.Context, s *session, d view.Deployment, consistency pb.Consistency) (warnings []string, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Deployments().PlanDeployment(ctx, &pb.PlanDeploymentRequest{Environment: d.Environment, Id: d.ID, Consistency: consistency})
		warnings = answer.GetPlan().GetWarnings()
		return err
	})
	if errors.Is(err, client.ErrRefused) {
		return nil, nil // a deployment that was imported or could not be read has no plan, and the rest is still shown
	}
	return warnings, err
}

// deploymentSummary prints the commit and the state of a deployment.
func deploymentSummary(s *session, w io.Writer, d view.Deployment) {
	state := d.State
	if d.Phase != "" {
		state += " (" + d.Phase + ")"
	}
	fmt.Fprintf(w, "%s  %s\n", d.ID, strings.Replace(state, d.State, s.paint(d.State), 1))
	pair(w, "Commit", view.Short(d.Commit)+"  "+view.FirstLine(d.Message))
	pair(w, "Author", d.Author)
}

func deploymentDetails(s *session, w io.Writer, d view.Deployment) {
	deploymentSummary(s, w, d)
	pair(w, "Environment", d.Environment)
	if d.Tag != "" {
		pair(w, "Tag", d.Tag)
	} else {
		pair(w, "Branch", d.Branch)
	}
	pair(w, "Digest", d.Digest)
	pair(w, "Health", d.Health)
	pair(w, "Sync", d.SyncStatus)
	pair(w, "Risk", d.Risk)
	pair(w, "Initiated by", d.InitiatedBy)
	pair(w, "Started", utc(d.StartedAt))
	pair(w, "Completed", utc(d.CompletedAt))
	if d.ActivationIndex > 0 {
		pair(w, "Activation", number(d.ActivationIndex))
	}
	pair(w, "Waits for", terminal.Sanitize(strings.TrimPrefix(d.WaitingFor, "waits for ")))
	if d.BeginsByItself() && !d.AtClosedGate() {
		pair(w, "Starts", cmp.Or(utc(d.MayBeginAt), "as soon as it can")+"; to stop it: honua deployment cancel "+d.ID+" --reason WHY")
	}
	pair(w, "Superseded by", d.SupersededBy)
	pair(w, "Rolled back to", d.RolledBackTo)
	signature(w, d)
	contributors(w, d)
	rewritten(w, d)
	beforeApproval(w, d)
	approvals(w, d)
	failure(w, d)
	for _, warning := range d.Warnings {
		pair(w, "Warning", terminal.Sanitize(warning))
	}
	if len(d.Nodes) > 0 {
		newline(w)
		nodeTable(w, d)
		newline(w)
	}
	printTransitions(s, w, d)
}

// signature prints who signed the commit or what is wrong with the signature.
func signature(w io.Writer, d view.Deployment) {
	if s := d.Signature; s != nil {
		pair(w, "Signature", strings.TrimSpace(s.Status+"  "+s.Signer+"  "+s.Key))
		pair(w, "Because", s.Detail)
	}
}

// contributors prints who contributed to the deployment, with the commits that say so.
func contributors(w io.Writer, d view.Deployment) {
	for i, c := range d.Contributions {
		if !slices.ContainsFunc(d.Contributions[:i], func(before view.Contribution) bool { return before.Person() == c.Person() && before.Commit == c.Commit }) {
			pair(w, "Contributor", strings.TrimSpace(terminal.Sanitize(c.Person())+"  "+view.Short(c.Commit)))
		}
	}
	if d.ContributorsUnknown {
		pair(w, "Contributors", "not all are known: the history is too long")
	}
	for _, line := range unidentified(d) {
		pair(w, "Warning", line)
	}
}

// rewritten prints that the branch was rewritten, from which commit to which, and which commits were lost.
func rewritten(w io.Writer, d view.Deployment) {
	if !d.Rewritten {
		return
	}
	pair(w, "Rewritten", "the branch went from "+d.PreviousCommit+" to "+d.Commit)
	for _, lost := range d.RewrittenAway {
		pair(w, "Lost", lost)
	}
}

// beforeApproval prints what an approver has to know beside the plan and its warnings.
func beforeApproval(w io.Writer, d view.Deployment) {
	pair(w, "Plan", d.PlanID)
	pair(w, "Asked again", terminal.Sanitize(d.AskedAgain))
	if g := d.Gate; g != nil {
		if g.WaitingFor != d.WaitingFor {
			pair(w, "Gate", terminal.Sanitize(g.WaitingFor))
		}
		pair(w, "Tried there", strings.Join(g.Tried, ", "))
		pair(w, "Replaced by", strings.Join(g.ReplacedBy, ", "))
	}
}

func approvals(w io.Writer, d view.Deployment) {
	if d.RequiredApprovers > 0 {
		pair(w, "Approvals", fmt.Sprintf("%d of %d  %s", len(d.Approvals), d.RequiredApprovers, strings.Join(d.ApprovalReasons, ", ")))
	}
	for _, a := range d.Approvals {
		pair(w, "Approved by", strings.TrimSpace(a.Approver+"  "+utc(a.At)+"  "+a.Comment))
	}
	if d.State == "AwaitingApproval" {
		pair(w, "Expires", utc(d.ApprovalExpiresAt))
		pair(w, "Next", "honua deployment approve "+d.ID)
	}
}

func failure(w io.Writer, d view.Deployment) {
	pair(w, "Reason", d.ReasonCode)
	pair(w, "Error", d.ErrorMessage)
	for _, problem := range d.Problems {
		fmt.Fprintf(w, "  %s\n", terminal.Sanitize(problem))
	}
}

func nodeTable(w io.Writer, d view.Deployment) {
	t := newTable(w, "NODE", "STAGED", "VERIFIED", "SERVES", "NOTE")
	// The first format does not record the participants of a deployment that has ended.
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
			serves = number(n.ServedIndex)
		}
		t.row(n.NodeID, yesNo(n.Staged), yesNo(n.Verified), serves, terminal.Sanitize(note))
	}
	// If this fails, so does the last write of the page, which reports the error.
	_ = t.flush()
}

// printTransitions prints a deployment's history, the oldest step first.
func printTransitions(s *session, w io.Writer, d view.Deployment) {
	if len(d.StateHistory) == 0 {
		return
	}
	fmt.Fprintln(w, "History:")
	for _, step := range d.StateHistory {
		to := s.paint(step.To)
		if step.Phase != "" {
			to += " (" + step.Phase + ")"
		}
		fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("  %s  %s  %s", utc(step.Timestamp), to, terminal.Sanitize(step.Message)), " "))
	}
}
