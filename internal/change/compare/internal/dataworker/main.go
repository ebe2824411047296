// Command dataworker is the child process of package compare as a program of its own. Tests build it without the race
// detector, which would need more memory than the process may have.
package main

import (
	"context"
	"os"

	"github.com/honua-io/honua-gitops/internal/change/compare"
)

func main() { os.Exit(compare.WorkerMain(context.Background(), os.Stdin, os.Stdout)) } //nolint:forbidigo // this is a main function
