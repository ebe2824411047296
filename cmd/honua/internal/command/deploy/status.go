package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewStatusCommand returns `honua status`.
func NewStatusCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var withExitCode bool
	command := &cobra.Command{
		Use:     "status",
		Short:   "Show the leader, nodes, environments, pending approvals and problems",
		Example: "  honua status\n  honua status --address node1:7700,node2:7700,node3:7700 -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !s.Structured() {
				s.NameContext()
			}
			o, err := getOverview(cmd.Context(), s, read)
			if err != nil {
				return err
			}
			err = s.Print(o, func(w io.Writer) error {
				waiting := slices.Concat(o.AwaitingApproval, o.BeginsByItself)
				return printOverview(s, w, o, explain(cmd.Context(), s, cli.ReadFlags{Stale: o.Stale}, waiting...))
			})
			switch {
			case err != nil || !withExitCode:
				return err
			case !o.Cluster.Led() || (o.Stale && !read.Stale):
				return errors.Join(client.ErrNoLeader, cli.ErrReported)
			case len(o.Attention) > 0:
				return cli.ErrPending
			}
			return nil
		},
	}
	read.Register(command.Flags())
	command.Flags().BoolVar(&withExitCode, "exit-code", false, "exit with 2 if something needs attention, and with 5 if there is no leader")
	return command
}

// overview is the answer of `status`.
type overview struct {
	Cluster                   view.ClusterStatus `json:"cluster"`
	Environments              []view.Environment `json:"environments"`
	Freeze                    *view.Pause        `json:"freeze"`
	AwaitingApproval          []view.Deployment  `json:"awaitingApproval"`
	CapturesAwaitingApproval  []*view.Capture    `json:"capturesAwaitingApproval,omitempty"`
	RollbacksAwaitingApproval []*view.Operation  `json:"rollbacksAwaitingApproval,omitempty"`
	// BeginsByItself are the deployments that need no more decision, and wait for a time or another deployment.
	BeginsByItself []view.Deployment `json:"beginsByItself"`
	// Waiting are the blocked deployments that are in neither AwaitingApproval nor BeginsByItself, such as those set aside.
	Waiting []view.Deployment `json:"waiting,omitempty"`
	// Stale means that the environments are shown as one node knows them, for example because there is no leader.
	Stale bool `json:"stale"`
	// Attention lists problems, each with a command that helps.
	Attention []string `json:"attention"`
	// AttentionEntries has the same problems as fields, and informational entries too.
	AttentionEntries []view.AttentionEntry `json:"attentionEntries"`
	// RetiredEnvironments are still served, although the settings or a restored backup lack them.
	RetiredEnvironments []view.Environment `json:"retiredEnvironments"`
}

// getOverview reads everything that status shows. Without a leader it shows what one node knows, because that is when
// status is needed most.
func getOverview(ctx context.Context, s *cli.Session, read cli.ReadFlags) (overview, error) {
	status, err := cli.GetStatus(ctx, s, cli.ReadFlags{Stale: true})
	if err != nil {
		return overview{}, err
	}
	o := overview{Stale: read.Stale || !status.GetHasQuorum(), AwaitingApproval: []view.Deployment{}, BeginsByItself: []view.Deployment{}}
	list, err := cli.ListEnvironments(ctx, s, cli.ReadFlags{Stale: o.Stale}.Consistency())
	if errors.Is(err, client.ErrNoLeader) || errors.Is(err, client.ErrTimeout) {
		o.Stale = true
		list, err = cli.ListEnvironments(ctx, s, pb.Consistency_CONSISTENCY_STALE)
	}
	if err != nil {
		return overview{}, err
	}
	if !o.Stale && status.GetAppliedIndex() < list.AppliedIndex { // the entries must not be older than the table
		if newer, err := cli.GetStatus(ctx, s, read); err == nil {
			status = newer
		} else {
			o.Stale = true
		}
	}
	o.Cluster = view.NewClusterStatus(status)
	o.Environments = list.Environments
	o.Freeze = list.Freeze
	o.RetiredEnvironments = list.RetiredEnvironments
	for _, e := range o.Environments {
		o.addWaiting(e)
	}
	o.AttentionEntries = view.NewAttentionEntries(status.GetAttention().GetEntries())
	target, _ := s.Target()                                 // the calls above have reported any error
	if notice := target.CertificateNotice(); notice != "" { // only the client knows its own certificate
		o.AttentionEntries = append(o.AttentionEntries, view.AttentionEntry{
			Code: "client_certificate", Subject: "client", Nodes: []string{}, Environments: []string{},
			Message: "your own " + strings.TrimPrefix(notice, "the "), Remedy: "issue a new one with honua tls client",
		})
	}
	o.Attention = cli.AttentionLines(o.AttentionEntries, false)
	return o, nil
}

