package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// completionTimeout is how long the Tab key waits for a cluster. After an error, nothing is offered.
	completionTimeout = 2 * time.Second
	// completedDeployments is how many of the newest deployments are offered.
	completedDeployments = 200
)

// CompleteEnvironments offers the environments of the cluster.
func (s *Session) CompleteEnvironments(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	list, _ := ListEnvironments(ctx, s, pb.Consistency_CONSISTENCY_STALE)
	var names []string
	for _, e := range list.Environments {
		names = append(names, e.Name)
	}
	return Offer(names, prefix)
}

// CompleteDeployments offers the newest deployments with their states and messages. It obeys the command's -e.
func (s *Session) CompleteDeployments(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	environment, _ := cmd.Flags().GetString("environment")
	list, _ := ListDeployments(ctx, s, environment, completedDeployments, pb.Consistency_CONSISTENCY_STALE)
	var ids []string
	for _, d := range list.Deployments {
		ids = append(ids, cobra.CompletionWithDesc(d.ID, d.StateLabel()+": "+Clip(view.FirstLine(d.Message), 50)))
	}
	return Offer(ids, prefix)
}

// Offer returns the completions that begin with a prefix, in their order.
func Offer(choices []string, prefix string) ([]string, cobra.ShellCompDirective) {
	choices = slices.DeleteFunc(choices, func(choice string) bool { return !strings.HasPrefix(choice, prefix) })
	return choices, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
}

// CompleteArgument sets the completion of a command's only argument.
func CompleteArgument(command *cobra.Command, complete cobra.CompletionFunc) {
	command.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(cmd, args, prefix)
	}
}

// CompleteFlag sets the completion of a flag, wherever a command or one below it has that flag.
func CompleteFlag(command *cobra.Command, flag string, complete cobra.CompletionFunc) {
	if command.Flags().Lookup(flag) != nil {
		_ = command.RegisterFlagCompletionFunc(flag, complete) // fails if the command has its own, which then stays
	}
	for _, child := range command.Commands() {
		CompleteFlag(child, flag, complete)
	}
}
