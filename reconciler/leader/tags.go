package leader

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// tagResolver is a Repository that can follow tags.
type tagResolver interface {
	Resolve(ctx context.Context) (commit, tag string, err error)
}

// resolve returns the head, and its tag if tags are followed.
func resolve(ctx context.Context, repository Repository) (commit, tag string, err error) {
	if r, ok := repository.(tagResolver); ok {
		return r.Resolve(ctx)
	}
	commit, err = repository.Head(ctx)
	return commit, "", err
}

// foundTag notes the tag of the head. Candidates carry their tag, so those of another one are made again.
func (w *BranchWatcher) foundTag(tag string) {
	if tag != w.tag {
		w.tag = tag
		clear(w.known)
	}
}

// refuseTag returns a candidate that deploys nothing if the tag must not be followed now, and otherwise nil. A tag that
// is missing in an answer of Git never downgrades an environment (I17).
func (w *BranchWatcher) refuseTag(state *fsm.State, env *fsm.Environment, head string) *Candidate {
	if w.tag == "" {
		return nil
	}
	c := &Candidate{Environment: env.Name, Branch: w.branch, Commit: head, BasedOn: activeDigest(env)}
	if !state.FormatEnabled(fsm.FourthFormat) {
		c.Code, c.needs = codeFormat, catalog.WithAccess
		c.need = catalog.Problem{Position: catalog.Position{File: "GitOps.Environments." + env.Name + ".Tag"}, Message: w.tag}
		return c.waiting(state)
	}
	_, text := tagrange.Split(w.branch)
	followed, _ := tagrange.Parse(text) // the repository has found a tag with it
	for _, deployed := range deployedTags(state, env) {
		if followed.Contains(deployed) && tagrange.Compare(w.tag, deployed) < 0 {
			c.Code = gitsync.Code(gitsync.ErrTagNotFound)
			c.Err = fmt.Sprintf("%v: the deployed tag %s is gone, and %s is lower; push a higher tag, or go back with honua deployment rollback", gitsync.ErrTagNotFound, deployed, w.tag)
			return c
		}
	}
	return nil
}

// deployedTags returns the tags of what is active or being applied.
func deployedTags(state *fsm.State, env *fsm.Environment) (tags []string) {
	add := func(id string) {
		if d := state.Deployment(id); d != nil {
			tags = append(tags, d.Tag)
		}
	}
	if env.Operation != nil {
		add(env.Operation.DeploymentID)
	}
	if env.Active != nil {
		add(env.Active.DeploymentID)
		if env.LatestDigest == env.Active.Digest { // a tag that changed nothing has no record
			tags = append(tags, env.LatestTag)
		}
	}
	return tags
}
