package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// testOutcome is what `honua deployment test` prints.
type testOutcome struct {
	// Needed is false if the commit needs no test. Result is nil then.
	Needed bool             `json:"needed"`
	Result *view.TestResult `json:"result"`
}

func newDeploymentTestCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var report client.TestReport
	var failed bool
	command := &cobra.Command{
		Use:   "test NAME -e ENVIRONMENT --commit SHA (-- COMMAND [ARGUMENT...] | --passed | --failed)",
		Short: "Run a test that a gate waits for, and report its result",
		Long: `Wait until an environment serves a commit, run the command after --, and report whether it exited with 0.
The result counts for the layers that stayed unchanged while the test ran. It needs the role deployer in that environment.

The test gets your environment variables, HONUA_URL (the environment's OGC API) and HONUA_DEPLOYMENT, and no other
credential. This command exits with the test's exit code. If the test cannot start, or this command is interrupted,
nothing is reported. A commit that changes nothing in the environment needs no test.

With --passed or --failed, nothing is run. The result then counts for the layers that have stayed unchanged since the
environment began to serve the commit.`,
		Example: `  honua deployment test smoke -e staging --commit "$COMMIT" -- ./smoke.sh
  honua deployment test smoke -e staging --commit "$COMMIT" --passed --url https://ci.example.org/runs/42`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			hasProgram := len(args) > 1
			switch {
			case cmd.ArgsLenAtDash() == 0 || (hasProgram && cmd.ArgsLenAtDash() != 1):
				return errors.New("put the name of one test before --, and its command after it")
			case hasProgram == (report.Passed || failed):
				return errors.New("pass either a command after --, or --passed, or --failed")
			}
			if err := checkCommitFlag(report.Commit); err != nil {
				return err
			}
			report.Test = args[0]
			report.Actor = write.Approver
			if hasProgram {
				return runTest(cmd.Context(), s, report, &write, args[1:])
			}
			return reportTest(cmd.Context(), s, report, &write)
		},
	}
	flags := command.Flags()
	flags.StringVarP(&report.Environment, "environment", "e", "", "the environment that is tested (required)")
	flags.StringVar(&report.Commit, "commit", "", "the commit's hash, or a prefix of it (required)")
	flags.BoolVar(&report.Passed, "passed", false, "report a pass, and run nothing")
	flags.BoolVar(&failed, "failed", false, "report a failure, and run nothing")
	flags.StringVar(&report.URL, "url", "", "an HTTP or HTTPS link to the test's log")
	write.Register(flags)
	command.MarkFlagsMutuallyExclusive("passed", "failed")
	cli.RequireFlag(command, "environment")
	cli.RequireFlag(command, "commit")
	return command
}

// runTest waits for the commit, runs a program against it, and reports how that exited.
func runTest(ctx context.Context, s *cli.Session, report client.TestReport, write *cli.WriteFlags, program []string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	if _, err := awaitCommit(ctx, s, report.Environment, report.Commit); err != nil {
		return err
	}
	target, err := c.CheckTest(ctx, report)
	if err != nil {
		return err
	}
	if target.GetNotNeeded() {
		return s.Print(testOutcome{}, func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "%s changes nothing in %s, and needs no test\n", view.Short(report.Commit), report.Environment)
			return err
		})
	}
	exit, err := cli.RunForeground(ctx, testProcess(s, program, target))
	if err != nil {
		return fmt.Errorf("nothing was reported: %w", err)
	}
	report.Tested = target.GetActive()
	report.Passed = exit == 0
	if err := reportTest(ctx, s, report, write); err != nil {
		return cli.Incomplete(err, "the test exited with %d, but its report failed", exit)
	}
	return exit.Err()
}

// testProcess returns a test that has the streams and variables of this command.
func testProcess(s *cli.Session, program []string, target *pb.ReportTestResponse) *exec.Cmd {
	process := exec.Command(program[0], program[1:]...) //nolint:noctx // RunForeground passes signals on, and waits
	process.Env = append(os.Environ(), "HONUA_URL="+target.GetOgcUrl(), "HONUA_DEPLOYMENT="+target.GetActive().GetDeploymentId())
	process.Stdin = s.In
	process.Stdout = s.Out
	process.Stderr = s.Err
	if s.Flags.Output == cli.FormatJSON || s.Flags.Output == cli.FormatYAML { // standard output has nothing but the result
		process.Stdout = s.Err
	}
	return process
}

func reportTest(ctx context.Context, s *cli.Session, report client.TestReport, write *cli.WriteFlags) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	report.RequestID = write.ID() // only now, because an id has its time, and a test may outlast a restore
	recorded, err := c.ReportTest(ctx, report)
	if err != nil {
		return err
	}
	result := view.NewTestResult(recorded)
	return s.Print(testOutcome{Needed: true, Result: &result}, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s %s for %s\n", report.Test, result.Outcome(), result.DeploymentID)
		return err
	})
}
