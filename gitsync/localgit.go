package gitsync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// localGit runs the user's git in a folder of their clone. Only git knows every way in which a clone can be configured.
// Nodes run it only to read the reftable of a file:// repository.
type localGit string

// gitError is a git command that failed.
type gitError struct {
	command, stderr string
	err             error
}

func (e *gitError) Unwrap() error { return e.err }

func (e *gitError) Error() string {
	reason, _, _ := strings.Cut(strings.TrimSpace(e.stderr), "\n")
	if reason == "" {
		reason = e.err.Error()
	}
	return "git " + e.command + ": " + untrusted.Printable(reason)
}

// run returns the standard output of a git command.
func (g localGit) run(ctx context.Context, stdin string, args ...string) (string, error) {
	options := []string{"-C", string(g), "--literal-pathspecs", "--no-replace-objects", "-c", "core.fsmonitor=", "-c", "fetch.negotiationAlgorithm=noop"}
	command := exec.CommandContext(ctx, "git", append(options, args...)...)
	command.Env = slices.DeleteFunc(os.Environ(), selectsRepository)
	command.Stdin = strings.NewReader(stdin)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return "", &gitError{command: args[0], stderr: stderr.String(), err: err}
	}
	return string(out), nil
}

// selectsRepository reports whether an environment variable would point git at another repository, as in a hook.
func selectsRepository(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return slices.Contains([]string{"GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY"}, name)
}

// resolve returns the commit that a revision names.
func (g localGit) resolve(ctx context.Context, revision string) (string, error) {
	if _, err := repository.Find(string(g)); errors.Is(err, ErrUnsupported) {
		return "", err
	}
	out, err := g.run(ctx, "", "rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
	commit := strings.TrimSpace(out)
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case exited && exit.ExitCode() == 1:
		return "", g.unknownRevision(revision, plumbing.ErrReferenceNotFound)
	case err != nil:
		return g.resolveWithoutGit(revision, err)
	case !untrusted.IsObjectName(commit): // a negation, such as ^main
		return "", g.unknownRevision(revision, plumbing.ErrReferenceNotFound)
	}
	return commit, nil
}

// refs returns the targets of the refs below a prefix, by their names without it.
func (g localGit) refs(ctx context.Context, prefix string) (map[string]string, error) {
	out, err := g.run(ctx, "", "for-each-ref", "--format=%(objectname) %(refname)", prefix)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: reading its reftable needs git 2.45 or later (%w); "+
			"or run `git refs migrate --ref-format=files` in it", ErrUnsupported, err)
	}
	refs := map[string]string{}
	for line := range strings.Lines(out) {
		target, name, _ := strings.Cut(strings.TrimSpace(line), " "+prefix)
		refs[name] = target
	}
	return refs, nil
}

// resolveWithoutGit handles ordinary clones if git is not installed, or refuses a clone that another user owns.
func (g localGit) resolveWithoutGit(revision string, gitErr error) (string, error) {
	opened, err := git.PlainOpenWithOptions(string(g), &git.PlainOpenOptions{EnableDotGitCommonDir: true})
	if errors.Is(err, git.ErrRepositoryNotExists) {
		return "", fmt.Errorf("%w: %s is not a Git repository", ErrConfig, g)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w; reading this clone needs git (%w)", ErrUnavailable, err, gitErr)
	}
	hash, err := opened.ResolveRevision(plumbing.Revision(revision))
	if err != nil {
		return "", g.unknownRevision(revision, fmt.Errorf("%w (%w)", err, gitErr))
	}
	return hash.String(), nil
}

func (g localGit) unknownRevision(revision string, cause error) error {
	return fmt.Errorf("%w: revision %q: %w%s", ErrConfig, revision, cause, fetchHint(string(g), revision))
}

// objects opens the clone's object store. A partial clone downloads what it lacks, as git itself would: the trees of
// commit at once, and blobs when they are read. commit may be empty.
func (g localGit) objects(commit string) objectStore {
	return func(ctx context.Context, _ error) (*objects, error) {
		layout, err := repository.FindObjects(string(g))
		if err != nil {
			return nil, err
		}
		partial := isPartialClone(layout)
		if partial && commit != "" {
			_, _ = g.run(ctx, "", "ls-tree", "-r", "-d", commit) // a tree that is still missing is reported when it is read
		}
		store, err := openObjects(layout, "", nil)
		if err == nil && partial {
			store.fetchBlobs = func(ctx context.Context, names []string) error {
				defer store.Pin()
				return g.fetchBlobs(ctx, names)
			}
		}
		return store, err
	}
}

func isPartialClone(layout repository.Layout) bool {
	for name := range filesIn(filepath.Join(layout.Common, "objects", "pack")) {
		if strings.HasSuffix(name, ".promisor") {
			return true
		}
	}
	return false
}

// fetchBlobs downloads blobs into a partial clone, in one request.
func (g localGit) fetchBlobs(ctx context.Context, names []string) error {
	_, err := g.run(ctx, strings.Join(names, "\n")+"\n",
		"fetch", g.promisorRemote(ctx), "--quiet", "--no-tags", "--no-write-fetch-head", "--recurse-submodules=no", "--filter=blob:none", "--stdin")
	if err != nil {
		return fmt.Errorf("%w: this partial clone lacks files of that revision, and they cannot be downloaded (%w); "+
			"check that `git fetch` works, or clone without --filter", ErrUnavailable, err)
	}
	return nil
}

// promisorRemote returns the remote from which a partial clone was made.
func (g localGit) promisorRemote(ctx context.Context) string {
	out, _ := g.run(ctx, "", "config", "--type=bool", "--get-regexp", `^remote\..*\.promisor$`) // it fails if there is none
	for line := range strings.Lines(out) {
		key, promisor := strings.CutSuffix(strings.TrimSpace(line), ".promisor true")
		remote := strings.TrimPrefix(key, "remote.")
		if promisor && !strings.HasPrefix(remote, "-") {
			return remote
		}
	}
	return "origin"
}

// fetchHint names the command that fetches a missing revision. CI systems often clone only the newest commit of one branch.
func fetchHint(dir, revision string) string {
	shallow := false
	if found, err := repository.Find(dir); err == nil {
		shallow = exists(filepath.Join(found.Common, "shallow"))
	}
	branch, remote := strings.CutPrefix(revision, "origin/")
	if suffix := strings.IndexAny(branch, "~^"); suffix >= 0 {
		branch = branch[:suffix]
	}
	command := "git -C " + shell.QuoteIfNeeded(dir) + " fetch"
	if shallow {
		command += " --unshallow"
	}
	if remote && validateBranch(branch) == nil {
		command += " origin " + shell.QuoteIfNeeded(branch+":refs/remotes/origin/"+branch)
	}
	switch {
	case shallow:
		return "; this clone is shallow, it has the newest commits only: run " + command
	case remote:
		return "; if the branch exists, run " + command
	}
	return ""
}
