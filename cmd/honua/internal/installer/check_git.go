package installer

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

// checkFirstFetch insists on Git only for a new cluster that is not paused, which has nothing to serve without it.
func (in *installer) checkFirstFetch(ctx context.Context, staged view) error {
	messages, err := in.gitCheck(ctx, staged)
	if err != nil && in.createsServingCluster() {
		return fmt.Errorf("%s is not installed, because it cannot read the repository:\n%s\n%s", in.archive.Node.Name, messages, checkRemedy)
	}
	in.say("%s", messages)
	if err != nil {
		in.warn("%s cannot read the repository. It can serve and vote, but cannot fetch new commits.", in.archive.Node.Name)
	}
	return nil
}

// checkRepository tests the repository if an update can change whether the node reads it. An outage of the Git server blocks
// only a change of the repository or its branches, because nothing else shows that these exist.
func (in *installer) checkRepository(ctx context.Context, staged view, next *config.Config) error {
	moves := !nodearchive.SameRepository(in.installed, next)
	onlyReplacesKeys := in.installed.GitOps.Credentials == next.GitOps.Credentials && !slices.ContainsFunc(in.change, in.mayChangeAccess)
	if !moves && onlyReplacesKeys && !slices.ContainsFunc(in.change, in.replacesGitFile) {
		return nil
	}
	messages, err := in.readGit(ctx, staged)
	if err == nil {
		return nil
	}
	refusal := fmt.Errorf("no file of %s was replaced, because it could not read the repository afterwards:\n%s\n%s", next.Cluster.NodeID, messages, checkRemedy)
	if moves && next.Cluster.Voter && !in.Paused {
		return refusal
	}
	if _, err := in.readGit(ctx, view{settings: in.layout.Settings(), environ: in.installedEnviron}); moves || err != nil {
		in.warn("the repository cannot be read with the new settings and credentials. Check those in the cluster directory.")
		return nil //nolint:nilerr // the node loses nothing that it needs
	}
	if !onlyReplacesKeys {
		return refusal
	}
	in.keepGitFiles()
	return nil
}

// keepGitFiles takes the Git credentials out of the change, because only the machine's own work. That happens if somebody
// rotated a key on the nodes, and left the revoked one in the cluster directory.
func (in *installer) keepGitFiles() {
	in.warn("the repository cannot be read with the new credentials. Check those in the cluster directory.")
	for _, f := range in.change {
		if in.replacesGitFile(f) {
			in.warn("Kept %s, which works.", f.Path)
		}
	}
	in.change = slices.DeleteFunc(in.change, in.replacesGitFile)
}

func (in *installer) isGitFile(f file) bool {
	return slices.ContainsFunc(nodearchive.GitFiles(), func(name string) bool { return in.layout.File(name) == f.Path })
}

func (in *installer) replacesGitFile(f file) bool {
	return in.isGitFile(f) && !f.Absent && exists(f.Path)
}

// mayChangeAccess reports whether a file is a new or a deleted Git file, or an extra one, to which credentials may refer.
func (in *installer) mayChangeAccess(f file) bool {
	isExtra := nodearchive.IsExtra(strings.TrimPrefix(f.Path, in.layout.Etc("")+"/"))
	return isExtra || (in.isGitFile(f) && !in.replacesGitFile(f))
}

// readGit is gitCheck for an installed node.
func (in *installer) readGit(ctx context.Context, files view) (messages string, err error) {
	// For a node with state, the check succeeds even without Git, so it gets an empty data directory.
	empty := in.layout.Var(".git-check")
	defer os.RemoveAll(empty) //nolint:errcheck // it has no content
	files.environ = append(slices.Clone(files.environ), "Cluster__DataDirectory="+empty)
	return in.gitCheck(ctx, files)
}

// gitCheck runs `honua config check --git` without the bucket, whose failure would look like one of Git.
func (in *installer) gitCheck(ctx context.Context, files view) (messages string, err error) {
	if in.hasBucket { // else the binary may be of a release that refuses the variable
		files.environ = append(slices.Clone(files.environ), "Backup__S3__Bucket=")
	}
	_, messages, err = in.configCheck(ctx, files, "--git")
	return messages, err
}
