//go:build !windows

package main

import (
	"context"
	"os"
	"os/exec"
)

// checkRunsNodes fails on an operating system on which nodes do not run.
func checkRunsNodes(string) error { return nil }

// enableANSI reports whether a terminal interprets escape sequences, and turns that on if it has to.
func enableANSI(*os.File) bool { return true }

// shellCommand returns a command that the system's shell runs.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	return exec.CommandContext(ctx, "sh", "-c", line)
}
