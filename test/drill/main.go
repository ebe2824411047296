//go:build unix

// Drill breaks a cluster of three real nodes while it is in use, and checks that no approval or commit was lost or
// applied twice. It needs git and loopback ports, and no privileges. `make drill` builds and runs it.
//
// Usage:
//
//	drill HONUA_BINARY
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

var errInterrupted = errors.New("interrupted; all nodes are stopped")

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: drill HONUA_BINARY")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, os.Args[1], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "drill:", err)
		os.Exit(1)
	}
}

// run runs one drill in a temporary directory, which it keeps only if the drill fails.
func run(ctx context.Context, binary string, out io.Writer) error {
	if err := isolateEnvironment(); err != nil {
		return err
	}
	if err := harness.SetBinary(binary); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "honua-drill-")
	if err != nil {
		return err
	}
	err = harness.Outside(ctx, dir, func(t testing.TB) { newDrill(t, out).run(ctx) })
	switch {
	case ctx.Err() != nil:
		return errors.Join(errInterrupted, os.RemoveAll(dir))
	case err != nil:
		return fmt.Errorf("FAILED: %w\nThe nodes' logs and journals are in %s", err, dir)
	default:
		return os.RemoveAll(dir)
	}
}

// isolateEnvironment hides the user's own cluster, credentials and repository from the drill's child processes.
func isolateEnvironment() error {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		overridesSetting := strings.Contains(name, "__") // as in GitOps__RepositoryUrl
		if overridesSetting || strings.HasPrefix(name, "HONUA_") || strings.HasPrefix(name, "GIT_") {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	return os.Setenv(connection.EnvContextsFile, os.DevNull)
}
