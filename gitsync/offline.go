package gitsync

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// ReadLocal reads the configuration in dir, which may be any folder of a repository. The request's Commit is empty for
// the files on disk, or a revision as git rev-parse understands it: a branch, a tag, "HEAD~2", a commit or its beginning.
// The rules and limits are those of Mirror.Read. An unknown revision, or an environment without a folder on disk, is
// ErrConfig.
func ReadLocal(ctx context.Context, dir string, request Request, limits Limits) (*Reading, error) {
	if err := validateEnvironment(request.Environment); err != nil {
		return nil, err
	}
	if request.Commit == "" {
		return readDisk(ctx, dir, request, limits.withDefaults())
	}
	return readRevision(ctx, dir, request, limits.withDefaults())
}

// ErrNoEnvironment means that an environment has no folder on disk. It wraps ErrConfig.
var ErrNoEnvironment = fmt.Errorf("%w: there is no folder", ErrConfig)

func readDisk(ctx context.Context, dir string, request Request, limits Limits) (*Reading, error) {
	tree, err := openWorkTree(ctx, dir, limits)
	if err != nil {
		return nil, err
	}
	defer tree.close()
	folder := environmentsFolder + "/" + request.Environment
	if !tree.hasFolder(folder) {
		return nil, fmt.Errorf("%w %s in %s", ErrNoEnvironment, folder, dir)
	}
	reading := &Reading{}
	files := newCollector(tree, tasks(request)[0], &caller{requests: []Request{request}}, limits)
	if err := files.collect(ctx, roots{}, reading); err != nil {
		return nil, err
	}
	policy, found, err := tree.policy()
	if found {
		reading.Policy, err = files.readPolicy(ctx, roots{policy: policy})
	}
	if err != nil {
		return nil, err
	}
	reading.Environments, err = tree.environments()
	return reading, err
}

// LocalEnvironments returns the sorted names of the environments in dir at a revision, which is empty for the files on
// disk. It returns none if there is no folder environments.
func LocalEnvironments(ctx context.Context, dir, revision string) ([]string, error) {
	if revision == "" {
		tree, err := openWorkTree(ctx, dir, Limits{})
		if err != nil {
			return nil, err
		}
		defer tree.close()
		return tree.environments()
	}
	clone, directory, commit, err := findRevision(ctx, dir, revision)
	if err != nil {
		return nil, err
	}
	store, err := clone.objects(commit)(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	store.directory = directory
	head, err := store.commit(plumbing.NewHash(commit))
	if err != nil {
		return nil, err
	}
	parts, err := store.roots(head.tree, commonFolder)
	return parts.environments, err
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

// ResolveRevision returns the commit that a revision names in the local repository that dir is in. It fails with ErrConfig
// if there is none.
func ResolveRevision(ctx context.Context, dir, revision string) (string, error) {
	_, _, commit, err := findRevision(ctx, dir, revision)
	return commit, err
}

// findRevision returns the clone that dir is in, the path of dir in it, and the commit that a revision names.
func findRevision(ctx context.Context, dir, revision string) (clone localGit, directory, commit string, err error) {
	root, directory, err := Locate(dir)
	if err != nil {
		return "", "", "", err
	}
	clone = localGit(root)
	if directory == "" { // messages name the folder as it was given
		clone = localGit(dir)
	}
	commit, err = clone.resolve(ctx, revision)
	return clone, directory, commit, err
}

func readRevision(ctx context.Context, dir string, request Request, limits Limits) (reading *Reading, err error) {
	revision := request.Commit
	clone, directory, commit, err := findRevision(ctx, dir, revision)
	if err != nil {
		return nil, err
	}
	request.Commit = commit
	if err := request.validate(); err != nil {
		return nil, err
	}
	j := job{Directory: directory, Limits: limits, Requests: tasks(request), Now: time.Now()}
	to := &caller{requests: []Request{request}, results: func(_ int, r *Reading, e error) { reading, err = r, e }}
	to.failRest(j.each(ctx, clone.objects(commit), isStale, to))
	if errors.Is(err, errNoDirectory) && repository.IsDir(filepath.Join(dir, environmentsFolder)) { // the configuration is newer
		return &Reading{Commit: CommitInfo{SHA: commit}, NoEnvironment: true, Relation: New}, nil
	}
	if isStale(err) {
		err = fmt.Errorf("%w%s", err, fetchHint(string(clone), revision))
	}
	return reading, err
}
