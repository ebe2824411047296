//go:build !windows

package cli

import (
	"context"
	"os"
	"os/exec"
)

// CheckRunsNodes fails on an operating system on which nodes do not run.
func CheckRunsNodes(string) error { return nil }

// enableANSI reports whether a terminal interprets escape sequences, and turns that on if it has to.
func enableANSI(*os.File) bool { return true }

// ShellCommand returns a command that the system's shell runs.
func ShellCommand(ctx context.Context, line string) *exec.Cmd {
	return exec.CommandContext(ctx, "sh", "-c", line)
}
