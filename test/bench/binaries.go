package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// Every binary is dropped from the page cache before it is measured, so that all are loaded from disk in the same way.
// On a virtual machine, a binary that runs from the pages that the linker wrote has been seen to take a quarter more
// idle CPU time than a copy that was read from disk. That would favour whichever build was linked longer ago.

// build builds the binary that is measured, with the same flags as a release.
func build(ctx context.Context, program string) error {
	command := exec.CommandContext(ctx, "go", "build", "-trimpath", "-o", program, "github.com/honua-io/honua-gitops/cmd/honua")
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("build honua: %w\n%s", err, output)
	}
	return nil
}

// prepareRelease builds the release at commit if necessary, and returns the folder that has its binary.
func prepareRelease(commit string) (string, error) {
	folder, err := released.Prepare(commit)
	if err != nil {
		return "", err
	}
	return folder, dropFromPageCache(filepath.Join(folder, "honua"))
}

// withProgram returns a copy of b that runs another honua binary.
func (b *bench) withProgram(program string) *bench {
	other := *b
	other.program = program
	return &other
}

// withRelease returns a copy of b that runs the honua binary of the release at commit.
func (b *bench) withRelease(commit string) (*bench, error) {
	folder, err := prepareRelease(commit)
	if err != nil {
		return nil, err
	}
	return b.withProgram(filepath.Join(folder, "honua")), nil
}
