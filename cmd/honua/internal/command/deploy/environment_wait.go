package deploy

import (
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

// shortestCommit is the smallest number of digits that identify a commit.
const shortestCommit = 4

func newEnvironmentWaitCommand(s *cli.Session) *cobra.Command {
	var commit string
	command := &cobra.Command{
		Use:   "wait ENVIRONMENT --commit SHA",
		Short: "Wait until an environment serves the files of a commit",
		Long: `Block until a commit is served, for example in a CI job. A commit is served once every ready node serves its
files, or those of a later commit that is still on the branch, even if that one reverts it. A commit that changes
none of the environment's files is served as soon as its merge is.

Before the command accepts a later commit, the leader polls Git to confirm that it is still on the branch.

The command exits with 1 if the deployment fails or is rolled back, or if the commit will not be deployed at all.
After --timeout, it says what the commit waits for, and exits with 3.`,
		Example: "  honua environment wait production --commit \"$(git rev-parse HEAD)\" --timeout 2m",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkCommitFlag(commit); err != nil {
				return err
			}
			return waitFor(cmd.Context(), s, args[0], commit)
		},
	}
	command.Flags().StringVar(&commit, "commit", "", "the commit's hash, or a prefix of it (required)")
	cli.RequireFlag(command, "commit")
	return command
}

func checkCommitFlag(commit string) error {
	if len(commit) < shortestCommit || strings.Trim(strings.ToLower(commit), "0123456789abcdef") != "" {
		return fmt.Errorf("--commit %q is not a commit: at least %d hexadecimal digits", commit, shortestCommit)
	}
	return nil
}

// followCommit waits until a commit is served. It shows the progress, and the reasons of deployments that await approval.
func followCommit(ctx context.Context, s *cli.Session, name, commit string) (*pb.Environment, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	display := s.NewProgress()
	defer func() { display.Close() }()
	explained := map[string]bool{} // by the id of the plan, or the line about a test
	return c.WaitForCommit(ctx, name, commit, func(e *pb.Environment) {
		for _, d := range view.NewEnvironment(e).Waiting {
			if suggestsApproval(d) && !explained[d.PlanID] {
				explained[d.PlanID] = true
				display.Close() // it would draw over the reasons
				printReasons(ctx, s, d)
				display = s.NewProgress()
			}
			for _, test := range d.AwaitedTests() {
				if line := d.ID + " " + test.Message; !explained[line] {
					explained[line] = true
					display.Close()
					fmt.Fprintln(s.Err, terminal.Line(line))
					display = s.NewProgress()
				}
			}
		}
		if inFlight(e) {
			showDeployment(display, e.GetCurrentDeployment())
		}
	})
}

// awaitCommit is followCommit with errors that say what the commit waits for.
func awaitCommit(ctx context.Context, s *cli.Session, name, commit string) (*pb.Environment, error) {
	last, err := followCommit(ctx, s, name, commit)
	if errors.Is(err, client.ErrDeploymentFailed) {
		return last, commitFailure(last, err)
	}
	state := servedCommit(last)
	if last == nil {
		state = "no node has reported on " + name
	}
	if behind, ok := errors.AsType[*client.ReplicasBehindError](err); ok {
		state += ", but these nodes are behind: " + strings.Join(slices.Concat(behind.Voters, behind.Replicas), ", ")
	}
	reasons := waitingFor(last)
	if unserved, ok := errors.AsType[*client.CommitError](err); ok {
		reasons = ""
		for _, reason := range unserved.Reasons {
			reasons += "; " + terminal.Line(reason.GetMessage())
		}
	}
	return last, cli.WaitError(ctx, s, err, state+reasons)
}

func servedCommit(e *pb.Environment) string {
	return fmt.Sprintf("%s serves %s", e.GetName(), orNothing(view.Short(e.GetDeployedCommit())))
}

func waitFor(ctx context.Context, s *cli.Session, name, commit string) error {
	last, err := awaitCommit(ctx, s, name, commit)
	if err != nil {
		return err
	}
	state := servedCommit(last)
	warnUnreviewed(ctx, s, last)
	warnUnconfirmed(ctx, s, last)
	commit = strings.ToLower(commit)
	if holds(last, commit) {
		state = servesFilesOf(last, commit)
	} else {
		state += ", which includes " + view.Short(commit)
		if last.GetPollError() != "" || last.GetPollPending() {
			fmt.Fprintln(s.Err, "Warning: Git has not responded, so this result rests on the last successful poll")
		}
	}
	return s.Print(view.NewEnvironment(last), func(w io.Writer) error {
		_, err := fmt.Fprintln(w, state)
		return err
	})
}

// commitFailure returns the error to report when the deployment of a commit did not succeed. If somebody stopped the
// deployment, the error says who. Otherwise commitFailure returns `err` unchanged.
func commitFailure(e *pb.Environment, err error) error {
	d := view.NewDeployment(e.GetCurrentDeployment())
	concerned := true
	if failed, ok := errors.AsType[*client.CommitError](err); ok {
		concerned = slices.ContainsFunc(failed.Reasons, func(r *pb.CommitReason) bool { return r.GetDeploymentId() == d.ID })
	}
	if concerned && d.Stopped {
		return errors.New(d.ID + " " + terminal.Line(d.Ending()))
	}
	return err
}

// waitingFor says why the deployments of an environment have not started, as the continuation of a sentence.
func waitingFor(e *pb.Environment) string {
	var text strings.Builder
	for _, d := range view.NewEnvironment(e).Waiting {
		switch {
		case d.State == "AwaitingApproval":
			fmt.Fprintf(&text, "; %s awaits approval", d.ID)
		case d.WaitingFor != "":
			fmt.Fprintf(&text, "; %s %s", d.ID, terminal.Line(d.WaitingFor))
		}
	}
	return text.String()
}

func orNothing(text string) string {
	if text == "" {
		return "nothing"
	}
	return text
}
