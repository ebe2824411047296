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
	// maxGraph limits the commits of a Graph, and maxGraphEdges their parents.
	maxGraph      = 300
	maxGraphEdges = 4 * maxGraph
	// maxGraphWalk is how many commits are read to put the newest ones in order.
	maxGraphWalk = 4 * maxGraph
	// fingerprintBytes is enough to tell a few hundred versions apart.
	fingerprintBytes = 10
)

// GraphRequest asks for the commits that the caller does not know yet.
type GraphRequest struct {
	Wanted bool
	// Known is the head of the caller's graph, or "".
	Known string
}

// Graph has the newest commits that lead to the one that was read.
type Graph struct {
	// Commits begin with the one that was read. No commit comes before one of its descendants.
	Commits []GraphCommit
	// Partial means that more commits are new than these.
	Partial bool
}

// GraphCommit is one node of a Graph.
type GraphCommit struct {
	SHA     string
	Parents []string
	// Files is equal for commits with the same files for the environment. It is empty if they cannot be compared.
	Files string
}

// graphOrder is a Graph without fingerprints, which all environments share.
type graphOrder struct {
	commits []commit
	partial bool
}

// graph returns the commits that are new to the caller. files has collected the files of head.
func (o *objects) graph(ctx context.Context, head commit, files *collector) (*Graph, error) {
	request := files.task.Request
	order, err := o.newCommits(ctx, request.Commit, request.Graph.Known)
	if err != nil {
		return nil, err
	}
	// Which data files a commit names is known only for two configurations: that of the head, and the deployed one.
	headTrees, _ := o.treesOf(head, request.Environment) // they have just been read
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
		case err != nil: // a commit that cannot be compared equals no other
		case folders == deployedTrees && folders != headTrees:
			next.Files = o.fingerprint(ctx, c, folders, deployedData, files.limits)
		default:
			next.Files = o.fingerprint(ctx, c, folders, headData, files.limits)
		}
		graph.Commits = append(graph.Commits, next)
	}
	if err := ctx.Err(); err != nil { // it has cut comparisons short
		return nil, err
	}
	return graph, nil
}

// newCommits returns the commits from a head back to a known one. If the head does not descend from that, it returns all of
// its newest ancestors, because the caller may have forgotten those that are among the newest again.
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
		// A clone that was made after a force push lacks the earlier head.
		if err := h.reach(plumbing.NewHash(known), fromDeployed); err != nil && !errors.Is(err, ErrMissingObject) {
			return nil, err
		}
	}
	return h, h.walk(ctx, maxGraphWalk)
}

// topological returns the head and the newest commits that only it leads to. Dates alone do not order them, because they
// have whole seconds, and clocks can be wrong.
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

// fingerprint identifies the files of an environment at a commit, given the patterns of its data files. It reads only
// folders, which every mirror has. The patterns are part of the result, so a commit that names other files than these equals
// no version that was read.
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
