package gitsync

import (
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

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
