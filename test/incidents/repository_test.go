package incidents

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
)

type commit struct {
	id      string
	parent  *commit
	version version
}

// finds reports whether the commit or one of its ancestors matches.
func (c *commit) finds(matches func(*commit) bool) bool {
	return c != nil && (matches(c) || c.parent.finds(matches))
}

func (c *commit) contains(id string) bool {
	return c.finds(func(ancestor *commit) bool { return ancestor.id == id })
}

// repository has one branch. A copy of it is independent.
type repository struct {
	commits []*commit
	head    *commit
	// moves counts the changes of the head. It numbers the tags.
	moves int
}

func (r *repository) commit(v version) {
	c := &commit{id: fmt.Sprintf("%07x%033d", 0xa000001+len(r.commits), 0), parent: r.head, version: v}
	r.commits = append(slices.Clip(r.commits), c)
	r.moveTo(c)
}

// headVersion returns the zero value before the first commit.
func (r *repository) headVersion() version {
	if r.head == nil {
		return version{}
	}
	return r.head.version
}

func (r *repository) moveTo(c *commit) {
	r.head = c
	r.moves++
}

func (r *repository) lookup(id string) *commit {
	return r.commits[slices.IndexFunc(r.commits, func(c *commit) bool { return c.id == id })]
}

func (r *repository) read(request gitsync.Request) (*gitsync.Result, error) {
	c := r.lookup(request.Commit)
	result := &gitsync.Result{
		Commit: gitsync.CommitInfo{SHA: c.id, Author: "author"}, Files: c.version.files(request.Environment),
		Relation: gitsync.Rewritten, ChangedFiles: 1, RelevantFiles: 1,
	}
	switch {
	case request.Deployed == "":
		result.Relation = gitsync.New
	case request.Deployed == c.id:
		result.Relation = gitsync.Same
	case c.contains(request.Deployed):
		result.Relation = gitsync.FastForward
	}
	return result, nil
}
