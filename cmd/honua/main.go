//go:build !manual

// Command honua is the Honua GitOps server and its command line, in one static binary.
//
// newRootCommand assembles the commands of the packages in internal/command. Package cli has the parts that they share.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/node"
)

func main() {
	os.Exit(mainWithSignals())
}

// mainWithSignals runs one command line. The first SIGINT or SIGTERM asks it to stop, and the second one kills the
// process.
func mainWithSignals() int {
	if worker := node.Worker(os.Args[1:]); worker != nil {
		return worker(context.Background(), os.Stdin, os.Stdout)
	}
	node.CatchSignals(os.Args[1:])
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	cobra.EnableCommandSorting = false // the help lists commands as they are declared, the most used first
	return run(ctx, cli.NewSession(os.Stdin, os.Stdout, os.Stderr, os.Getenv), os.Args[1:])
}

// run executes a command line and returns its exit code.
func run(ctx context.Context, s *cli.Session, args []string) int {
	defer s.Close()
	root := newRootCommand(s)
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	s.Report(err)
	return cli.ExitCode(err)
}