// addWaiting adds each waiting deployment and capture of e to the matching list of the overview.
func (o *overview) addWaiting(e view.Environment) {
	if op := e.Operation; op != nil && op.AwaitingApproval {
		o.RollbacksAwaitingApproval = append(o.RollbacksAwaitingApproval, op)
	}
	for _, t := range e.HeldTables {
		if t.Waiting != nil && t.Waiting.State == "AwaitingApproval" {
			o.CapturesAwaitingApproval = append(o.CapturesAwaitingApproval, t.Waiting)
		}
	}
	for _, d := range e.Waiting {
		switch {
		case d.State == "AwaitingApproval":
			o.AwaitingApproval = append(o.AwaitingApproval, d)
		case d.BeginsByItself():
			o.BeginsByItself = append(o.BeginsByItself, d)
		case d.WaitingCode == "" && d.WaitingFor != "":
			o.Waiting = append(o.Waiting, d)
		}
	}
	if d := e.CurrentDeployment; d != nil && d.State != "Pending" && d.WaitingFor != "" { // its rollback lacks a capture
		o.Waiting = append(o.Waiting, *d)
	}
}

func printOverview(s *cli.Session, w io.Writer, o overview, why explanations) error {
	cli.PrintLeaderLine(w, o.Cluster)
	t := cli.NewTable(w, "NODE", "ROLE", s.Paint("HEALTHY"), "GRPC", "HTTP", "SERVES")
	for _, server := range o.Cluster.Servers {
		t.Row(server.ID, cli.Role(server), s.Paint(cli.YesNo(server.Healthy)), server.GRPCAddress, server.HTTPAddress, serves(server, o.Environments))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	cli.Newline(w)
	if err := environmentTable(s, w, o.Environments); err != nil {
		return err
	}
	if len(o.AwaitingApproval)+len(o.RollbacksAwaitingApproval) > 0 {
		fmt.Fprintln(w, "\nAwaiting approval:")
	}
	for _, op := range o.RollbacksAwaitingApproval {
		printAwaitingRollback(w, op)
	}
	for _, d := range o.AwaitingApproval {
		fmt.Fprintf(w, "  %s  %s  %s  risk %s, %d of %d approvals, expires %s\n",
			d.ID, view.Short(d.Commit), cli.Clip(view.FirstLine(d.Message), 50), d.Risk, len(d.Approvals), d.RequiredApprovers,
			approvalExpiry(d))
		fmt.Fprint(w, reasons.List("    ", why[d.ID]))
		if d.Held != "" {
			fmt.Fprintln(w, "    to ship the rest without the refused change, revert that in Git; or else:")
		}
		fmt.Fprintf(w, "    honua deployment plan %[1]s · honua deployment approve %[1]s\n", d.ID)
		decisionNotes(w, d)
		for _, person := range unidentified(d) {
			fmt.Fprintf(w, "    %s\n", person)
		}
	}
	printAwaitingCaptures(w, o.CapturesAwaitingApproval)
	printPending(w, o.BeginsByItself, why)
	var waiting []string
	for _, d := range o.Waiting {
		waiting = append(waiting, d.ID+"  "+view.Short(d.Commit)+"  "+d.WaitingFor)
	}
	cli.PrintLines(w, "\nWaiting:\n", "  ", waiting)
	entries := slices.DeleteFunc(slices.Clone(o.AttentionEntries), func(e view.AttentionEntry) bool {
		return e.Code == health.ChangeReplaced.Code // printPending has explained it
	})
	cli.PrintLines(w, "\nInformation:\n", "  - ", cli.AttentionLines(entries, true))
	cli.PrintLines(w, "\nNeeds attention:\n", "  ! ", o.Attention)
	return nil
}

func printAwaitingRollback(w io.Writer, op *view.Operation) {
	fmt.Fprintf(w, "  the rollback of %s to %s awaits approval", op.DeploymentID, op.TargetID)
	if op.Deadline != nil {
		fmt.Fprintf(w, ", and expires %s", cli.UTC(op.Deadline))
	}
	fmt.Fprintf(w, "\n    - requested by %s: %s\n", terminal.Line(op.Actor), cli.Clip(op.Reason, 100))
	fmt.Fprintf(w, "    honua deployment approve %[1]s · honua deployment cancel %[1]s --reason WHY\n", op.DeploymentID)
}

// printPending lists the deployments that begin by themselves, and apart from them those at a closed gate.
func printPending(w io.Writer, deployments []view.Deployment, why explanations) {
	var starting, replaced, stopped []view.Deployment
	for _, d := range deployments {
		switch {
		case !d.BeginsByItself():
		case d.Replaced:
			replaced = append(replaced, d)
		case d.AtClosedGate():
			stopped = append(stopped, d)
		default:
			starting = append(starting, d)
		}
	}
	section := func(heading string, listed []view.Deployment) {
		if len(listed) > 0 {
			fmt.Fprintf(w, "\n%s:\n", heading)
		}
		for _, d := range listed {
			if d.Replaced { // there is nothing to do, and the notes would repeat the reason
				fmt.Fprintf(w, "  %s  %s  %s\n    %s\n",
					d.ID, view.Short(d.Commit), cli.Clip(view.FirstLine(d.Message), 50), terminal.Line(d.WaitingFor))
				continue
			}
			scheduled(w, d)
			decisionNotes(w, d)
			fmt.Fprint(w, reasons.List("    ", why[d.ID]))
		}
	}
	section("Starts automatically", starting)
	section("Followed by a newer commit", replaced)
	section("Stopped at the gate", stopped)
}

// decisionNotes prints why people are asked again about a deployment, and what its gate does not vouch for.
func decisionNotes(w io.Writer, d view.Deployment) {
	isListed := func(text string) bool { // among the reasons for approval
		return d.State == "AwaitingApproval" && slices.ContainsFunc(d.Review, func(r view.ApprovalReason) bool { return r.Message == text })
	}
	if d.Held != "" && d.Held != d.AskedAgain && !isListed(d.Held) {
		fmt.Fprintf(w, "    %s\n", terminal.Line(d.Held))
	}
	if d.AskedAgain != "" && !isListed(d.AskedAgain) {
		fmt.Fprintf(w, "    asked again: %s\n", terminal.Line(d.AskedAgain))
	}
	if d.Gate != nil {
		for _, warning := range d.Gate.Warnings {
			fmt.Fprintf(w, "    %s\n", terminal.Line(warning))
		}
	}
	for _, test := range d.AwaitedTests() {
		if !strings.Contains(d.WaitingFor, test.Message) {
			fmt.Fprintf(w, "    %s\n", terminal.Line(test.Message))
		}
	}
}

// scheduled prints a deployment that begins by itself, with the time and the way to stop it.
func scheduled(w io.Writer, d view.Deployment) {
	begins := "begins as soon as it can"
	switch {
	case d.MayBeginAt != nil:
		begins = "begins " + cli.UTC(d.MayBeginAt)
	case d.AtClosedGate():
		begins = "does not begin before somebody acts"
	}
	fmt.Fprintf(w, "  %s  %s  %s  %s: %s\n    to stop it: honua deployment cancel %s --reason WHY\n",
		d.ID, view.Short(d.Commit), cli.Clip(view.FirstLine(d.Message), 50), begins, terminal.Line(d.WaitingFor), d.ID)
}

// unidentified names the contributors whose approval would count because nobody knows who they are here.
func unidentified(d view.Deployment) []string {
	var lines []string
	for _, c := range d.Contributions {
		line := fmt.Sprintf("nobody here is known as %s, who contributed: add the e-mail address to GitOps.Identities, or this person can approve their own change", terminal.Line(c.Person()))
		if c.Unidentified && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// serves lists what a node serves, as "environment@commit" if the commit of its version is known.
func serves(server view.Server, environments []view.Environment) string {
	byEnvironment := map[string]string{}
	for _, e := range environments {
		for _, served := range e.ServedBy {
			switch {
			case served.NodeID != server.ID || served.Digest == "":
			case server.Condition == string(nodecondition.CutOff): // its last report may be outdated
			case served.Digest == e.ActiveDigest:
				byEnvironment[e.Name] = e.Name + "@" + view.Short(e.DeployedCommit)
			case served.Commit == "":
				byEnvironment[e.Name] = e.Name + " (behind)" // the cluster no longer has a record of the commit
			default:
				byEnvironment[e.Name] = fmt.Sprintf("%s@%s (behind)", e.Name, view.Short(served.Commit))
			}
		}
	}
	text := ""
	for _, name := range slices.Sorted(maps.Keys(byEnvironment)) {
		if text != "" {
			text += ", "
		}
		text += byEnvironment[name]
	}
	return text
}
