// Package newrepo commits the example files of package scaffold to a new Git repository.
package newrepo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

// Branch is the branch of a new configuration repository. It is the one that servers follow by default.
const Branch = "main"

// Author is the author of the first commit.
type Author struct{ Name, Email string }

// Create creates a configuration repository with a first commit. The folder must be empty or not exist.
func Create(dir string, by Author, content func() ([]scaffold.File, error)) (commit string, err error) {
	entries, err := os.ReadDir(dir)
	switch {
	case err == nil && len(entries) > 0:
		return "", fmt.Errorf("%s is not empty: name a new folder", dir)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("make a repository: %w", err)
	}
	files, err := content()
	if err != nil {
		return "", err
	}
	first := gitsync.FirstCommit{
		Branch: Branch, Files: map[string][]byte{}, Message: "Begin with an example layer",
		Author: by.Name, Email: by.Email, When: time.Now(),
	}
	for _, file := range files {
		first.Files[file.Path] = file.Content
	}
	return gitsync.InitRepository(dir, first)
}

// CommitDemoChange commits a broken export to a repository that was made from scaffold.DemoFiles, and returns the commit. It fails with
// gitsync.ErrConfig if the repository has changed since its first commit.
func CommitDemoChange(dir string, by Author, first string) (commit string, err error) {
	return gitsync.AddCommit(dir, first, gitsync.FirstCommit{
		Branch: Branch, Files: map[string][]byte{scaffold.CitiesPath: scaffold.BrokenExport()}, Message: "Update the cities from the nightly export",
		Author: by.Name, Email: by.Email, When: time.Now(),
	})
}
