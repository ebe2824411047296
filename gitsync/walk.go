package gitsync

import (
	"bytes"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
)

const (
	environmentsFolder = "environments"
	commonFolder       = "common"
	policyFolder       = ".gitops"
	policyFile         = "deployment-policy.yaml"
	maxPolicyBytes     = 1 * mib
)

// roots are the parts of a commit that an environment is made of; zero hashes do not exist.
type roots struct {
	root, environment, common, policy plumbing.Hash
	environments                      []string
}

// maxEnvironments limits the environments that one Result lists.
const maxEnvironments = 10_000

// environmentNames returns the folders of environments/ that are environments.
func (o *objects) environmentNames(environments plumbing.Hash) ([]string, error) {
	if environments.IsZero() {
		return nil, nil
	}
	if names, ok := o.listed[environments]; ok { // it is the same for every environment of a commit
		return names, nil
	}
	entries, err := o.tree(environments, environmentsFolder)
	if err != nil || len(entries) > maxEnvironments {
		return nil, err
	}
	names := []string{}
	for _, entry := range entries {
		if entry.Mode == filemode.Dir && entry.Name != commonFolder {
			names = append(names, entry.Name)
		}
	}
	sort.Strings(names)
	if len(o.listed) >= maxNamed {
		clear(o.listed)
	}
	o.listed[environments] = names
	return names, nil
}

// roots finds the parts for an environment in a commit's tree.
func (o *objects) roots(tree plumbing.Hash, environment string) (roots, error) {
	tree, err := o.root(tree)
	r := roots{root: tree}
	if err != nil {
		return r, err
	}
	environments, err := o.folder(tree, "", environmentsFolder)
	if err != nil {
		return r, err
	}
	r.environment, err = o.folder(environments, environmentsFolder, environment)
	if err != nil {
		return r, err
	}
	r.common, err = o.folder(environments, environmentsFolder, commonFolder)
	if err != nil {
		return r, err
	}
	r.environments, err = o.environmentNames(environments)
	if err != nil {
		return r, err
	}
	gitops, err := o.folder(tree, "", policyFolder)
	if err != nil || gitops.IsZero() {
		return r, err
	}
	entries, err := o.names(gitops, policyFolder)
	if err != nil {
		return r, err
	}
	entry, ok, err := entries.lookup(policyFolder, policyFile)
	if err != nil {
		return r, err
	}
	if !ok {
		return r, misnamedPolicy(maps.Keys(entries))
	}
	if !isFile(entry.Mode) {
		return r, reject(policyFolder+"/"+policyFile, kindProblem(entry.Mode))
	}
	r.policy = entry.Hash
	return r, nil
}

// misnamedPolicy refuses a file that is meant to be the policy but has another name. If it were ignored, changes would
// be deployed without the approvals that it requires.
func misnamedPolicy(names iter.Seq[string]) error {
	for _, name := range slices.Sorted(names) {
		extension := strings.ToLower(path.Ext(name))
		if strings.EqualFold(strings.TrimSuffix(name, path.Ext(name)), strings.TrimSuffix(policyFile, path.Ext(policyFile))) &&
			(extension == ".yaml" || extension == ".yml" || extension == ".json") {
			return reject(policyFolder+"/"+name, "is not read: name it "+policyFile)
		}
	}
	return nil
}

func isFile(mode filemode.FileMode) bool {
	return mode == filemode.Regular || mode == filemode.Executable || mode == filemode.Deprecated
}

const lfsPointer = "version https://git-lfs.github.com/spec/"

// checkContent refuses a pointer of Git LFS, because the file itself is not in the repository.
func checkContent(path string, content []byte) error {
	if bytes.HasPrefix(content, []byte(lfsPointer)) {
		return reject(path, "is a Git LFS pointer; store the file itself: run `git lfs pull`, `git lfs untrack` with its pattern, then `git add --renormalize .`; "+
			"GitHub refuses files above 100 MiB, so split a larger one")
	}
	return nil
}

// checkName refuses names that cannot be trusted, and names that are the same as another one
// in their folder on some file system.
func checkName(names map[string]string, path, name string) error {
	if problem := nameProblem(name); problem != "" {
		return reject(path, problem)
	}
	if len(path) > maxPathBytes {
		return reject(path, fmt.Sprintf("has a path longer than %d bytes", maxPathBytes))
	}
	folded := foldName(name)
	if other, ok := names[folded]; ok {
		return reject(path, fmt.Sprintf("differs from %q in case or composition only", other))
	}
	names[folded] = name
	return nil
}

// dataFolder is the name of the folders for data: one in the folder of each environment, and one in common.
const dataFolder = "data"

// inDataFolder reports whether a file of an environment is in a folder for data.
func inDataFolder(path string) bool {
	rest, inside := strings.CutPrefix(path, environmentsFolder+"/")
	_, rest, _ = strings.Cut(rest, "/")
	return inside && strings.HasPrefix(rest, dataFolder+"/")
}

// leaveOut drops the contents of the files that the caller has.
func (r *Result) leaveOut(stored []string) {
	if len(stored) == 0 {
		return
	}
	has := make(map[string]bool, len(stored))
	for _, hash := range stored {
		has[hash] = true
	}
	for i := range r.Files {
		if has[r.Files[i].SHA256] {
			r.Files[i].Content = nil
		}
	}
}

// inEnvironments reports whether a file is in the folder of an environment, or in the common one.
func inEnvironments(path string) bool {
	return strings.HasPrefix(path, environmentsFolder+"/") && strings.Count(path, "/") > 1
}

// root returns the folder of the configuration in a commit's tree, or the zero hash if there is none.
func (o *objects) root(tree plumbing.Hash) (root plumbing.Hash, err error) {
	root = tree
	above := ""
	for name := range strings.FieldsFuncSeq(o.directory, func(r rune) bool { return r == '/' }) {
		root, err = o.folder(root, above, name)
		if err != nil {
			break
		}
		above = joinPath(above, name)
	}
	return root, err
}
