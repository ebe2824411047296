package node

import (
	"context"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
)

// WorkerMain is the main function of a child process. It returns the exit code.
type WorkerMain func(ctx context.Context, in io.Reader, out io.Writer) int

// workers are started by a node to read untrusted input, with limits that would be too low for the node itself.
var workers = map[string]WorkerMain{
	gitsync.WorkerCommand: gitsync.WorkerMain,
	dataset.WorkerCommand: dataset.WorkerMain,
	compare.WorkerCommand: compare.WorkerMain,
}

// Worker returns the worker that a command line names, or nil. Building all commands takes longer than a small job.
func Worker(args []string) WorkerMain {
	if len(args) != 1 {
		return nil
	}
	return workers[args[0]]
}

// WorkerCommands returns the workers as hidden commands, for command lines with flags such as --help.
func WorkerCommands() (commands []*cobra.Command) {
	for name, worker := range workers {
		commands = append(commands, &cobra.Command{
			Use: name, Hidden: true, Args: cobra.NoArgs,
			Short: "Read untrusted input (started by a node)",
			Run:   func(cmd *cobra.Command, _ []string) { os.Exit(worker(cmd.Context(), os.Stdin, os.Stdout)) },
		})
	}
	return commands
}
