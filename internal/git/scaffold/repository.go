package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
)

// Branch is the branch of a new configuration repository. It is the one that servers follow by default.
const Branch = "main"

// Author is the author of the first commit.
type Author struct{ Name, Email string }

// CreateRepository creates a configuration repository with a first commit. The folder must be empty or not exist.
func CreateRepository(dir string, by Author, content func() ([]File, error)) (commit string, err error) {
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
