package gitsync

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// highestTag returns the highest tag of Config.Tag, and its commit.
func (m *Mirror) highestTag(ctx context.Context, login protocol.Login) (commit, tag string, err error) {
	wanted, err := tagrange.Parse(m.config.Tag)
	if err != nil {
		return "", "", fmt.Errorf("%w: %w", ErrConfig, err)
	}
	tags, err := m.poller.Tags(ctx, login)
	if err != nil {
		return "", "", err
	}
	maps.DeleteFunc(tags, func(name, _ string) bool { return validateBranch(name) != nil })
	tag = wanted.Highest(maps.Keys(tags))
	if tag == "" {
		return "", "", fmt.Errorf("%w: none of the repository's %d tags matches %q", ErrTagNotFound, len(tags), m.config.Tag)
	}
	commit, err = m.peeled(tags[tag])
	return commit, tag, err
}

// TaggedCommits returns the commits that some tags name now. Tags that do not exist are left out. It fails like Head, and
// with ErrTagNotFound if the repository shows no tag at all, which may be a broken response.
func (m *Mirror) TaggedCommits(ctx context.Context, names []string) (map[string]string, error) {
	login, err := m.login()
	if err != nil {
		return nil, err
	}
	ctx = m.withRetryAfter(ctx)
	ctx, cancel := context.WithTimeout(ctx, min(maxPollTime, m.config.Limits.FetchTimeout))
	defer cancel()
	tags, err := m.poller.Tags(ctx, login)
	if err != nil {
		return nil, m.describe(timeoutError(ctx, err))
	}
	if len(tags) == 0 {
		return nil, m.describe(fmt.Errorf("%w: the repository has no tags", ErrTagNotFound))
	}
	commits := map[string]string{}
	for _, name := range names {
		if target, exists := tags[name]; exists {
			commits[name], err = m.peeled(target)
			if err != nil {
				return nil, m.describe(err)
			}
		}
	}
	return commits, nil
}

// peeled returns the commit behind the target of a tag.
func (m *Mirror) peeled(target string) (string, error) {
	if local, ok := m.poller.(localHead); ok { // a server does this for us
		return local.peel(target)
	}
	return target, nil
}

// Tags implements headReader. Annotated tags are not peeled.
func (l localHead) Tags(ctx context.Context, _ protocol.Login) (map[string]string, error) {
	found, err := repository.Find(l.dir)
	if err != nil {
		return nil, err
	}
	if found.HasReftable() {
		return localGit(l.dir).refs(ctx, "refs/tags/")
	}
	return found.Tags()
}

// maxNestedTags bounds a chain of tags of tags.
const maxNestedTags = 8

// peel follows annotated tags to their commit.
func (l localHead) peel(name string) (string, error) {
	found, err := repository.Find(l.dir)
	if err != nil {
		return "", err
	}
	store, err := repository.Open(found, "", nil)
	if err != nil {
		return "", err
	}
	defer store.Close()
	for i := 0; i < maxNestedTags && untrusted.IsObjectName(name); i++ {
		if _, err := store.Read(plumbing.NewHash(name), plumbing.CommitObject, maxCommitBytes); err == nil {
			return name, nil
		}
		raw, err := store.Read(plumbing.NewHash(name), plumbing.TagObject, maxCommitBytes)
		if err != nil {
			return "", fmt.Errorf("%w: the tag names no commit: %w", ErrGarbage, err)
		}
		line, _, _ := strings.Cut(string(raw), "\n")
		name = strings.TrimPrefix(line, "object ")
	}
	return "", fmt.Errorf("%w: the tag names no commit", ErrGarbage)
}
