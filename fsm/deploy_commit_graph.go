package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxGraphCommits is the maximum length of CommitGraph.Branch, and of CommitGraph.Detached. The graph is meant to cover
// the last 200 commits. The extra 100 leave room for the older commits that a merge brings into the history.
const maxGraphCommits = 300

// CommitGraph has the recent commits of an environment's branch. It lets every node tell, without access to Git, whether
// the version that is served includes a given commit.
type CommitGraph struct {
	Environment string
	// Branch lists the commits of the branch, starting with the head. Each commit comes before its parents.
	Branch []Commit
	// Detached lists the known commits that are not reachable from the head within this graph, for example after a force
	// push. They are retained because the active version may come from one of them.
	Detached []Commit
}

// Commit is one node of a CommitGraph.
type Commit struct {
	ID      string
	Parents []string
	// Files is a fingerprint of the environment's files in this commit: commits with the same files have the same value.
	// It is empty if it could not be computed.
	Files string
	// Digest is the hash of the environment's version at this commit. It is set only if the commit was the head of the
	// branch when the leader polled Git.
	Digest string
	// Dropped means that a force push removed the commit from the branch.
	Dropped bool
}

var commitGraphCodec = codec[CommitGraph]{
	textField(1, func(g *CommitGraph) *string { return &g.Environment }),
	listField(2, commitCodec, func(g *CommitGraph) *[]Commit { return &g.Branch }),
	listField(3, commitCodec, func(g *CommitGraph) *[]Commit { return &g.Detached }),
}

var commitCodec = codec[Commit]{
	textField(1, func(c *Commit) *string { return &c.ID }),
	textsField(2, func(c *Commit) *[]string { return &c.Parents }),
	textField(3, func(c *Commit) *string { return &c.Files }),
	textField(4, func(c *Commit) *string { return &c.Digest }),
	flagField(5, func(c *Commit) *bool { return &c.Dropped }),
}

// CommitGraph returns the recent commits of an environment. The graph is empty until a poll has recorded some.
func (s *State) CommitGraph(environment string) CommitGraph {
	if g := tablesOf(s).commitGraphs.get(environment); g != nil {
		return *g
	}
	return CommitGraph{Environment: environment}
}

// Head returns the newest commit of the branch, or "".
func (g CommitGraph) Head() string {
	if len(g.Branch) == 0 {
		return ""
	}
	return g.Branch[0].ID
}

// Ancestors returns a set that contains the commit `id` and all its known ancestors.
func (g CommitGraph) Ancestors(id string) map[string]bool {
	return ancestors(slices.Concat(g.Branch, g.Detached), id)
}

func ancestors(commits []Commit, id string) map[string]bool {
	parents := make(map[string][]string, len(commits))
	for _, commit := range commits {
		parents[commit.ID] = commit.Parents
	}
	found := map[string]bool{id: true}
	for queue := []string{id}; len(queue) > 0; queue = queue[1:] {
		for _, parent := range parents[queue[0]] {
			if !found[parent] {
				found[parent] = true
				queue = append(queue, parent)
			}
		}
	}
	return found
}

// recordCommits adds the commits that a poll found to the graphs of their environments. It does not advance
// Environment.Sequence, which counts only decisions about deployments.
func (c *change) recordCommits(command *pb.RecordCommits) (Result, error) {
	for _, report := range command.GetGraphs() {
		known := c.environments.get(report.GetEnvironment())
		if known == nil || known.Retired || len(report.GetCommits()) == 0 {
			continue // the settings may have changed since the poll; still record the other environments
		}
		graph := CommitGraph{Environment: known.Name}
		if earlier := c.commitGraphs.get(known.Name); earlier != nil {
			graph = *earlier
		}
		graph = graph.extended(report)
		c.commitGraphs.put(&graph)
		c.touchByName(known.Name)
	}
	return Result{}, nil
}

// extended returns a copy of g that also has the commits that a poll reported in `report`. The first reported commit
// becomes the head.
func (g CommitGraph) extended(report *pb.CommitGraphValue) CommitGraph {
	all := mergeCommits(report.GetCommits(), slices.Concat(g.Branch, g.Detached))
	onBranch := ancestors(all, all[0].ID)
	wasOnBranch := make(map[string]bool, len(g.Branch))
	for _, commit := range g.Branch {
		wasOnBranch[commit.ID] = true
	}
	next := CommitGraph{Environment: g.Environment}
	for _, commit := range all {
		if onBranch[commit.ID] {
			commit.Dropped = false
			next.Branch = append(next.Branch, commit)
			continue
		}
		// The commit is not reachable from the new head. That proves a force push only if the poll reported all new
		// commits. A partial report may omit the commits that link the head to this one.
		if wasOnBranch[commit.ID] && !report.GetPartial() {
			commit.Dropped = true
		}
		next.Detached = append(next.Detached, commit)
	}
	next.Branch = slices.Clone(next.Branch[:min(len(next.Branch), maxGraphCommits)])
	next.Detached = slices.Clone(next.Detached[:min(len(next.Detached), maxGraphCommits)])
	return next
}

// mergeCommits returns the reported commits, followed by the other known ones.
func mergeCommits(reported []*pb.CommitValue, known []Commit) []Commit {
	all := make([]Commit, 0, len(reported)+len(known))
	position := make(map[string]int, len(reported))
	for _, m := range reported {
		position[m.GetId()] = len(all)
		all = append(all, Commit{ID: m.GetId(), Parents: m.GetParents(), Files: m.GetFiles(), Digest: m.GetDigest()})
	}
	for _, commit := range known {
		i, again := position[commit.ID]
		switch {
		case !again:
			all = append(all, commit)
		case all[i].Digest == "" && commit.Digest != "":
			all[i] = commit // keep the known entry, because only that has the digest
		}
	}
	return all
}
