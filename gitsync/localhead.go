package gitsync

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// localHead reads a branch of a local repository from its files: two or three system calls.
type localHead struct{ dir string }

// Close implements headReader.
func (l localHead) Close() {}

// Head implements headReader.
func (l localHead) Head(_ context.Context, branch string, _ protocol.Login) (string, error) {
	found, err := repository.Find(l.dir)
	if err != nil {
		return "", err
	}
	return found.Branch(branch)
}

// CheckedOutBranch returns the branch that is checked out in the working tree at root, which may be a linked one or a
// submodule. It returns false if there is no repository, or its HEAD is detached.
func CheckedOutBranch(root string) (string, bool) {
	layout, err := repository.Find(root)
	if err != nil {
		return "", false
	}
	head, err := repository.ReadSmall(filepath.Join(layout.Own, "HEAD"))
	if branch, found := strings.CutPrefix(strings.TrimSpace(head), "ref: refs/heads/"); found && err == nil {
		return branch, true
	}
	return "", false
}
