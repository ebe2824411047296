package node

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// WorkerCommands returns the hidden commands that a node starts as child processes to read untrusted input.
func WorkerCommands() []*cobra.Command {
	return []*cobra.Command{newGitWorkerCommand(), newDataWorkerCommand(), newImportWorkerCommand()}
}

// newImportWorkerCommand returns the command that builds the index of data files.
func newImportWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use: dataset.WorkerCommand, Hidden: true, Args: cobra.NoArgs,
		Short: "Import data files (started by a node)",
		Run: func(cmd *cobra.Command, _ []string) {
			os.Exit(dataset.WorkerMain(cmd.Context(), os.Stdin, os.Stdout))
		},
	}
}

// newDataWorkerCommand returns the command that compares the data files of a commit with those that are deployed.
func newDataWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use: compare.WorkerCommand, Hidden: true, Args: cobra.NoArgs,
		Short: "Compare data files (started by a node)",
		Run: func(cmd *cobra.Command, _ []string) {
			os.Exit(compare.WorkerMain(cmd.Context(), os.Stdin, os.Stdout))
		},
	}
}

// newGitWorkerCommand returns the command that gitsync starts as a child
// process. The data from a repository are not trusted, so this process runs
// with limits that would be too low for a node.
func newGitWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use: "git-worker", Hidden: true, Args: cobra.NoArgs,
		Short: "Fetch and read a repository (started by a node)",
		Run: func(cmd *cobra.Command, _ []string) {
			os.Exit(gitsync.WorkerMain(cmd.Context(), os.Stdin, os.Stdout))
		},
	}
}
