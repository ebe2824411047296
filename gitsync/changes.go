package gitsync

import (
	"context"

	"github.com/go-git/go-git/v5/plumbing"
)

const (
	// maxCommits limits Result.Commits, and maxCompared the number of commits that are looked at for it.
	maxCommits  = 50
	maxCompared = 500
)

// trees are the folders that decide about an environment; zero hashes do not exist.
type trees struct {
	environment, common, policy plumbing.Hash
}

func (o *objects) treesOf(c commit, environment string) (t trees, err error) {
	root, err := o.root(c.tree)
	if err != nil {
		return t, err
	}
	environments, err := o.folder(root, "", environmentsFolder)
	if err != nil {
		return t, err
	}
	t.environment, err = o.folder(environments, environmentsFolder, environment)
	if err != nil {
		return t, err
	}
	t.common, err = o.folder(environments, environmentsFolder, commonFolder)
	if err != nil {
		return t, err
	}
	t.policy, err = o.folder(root, "", policyFolder)
	return t, err
}

// changing returns those of the commits that change an environment, in the same order. A merge does if it has other
// files than each of its parents. A commit that cannot be compared is listed too, because nobody knows what it changes.
func (o *objects) changing(ctx context.Context, commits []string, environment string, data *namedFiles) ([]CommitInfo, error) {
	var found []CommitInfo
	for i, sha := range commits {
		if i == maxCompared || len(found) == maxCommits {
			break
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		c, err := o.commit(plumbing.NewHash(sha))
		if err != nil {
			return nil, err
		}
		if !o.equalsParent(c, environment) || data.changedBy(ctx, c) {
			found = append(found, c.info)
		}
	}
	return found, nil
}

// equalsParent reports whether a commit certainly has the same files for an environment as one of its parents.
func (o *objects) equalsParent(c commit, environment string) bool {
	after, err := o.treesOf(c, environment)
	if err != nil {
		return false
	}
	for _, parent := range c.parents {
		before, err := o.commit(parent)
		if err != nil {
			continue
		}
		if old, err := o.treesOf(before, environment); err == nil && old == after {
			return true
		}
	}
	return len(c.parents) == 0 && after == trees{}
}
