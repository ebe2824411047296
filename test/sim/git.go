package sim

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
)

// commit is one commit of the simulated repository.
type commit struct {
	sha    string
	parent int
	author string
	// variants is what each environment has at this commit; nil if it has no
	// folder.
	variants map[string]*variant
}

// branch is one branch; head is the number of its newest commit.
type branch struct {
	name    string
	head    int
	deleted bool
	// fault is the error that the next questions get; nil if they are answered.
	fault error
}

// git is the watched repository.
type git struct {
	commits  []*commit
	bySHA    map[string]int
	branches map[string]*branch
}

func newGit() *git { return &git{bySHA: map[string]int{}, branches: map[string]*branch{}} }

// add makes a commit on top of a parent, or the first commit if parent is -1.
func (g *git) add(parent int, author string, content map[string]*variant) int {
	n := len(g.commits)
	c := &commit{sha: fmt.Sprintf("%07x%033x", 0xa000000+n, n), parent: parent, author: author, variants: content}
	g.commits = append(g.commits, c)
	g.bySHA[c.sha] = n
	return n
}

func (g *git) headOf(name string) (*commit, bool) {
	b := g.branches[name]
	if b == nil || b.deleted {
		return nil, false
	}
	return g.commits[b.head], true
}

// contains reports whether an ancestor is in the history of a commit.
func (g *git) contains(n, ancestor int) bool {
	for ; n >= 0; n = g.commits[n].parent {
		if n == ancestor {
			return true
		}
	}
	return false
}

// relation tells how a commit relates to the one that is deployed.
func (g *git) relation(sha, deployed string) gitsync.Relation {
	old, known := g.bySHA[deployed]
	switch {
	case deployed == "":
		return gitsync.New
	case deployed == sha:
		return gitsync.Same
	case known && g.contains(g.bySHA[sha], old):
		return gitsync.FastForward
	default:
		return gitsync.Rewritten
	}
}

// askHead returns the head of a branch, as the cheap question to a Git server
// does.
func (g *git) askHead(name string) (string, error) {
	b := g.branches[name]
	switch {
	case b == nil || b.deleted:
		return "", gitsync.ErrBranchNotFound
	case b.fault != nil:
		return "", b.fault
	}
	return g.commits[b.head].sha, nil
}

// read returns what a commit holds for an environment.
func (g *git) read(branchName, environment, sha, deployed string) (*gitsync.Result, error) {
	if fault := g.branches[branchName].fault; fault != nil {
		return nil, fault
	}
	n, known := g.bySHA[sha]
	if !known {
		return nil, gitsync.ErrCommitNotFound
	}
	c := g.commits[n]
	r := &gitsync.Result{
		Commit:   gitsync.CommitInfo{SHA: sha, Author: c.author, AuthorEmail: c.author + "@example.org", Message: "change " + sha[:7], Time: time.UnixMilli(epochMs)},
		Relation: g.relation(sha, deployed),
	}
	v := c.variants[environment]
	if v == nil {
		r.NoEnvironment = true
	} else {
		r.Files = v.files
		r.Policy = v.policy
	}
	r.ChangedFiles = 1
	r.RelevantFiles = 1
	r.Contributors = g.contributors(n, deployed)
	r.Contributions = g.contributions(n, deployed, environment)
	if old, ok := g.bySHA[deployed]; ok && r.Relation == gitsync.Rewritten {
		for ; old >= 0 && !g.contains(n, old); old = g.commits[old].parent {
			r.RewrittenAway = append(r.RewrittenAway, gitsync.CommitInfo{SHA: g.commits[old].sha})
		}
	}
	return r, nil
}

// contributors are the authors of the commits that are new since the deployed
// one.
func (g *git) contributors(n int, deployed string) []gitsync.Contributor {
	old, known := g.bySHA[deployed]
	var people []gitsync.Contributor
	seen := map[string]bool{}
	for ; n >= 0; n = g.commits[n].parent {
		if known && g.contains(old, n) {
			break
		}
		if author := g.commits[n].author; !seen[author] {
			seen[author] = true
			people = append(people, gitsync.Contributor{Name: author, Email: author + "@example.org", Role: gitsync.Author})
		}
	}
	return people
}

// contributions are the authors of those of these commits that change an
// environment, with the newest of them.
func (g *git) contributions(n int, deployed, environment string) []gitsync.Contribution {
	old, known := g.bySHA[deployed]
	var found []gitsync.Contribution
	seen := map[string]bool{}
	for ; n >= 0; n = g.commits[n].parent {
		if known && g.contains(old, n) {
			break
		}
		c := g.commits[n]
		if (c.parent >= 0 && g.commits[c.parent].variants[environment] == c.variants[environment]) || seen[c.author] {
			continue
		}
		seen[c.author] = true
		found = append(found, gitsync.Contribution{
			Name: c.author, Email: c.author + "@example.org", Role: gitsync.Author, Commit: c.sha,
		})
	}
	return found
}
