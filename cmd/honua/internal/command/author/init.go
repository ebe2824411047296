package author

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/internal/view"
)

// initView is the answer of `init`.
type initView struct {
	Directory    string   `json:"directory"`
	Branch       string   `json:"branch"`
	Commit       string   `json:"commit"`
	Environments []string `json:"environments"`
	// Files were added to a repository that existed. Commit is empty then.
	Files []string `json:"files,omitempty"`
}

// reviewNote says why the next steps name production.
const reviewNote = "In production, each commit waits for your approval. In development, even a broken export goes live at once.\n"

// NewInitCommand returns `honua init`.
func NewInitCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "init DIR",
		Short: "Add a configuration to a repository, or create an example repository",
		Long: `Create the environments development, staging and production, and a deployment policy.

In a Git working tree that already has files, nothing is overwritten or committed. An empty or missing folder becomes
a new repository with an example layer, a README and a first commit on main. GIT_AUTHOR_NAME and GIT_AUTHOR_EMAIL set
the author.`,
		Example: "  honua init .\n  honua init my-config\n  honua dev --repo my-config -e production",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			files, err := scaffold.Files()
			if err != nil {
				return err
			}
			if entries, _ := os.ReadDir(args[0]); len(entries) > 0 {
				return initExisting(cmd.Context(), s, args[0], files)
			}
			commit, err := newrepo.Create(args[0], newrepo.Author{
				Name:  cmp.Or(s.Env("GIT_AUTHOR_NAME"), "honua"),
				Email: cmp.Or(s.Env("GIT_AUTHOR_EMAIL"), "honua@localhost"),
			}, func() ([]scaffold.File, error) { return files, nil })
			if err != nil {
				return err
			}
			made := initView{Directory: args[0], Branch: newrepo.Branch, Commit: commit, Environments: scaffold.Environments()}
			return s.Print(made, func(w io.Writer) error { return initNext(w, made) })
		},
	}
}

// initExisting adds a configuration to a folder that has files.
func initExisting(ctx context.Context, s *cli.Session, dir string, files []scaffold.File) error {
	root, _, err := gitsync.Locate(dir)
	if err == nil {
		_, err = os.Stat(filepath.Join(root, ".git")) // a bare repository has no working tree
	}
	if err != nil {
		return fmt.Errorf("%s is not empty: name a new folder, or run `git init` there first", dir)
	}
	if _, err := gitsync.LocalEnvironments(ctx, dir, "HEAD"); errors.Is(err, gitsync.ErrUnsupported) {
		return fmt.Errorf("no node could deploy from %s: %w", dir, err)
	}
	made := initView{Directory: dir, Environments: scaffold.Environments()}
	made.Branch, _ = gitsync.CheckedOutBranch(root)
	made.Files, err = scaffold.Extend(dir, files)
	if err != nil && len(made.Files) > 0 {
		return fmt.Errorf("only %s could be added: %w\nDelete them, fix the cause, and run the same command again",
			strings.Join(made.Files, ", "), err)
	}
	if err != nil {
		return err
	}
	flag := ""
	if filepath.Clean(dir) != "." {
		flag = " --dir " + dir
	}
	return s.Print(made, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "Added, and not committed yet:\n  %s\n\nNext:\n  honua layer add FILE%s\n  git add -A && git commit -m Publish\n  honua dev --repo %s -e production\n\n%s",
			strings.Join(made.Files, "\n  "), flag, dir, reviewNote)
		return err
	})
}

func initNext(w io.Writer, made initView) error {
	_, err := fmt.Fprintf(w, `Made %[1]s with a first commit %[2]s on %[3]s.

Next:
  honua validate %[1]s
  honua dev --repo %[1]s -e production
  edit %[1]s/%[4]s, git commit -a, then: honua status

%[5]s`, made.Directory, view.Short(made.Commit), made.Branch, scaffold.CitiesPath, reviewNote)
	return err
}
