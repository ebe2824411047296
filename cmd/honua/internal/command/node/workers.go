package node

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// WorkerMain is the main function of a child process. It returns the exit code.
type WorkerMain func(ctx context.Context, in io.Reader, out io.Writer) int

// Worker returns the worker that a command line names, or nil. A node starts workers to read untrusted input, with limits
// that would be too low for itself. They are not cobra commands, because building those takes longer than a small job.
func Worker(args []string) WorkerMain {
	if len(args) != 1 {
		return nil
	}
	return map[string]WorkerMain{
		gitsync.WorkerCommand: gitsync.WorkerMain,
		dataset.WorkerCommand: dataset.WorkerMain,
		compare.WorkerCommand: compare.WorkerMain,
	}[args[0]]
}
