package node

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/support/doctor"
)

// NewConfigCommand returns `honua config`.
func NewConfigCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("config", "Check a node's appsettings.json", newConfigCheckCommand(s))
	group.Long = `Check a node's appsettings.json on this machine.

For the settings that a running cluster shares, see honua settings. To check a repository's layers, run honua validate.`
	return group
}

func newConfigCheckCommand(s *cli.Session) *cobra.Command {
	var git bool
	var installation string
	command := &cobra.Command{
		Use:   "check FILE",
		Short: "Check a node's appsettings.json, together with the environment variables",
		Long: `Validate an appsettings.json, and report all errors. As on a node, this shell's environment variables override the
file. The command also checks this machine for problems such as world-readable files, certificates that expire soon,
unknown hosts, a slow disk and clock skew, and suggests a fix for each. It exits with 1 if the node could not run.

With Backup.S3, it uploads and deletes a small object, and exits with 1 if that fails.

With --git, it also lists the branches on the Git server, using the node's credentials.

With --migrate, it inspects an installation of Honua.Server, or a copy of one, and shows how a node would interpret
its settings, history and configuration. It changes nothing.`,
		Example: "  honua config check /etc/honua/appsettings.Production.json\n  honua config check --migrate /etc/honua",
		Args: func(cmd *cobra.Command, args []string) error {
			if installation != "" {
				return cobra.NoArgs(cmd, args)
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if installation != "" {
				return migrate(cmd.Context(), s, installation)
			}
			loaded, err := config.Load(args[0], os.Environ())
			var shown doctor.Report
			problems, isProblems := errors.AsType[config.Problems](err)
			switch {
			case isProblems:
				shown = doctor.Report{File: args[0], Problems: doctor.Findings(problems), Warnings: []doctor.Finding{}}
			case err != nil:
				return err
			default:
				shown = doctor.Examine(cmd.Context(), args[0], s.Env("HOME"), loaded)
				checkIssuer(cmd.Context(), args[0], loaded, &shown)
				checkBucket(cmd.Context(), args[0], loaded, &shown)
			}
			if err := printConfig(s, shown); err != nil || !git {
				return err
			}
			findings, err := checkGit(cmd.Context(), loaded)
			for _, finding := range findings {
				fmt.Fprintln(s.Err, terminal.Sanitize(finding))
			}
			return err
		},
	}
	command.Flags().BoolVar(&git, "git", false, "also ask the Git server for the branches")
	command.Flags().StringVar(&installation, "migrate", "", "look at the installation of Honua.Server in this folder")
	return command
}

func printConfig(s *cli.Session, shown doctor.Report) error {
	err := s.Print(shown, func(w io.Writer) error {
		for _, flaw := range shown.Problems {
			fmt.Fprintln(w, terminal.Sanitize(config.Problem(flaw).String()))
		}
		for _, flaw := range shown.Warnings {
			fmt.Fprintln(w, terminal.Sanitize(config.Problem(flaw).String())+" (warning)")
		}
		if f := shown.Fsync; f != nil {
			fmt.Fprintf(w, "an fsync in %s takes %.1f ms\n", terminal.Sanitize(f.Directory), f.Milliseconds)
		}
		if shown.Valid {
			fmt.Fprintf(w, "%s is valid\n", shown.File)
		}
		return nil
	})
	if err == nil && !shown.Valid {
		return cli.ErrReported
	}
	return err
}
