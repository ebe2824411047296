package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// withEnvironmentArgument extends a command whose argument is an environment. It also accepts -e, and if it only reads,
// it needs neither in a cluster with one environment.
func withEnvironmentArgument(s *cli.Session, command *cobra.Command) *cobra.Command {
	name := command.Flags().StringP("environment", "e", "", "the environment, instead of the argument")
	cli.CompleteArgument(command, s.CompleteEnvironments)
	optional := !cli.ChangesCluster(command)
	if optional {
		command.Use = strings.Replace(command.Use, "ENVIRONMENT", "[ENVIRONMENT]", 1)
	}
	withFlag := func(args []string) []string {
		if command.Flags().Changed("environment") {
			return append(slices.Clip(args), *name)
		}
		return args
	}
	check := command.Args
	command.Args = func(cmd *cobra.Command, args []string) error {
		args = withFlag(args)
		if len(args) == 0 && optional {
			return nil
		}
		return check(cmd, args)
	}
	run := command.RunE
	command.RunE = func(cmd *cobra.Command, args []string) error {
		args = withFlag(args)
		if len(args) > 0 || !optional {
			return run(cmd, args)
		}
		only, err := onlyEnvironment(s, cmd)
		if err != nil {
			return err
		}
		return run(cmd, []string{only})
	}
	return command
}

// defaultEnvironment sets the -e of a reading command to the cluster's only environment, unless the command line names an
// environment or a deployment.
func defaultEnvironment(s *cli.Session) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 || cmd.Flags().Changed("id") {
			return nil
		}
		return ensureEnvironment(s, cmd)
	}
}

// ensureEnvironment sets a missing -e to the cluster's only environment.
func ensureEnvironment(s *cli.Session, cmd *cobra.Command) error {
	if cmd.Flags().Changed("environment") {
		return nil
	}
	only, err := onlyEnvironment(s, cmd)
	if err != nil {
		return err
	}
	return cmd.Flags().Set("environment", only)
}

// onlyEnvironment returns the one environment that the caller can see. If there are several, its error names them.
func onlyEnvironment(s *cli.Session, cmd *cobra.Command) (string, error) {
	stale, _ := cmd.Flags().GetBool("stale") // not every command has this flag
	list, err := cli.ListEnvironments(cmd.Context(), s, cli.ReadFlags{Stale: stale}.Consistency())
	if err != nil {
		return "", err
	}
	var names []string
	for _, e := range list.Environments {
		names = append(names, e.Name)
	}
	switch len(names) {
	case 0:
		return "", errors.New("the cluster has no environment that you can see")
	case 1:
		return names[0], nil
	}
	err = fmt.Errorf("choose an environment with -e: %s", cli.Clip(strings.Join(names, ", "), 200))
	return "", &cli.UsageError{Command: cmd, Err: err}
}
