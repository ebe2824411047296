package gitsync

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// ReadWorkingTree reads an environment from plain files, as they are on disk: a Git working
// tree with changes not committed yet, or no repository at all. The rules and limits are those
// of Mirror.Read. A folder that does not exist is ErrConfig.
func ReadWorkingTree(dir, environment string, limits Limits) (files []File, policy []byte, err error) {
	reading, err := ReadLocal(context.Background(), dir, Request{Environment: environment}, limits) //nolint:forbidigo // the released signature has no context
	if err != nil {
		return nil, nil, err
	}
	return reading.Files, reading.Policy, nil
}

// ReadLocal reads the configuration in dir, which may be any folder of a repository. The request's Commit is a revision
// as for ReadRevision, or empty for the files on disk. An environment without a folder on disk is ErrConfig.
func ReadLocal(ctx context.Context, dir string, request Request, limits Limits) (*Reading, error) {
	if err := validateEnvironment(request.Environment); err != nil {
		return nil, err
	}
	if request.Commit == "" {
		return readDisk(ctx, dir, request, limits.withDefaults())
	}
	return readRevision(ctx, dir, request, limits.withDefaults())
}

func readDisk(ctx context.Context, dir string, request Request, limits Limits) (reading *Reading, err error) {
	if !repository.IsDir(filepath.Join(dir, environmentsFolder, request.Environment)) {
		return nil, fmt.Errorf("%w: there is no folder %s/%s in %s", ErrConfig, environmentsFolder, request.Environment, dir)
	}
	reading = &Reading{}
	files := newCollector(diskTree(dir), tasks(request)[0], &caller{requests: []Request{request}}, limits)
	if err := files.collect(ctx, roots{}, reading); err != nil {
		return nil, err
	}
	if exists(filepath.Join(dir, policyFolder, policyFile)) {
		reading.Policy, err = files.readPolicy(ctx, roots{})
	} else {
		err = misnamedPolicy(filesIn(filepath.Join(dir, policyFolder)))
	}
	if err != nil {
		return nil, err
	}
	reading.Environments, err = ListEnvironments(dir)
	return reading, err
}

// Locate returns the repository that a folder is in, and the folder's path there, which is "" for its root. It fails
// with ErrConfig if there is none.
func Locate(dir string) (root, directory string, err error) {
	root, err = filepath.Abs(dir)
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	for err == nil {
		bare := exists(filepath.Join(root, "HEAD")) && repository.IsDir(filepath.Join(root, "objects"))
		if bare || exists(filepath.Join(root, ".git")) {
			return root, directory, nil
		}
		if filepath.Dir(root) == root {
			break
		}
		root, directory = filepath.Dir(root), path.Join(filepath.Base(root), directory)
	}
	return "", "", fmt.Errorf("%w: %s is not a Git repository", ErrConfig, dir)
}

// filesIn returns the names in a folder, none if it cannot be read.
func filesIn(dir string) iter.Seq[string] {
	return func(yield func(string) bool) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return
		}
		for _, entry := range entries {
			if !yield(entry.Name()) {
				return
			}
		}
	}
}

// ListEnvironments returns the names of the folders below environments/, without common.
func ListEnvironments(dir string) ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(dir, environmentsFolder))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	names := []string{}
	for _, entry := range entries {
		if entry.IsDir() && entry.Name() != commonFolder {
			names = append(names, entry.Name())
		}
	}
	return names, nil
}

// ReadRevision reads an environment of the local repository that dir is in, at a revision as git
// rev-parse understands it: a branch, a tag, "HEAD~2", a commit or its beginning. It fails with
// ErrConfig if there is no such revision, otherwise as Mirror.Read does. There is no deployed
// commit to compare with.
func ReadRevision(ctx context.Context, dir, revision, environment string, limits Limits) (*Reading, error) {
	return readRevision(ctx, dir, Request{Commit: revision, Environment: environment}, limits.withDefaults())
}

func readRevision(ctx context.Context, dir string, request Request, limits Limits) (reading *Reading, err error) {
	root, directory, err := Locate(dir)
	if err != nil {
		return nil, err
	}
	if directory != "" { // else messages name the folder as it was given
		dir = root
	}
	revision := request.Commit
	request.Commit, err = resolveRevision(dir, revision)
	if err != nil {
		return nil, err
	}
	if err := request.validate(); err != nil {
		return nil, err
	}
	j := job{Directory: directory, Limits: limits, Requests: tasks(request)}
	to := &caller{requests: []Request{request}, answers: func(_ int, r *Reading, e error) { reading, err = r, e }}
	to.failRest(j.each(ctx, localObjects(dir, nil), isStale, to))
	if errors.Is(err, errNoDirectory) && repository.IsDir(filepath.Join(root, directory, environmentsFolder)) { // the configuration is newer
		return &Reading{Commit: CommitInfo{SHA: request.Commit}, NoEnvironment: true, Relation: New}, nil
	}
	if isStale(err) {
		err = fmt.Errorf("%w%s", err, fetchHint(dir, revision))
	}
	return reading, err
}

func resolveRevision(dir, revision string) (string, error) {
	opened, err := git.PlainOpenWithOptions(dir, &git.PlainOpenOptions{EnableDotGitCommonDir: true})
	if errors.Is(err, git.ErrRepositoryNotExists) {
		return "", fmt.Errorf("%w: %s is not a Git repository", ErrConfig, dir)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	hash, err := opened.ResolveRevision(plumbing.Revision(revision))
	if err != nil {
		return "", fmt.Errorf("%w: revision %q: %w%s", ErrConfig, revision, err, fetchHint(dir, revision))
	}
	return hash.String(), nil
}

// fetchHint names the command that fetches a missing revision. Continuous integration often clones only one branch, and
// its newest commit.
func fetchHint(dir, revision string) string {
	shallow := false
	if found, err := repository.Find(dir); err == nil {
		shallow = exists(filepath.Join(found.Common, "shallow"))
	}
	branch, remote := strings.CutPrefix(revision, "origin/")
	branch = strings.TrimRight(branch, "~^0123456789")
	command := "git -C " + shellQuote(dir) + " fetch"
	if shallow {
		command += " --unshallow"
	}
	if remote && validateBranch(branch) == nil {
		command += " origin " + shellQuote(branch+":refs/remotes/origin/"+branch)
	}
	switch {
	case shallow:
		return "; this clone is shallow, it has the newest commits only: run " + command
	case remote:
		return "; if the branch exists, run " + command
	}
	return ""
}

// shellQuote returns a word for people to paste into a shell.
func shellQuote(word string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@%+=-"
	if word != "" && strings.Trim(word, plain) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
