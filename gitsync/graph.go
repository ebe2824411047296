package gitsync

import (
	"container/heap"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/go-git/go-git/v5/plumbing"
)

const (
	// maxGraph limits the number of commits in a Graph, and maxGraphEdges the total number of their parent links.
	maxGraph      = 300
	maxGraphEdges = 4 * maxGraph
	// maxGraphWalk limits how many commits are read in order to sort the newest ones topologically.
	maxGraphWalk = 4 * maxGraph
	// fingerprintBytes is the length of the hash in GraphCommit.Files, which only has to tell a few hundred versions
	// apart.
	fingerprintBytes = 10
)

// GraphRequest selects the part of the commit graph that the caller does not have yet.
type GraphRequest struct {
	Wanted bool
	// Known is the SHA of the newest commit that the caller already has in its graph, or "".
	Known string
}

// Graph holds the requested commit (Request.Commit) and its most recent ancestors.
type Graph struct {
	// Commits starts with the requested commit, and lists every commit before its ancestors.
	Commits []GraphCommit
	// Partial means that Commits was truncated, and lacks some of the new commits.
	Partial bool
}

// GraphCommit is one node of a Graph.
type GraphCommit struct {
	SHA     string
	Parents []string
	// Files is a fingerprint, which is equal for commits that have the same files for the environment. It is empty if it
	// could not be computed.
	Files string
}

// graphOrder is a Graph without the fingerprints (GraphCommit.Files). Nothing else in a Graph depends on the environment,
// so all environments share one graphOrder.
type graphOrder struct {
	commits []commit
	partial bool
}

// graph returns the commits that the caller's graph does not have yet. `files` must already have collected the
// environment's files at `head`.
func (o *objects) graph(ctx context.Context, head commit, files *collector) (*Graph, error) {
	request := files.task.Request
	order, err := o.newCommits(ctx, request.Commit, request.Graph.Known)
	if err != nil {
		return nil, err
	}
	// A fingerprint also covers a commit's data files, which the path patterns in its configuration select. Those
	// patterns are known only for the head and for the deployed commit. So use the deployed commit's patterns for a
	// commit whose configuration equals the deployed one and differs from the head's. Use the head's patterns for all
	// other commits.
	headTrees, _ := o.treesOf(head, request.Environment) // cannot fail, because these trees were just read
	deployedTrees := headTrees
	if deployed, err := o.commit(plumbing.NewHash(request.Deployed)); err == nil {
		deployedTrees, _ = o.treesOf(deployed, request.Environment)
	}
	headData := outside(files.patterns)
	deployedData := outside(request.deployedPatterns())

	graph := &Graph{Partial: order.partial}
	for _, c := range order.commits {
		next := GraphCommit{SHA: c.info.SHA}
		for _, parent := range c.parents {
			next.Parents = append(next.Parents, parent.String())
		}
		folders, err := o.treesOf(c, request.Environment)
		switch {
		case err != nil: // leave Files empty, so that the commit matches no other
		case folders == deployedTrees && folders != headTrees:
			next.Files = o.fingerprint(ctx, c, folders, deployedData, files.limits)
		default:
			next.Files = o.fingerprint(ctx, c, folders, headData, files.limits)
		}
		graph.Commits = append(graph.Commits, next)
	}
	if err := ctx.Err(); err != nil { // cancellation may have left fingerprints empty
		return nil, err
	}
	return graph, nil
}

// newCommits returns the commits from `head` back to, but not including, `known`. If `head` does not descend from
// `known`, as after a force push, it returns all recent ancestors of `head` instead. That includes the ancestors that
// `head` shares with `known`, because the caller keeps only a limited number of commits and may have discarded them.
func (o *objects) newCommits(ctx context.Context, head, known string) (graphOrder, error) {
	pair := [2]string{head, known}
	if order, found := o.graphs[pair]; found {
		return order, nil
	}
	h, err := o.walkGraph(ctx, head, known)
	if err != nil {
		return graphOrder{}, err
	}
	fresh := 0
	for _, n := range h.order {
		if n.paint == fromNew {
			fresh++
		}
	}
	if old := h.nodes[plumbing.NewHash(known)]; old != nil && old.paint != fromBoth {
		h, err = o.walkGraph(ctx, head, "")
		if err != nil {
			return graphOrder{}, err
		}
	}
	order := graphOrder{commits: h.topological(plumbing.NewHash(head))}
	order.partial = fresh > len(order.commits)
	o.graphs[pair] = order
	return order, nil
}

func (o *objects) walkGraph(ctx context.Context, head, known string) (*history, error) {
	h := newHistory(o)
	if err := h.reach(plumbing.NewHash(head), fromNew); err != nil {
		return nil, err
	}
	if known != "" {
		// The commit `known` may be missing from the clone, if a force push dropped it before the clone was made.
		if err := h.reach(plumbing.NewHash(known), fromDeployed); err != nil && !errors.Is(err, ErrMissingObject) {
			return nil, err
		}
	}
	return h, h.walk(ctx, maxGraphWalk)
}

// topological returns `head` and its newest ancestors, children before parents. It omits the commit `known` that was
// passed to walkGraph, and that commit's ancestors. Commit dates alone cannot order commits, because dates have a
// resolution of one second, and clocks can be wrong.
func (h *history) topological(head plumbing.Hash) (commits []commit) {
	children := map[plumbing.Hash]int{}
	for _, n := range h.order {
		if n.paint != fromNew {
			continue
		}
		for _, parent := range n.commit.parents {
			children[parent]++
		}
	}
	edges := 0
	for ready := (nodeQueue{h.nodes[head]}); len(ready) > 0 && len(commits) < maxGraph && edges < maxGraphEdges; {
		c := heap.Pop(&ready).(*node).commit
		commits = append(commits, c)
		edges += len(c.parents)
		for _, parent := range c.parents {
			children[parent]--
			if n := h.nodes[parent]; n != nil && n.paint == fromNew && children[parent] == 0 {
				heap.Push(&ready, n)
			}
		}
	}
	return commits
}

// fingerprint returns a hash of an environment's configuration and data files at commit c. `patterns` selects the data
// files. fingerprint reads only Git tree objects, which even a partial clone has. The patterns are hashed too, so two
// fingerprints that were computed with different patterns never match.
func (o *objects) fingerprint(ctx context.Context, c commit, folders trees, patterns []string, limits Limits) string {
	root, err := o.root(c.tree)
	if err != nil {
		return ""
	}
	data := listing{tree: o, limits: limits}
	if err := data.search(ctx, entry{hash: root}, patterns); err != nil {
		return ""
	}
	hash := sha256.New()
	fmt.Fprintln(hash, folders.environment, folders.common, folders.policy, hashOfSearch(data.files, patterns))
	return hex.EncodeToString(hash.Sum(nil)[:fingerprintBytes])
}
