package gitsync

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// localHead reads a branch of a local repository from its files, or through git if it has a reftable.
type localHead struct{ dir string }

// Close implements headReader.
func (l localHead) Close() {}

// Head implements headReader.
func (l localHead) Head(ctx context.Context, branch string, _ protocol.Login) (string, error) {
	found, err := repository.Find(l.dir)
	if err != nil {
		return "", err
	}
	if !found.HasReftable() {
		return found.Branch(branch)
	}
	branches, err := localGit(l.dir).refs(ctx, "refs/heads/")
	if err == nil && branches[branch] == "" {
		err = repository.MissingBranch(branches)
	}
	return branches[branch], err
}

// CheckedOutBranch returns the branch that is checked out in the working tree at root, which may be a linked one or a
// submodule. It returns false if there is no repository, or its HEAD is detached.
func CheckedOutBranch(root string) (string, bool) {
	layout, err := repository.Find(root)
	if err != nil {
		return "", false
	}
	head, err := repository.ReadSmall(filepath.Join(layout.Own, "HEAD"))
	if layout.HasReftable() { // the file is only a placeholder
		head, err = localGit(root).run(context.Background(), "", "symbolic-ref", "--quiet", "HEAD") //nolint:forbidigo // it only reads a file
	}
	ref := strings.TrimPrefix(strings.TrimSpace(head), "ref: ")
	if branch, found := strings.CutPrefix(ref, "refs/heads/"); found && err == nil {
		return branch, true
	}
	return "", false
}
