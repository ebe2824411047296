package gitsync

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path"
	"path/filepath"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// Local reads the configuration in a folder, which may be any folder of a repository. It serves one command: it resolves
// each revision once, and hashes each version of a data file once. It is not safe for concurrent use.
type Local struct {
	dir       string
	limits    Limits
	store     LocalStore
	known     knownBlobs
	revisions map[string]localCommit
}

// LocalStore is a DataStore that can refer to a file of the working tree instead of copying it.
type LocalStore interface {
	DataStore
	// Link records that the file at a path has the content with this hash.
	Link(sha256, path string)
}

// NewLocal prepares for reading the configuration in dir. If store is nil, data files are in the Results.
func NewLocal(dir string, limits Limits, store LocalStore) *Local {
	return &Local{dir: dir, limits: limits.withDefaults(), store: store, revisions: map[string]localCommit{}}
}

// Read reads an environment. The revision is empty for the files on disk, or as git rev-parse understands it: a branch, a
// tag, "HEAD~2", a commit or its beginning. The rules and limits are those of Mirror.Read, but the Result has nothing that
// needs the history, such as contributors. An unknown revision, or an environment without a folder on disk, is ErrConfig.
// The selector may be nil, as in a Request.
func (l *Local) Read(ctx context.Context, revision, environment string, selector Selector) (*Result, error) {
	if err := validateEnvironment(environment); err != nil {
		return nil, err
	}
	request := Request{Environment: environment, Selector: selector, Store: l.store}
	if revision == "" {
		return l.readDisk(ctx, request)
	}
	return l.readRevision(ctx, revision, request)
}

// ErrNoEnvironment means that an environment has no folder on disk. It wraps ErrConfig.
var ErrNoEnvironment = fmt.Errorf("%w: there is no folder", ErrConfig)

func (l *Local) readDisk(ctx context.Context, request Request) (*Result, error) {
	tree, err := openWorkTree(ctx, l.dir, l.limits)
	if err != nil {
		return nil, err
	}
	defer tree.close()
	folder := environmentsFolder + "/" + request.Environment
	if !tree.hasFolder(folder) {
		return nil, fmt.Errorf("%w %s in %s", ErrNoEnvironment, folder, l.dir)
	}
	result := &Result{}
	host := linkingHost{caller: &caller{requests: []Request{request}, known: &l.known}, tree: tree, store: l.store}
	files := newCollector(tree, tasks(request)[0], host, l.limits)
	if err := files.collect(ctx, roots{}, result); err != nil {
		return nil, err
	}
	policy, found, err := tree.policy()
	if found {
		result.Policy, err = files.readPolicy(ctx, roots{policy: policy})
	}
	if err != nil {
		return nil, err
	}
	result.Environments, err = tree.environments()
	return result, err
}

// linkingHost hashes the data files of a working tree without copying them. Only those that Git would commit with other
// bytes, and those outside a sparse checkout, are put into the store.
type linkingHost struct {
	*caller
	tree  *workTree
	store LocalStore
}

func (h linkingHost) putBlob(id string, size int64, content io.Reader) (string, error) {
	path, verbatim := h.tree.verbatimPath(id)
	if !verbatim {
		return h.caller.putBlob(id, size, content)
	}
	digest := sha256.New()
	if _, err := io.Copy(digest, content); err != nil {
		return "", fmt.Errorf("%w: a data file: %w", ErrStorage, err)
	}
	hash := hex.EncodeToString(digest.Sum(nil))
	h.store.Link(hash, path)
	h.known.add(id, storedBlob{SHA256: hash, Size: size})
	return hash, nil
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
	at, err := findRevision(ctx, dir, revision)
	if err != nil {
		return nil, err
	}
	store, err := at.clone.objects(at.commit)(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	store.directory = at.directory
	head, err := store.commit(plumbing.NewHash(at.commit))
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
		directory = path.Join(filepath.Base(root), directory)
		root = filepath.Dir(root)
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
	at, err := findRevision(ctx, dir, revision)
	return at.commit, err
}

// localCommit is a commit of a clone. directory is the path of the configuration in it.
type localCommit struct {
	clone             localGit
	directory, commit string
}

// findRevision returns the commit that a revision names in the clone that dir is in.
func findRevision(ctx context.Context, dir, revision string) (localCommit, error) {
	root, directory, err := Locate(dir)
	if err != nil {
		return localCommit{}, err
	}
	at := localCommit{clone: localGit(root), directory: directory}
	if directory == "" { // messages name the folder as it was given
		at.clone = localGit(dir)
	}
	at.commit, err = at.clone.resolve(ctx, revision)
	return at, err
}

func (l *Local) readRevision(ctx context.Context, revision string, request Request) (result *Result, err error) {
	at, resolved := l.revisions[revision]
	if !resolved {
		at, err = findRevision(ctx, l.dir, revision)
		if err != nil {
			return nil, err
		}
		l.revisions[revision] = at
	}
	request.Commit = at.commit
	if err := request.validate(); err != nil {
		return nil, err
	}
	j := job{Directory: at.directory, Limits: l.limits, Requests: tasks(request), filesOnly: true}
	to := &caller{requests: []Request{request}, known: &l.known, results: func(_ int, r *Result, e error) {
		result = r
		err = e
	}}
	to.failRest(j.each(ctx, at.clone.objects(at.commit), isStale, to))
	if errors.Is(err, errNoDirectory) && repository.IsDir(filepath.Join(l.dir, environmentsFolder)) { // the configuration is newer
		return &Result{Commit: CommitInfo{SHA: at.commit}, NoEnvironment: true}, nil
	}
	if isStale(err) {
		err = fmt.Errorf("%w%s", err, fetchHint(string(at.clone), revision))
	}
	return result, err
}
