package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// commitMemory is how many commits of its branch an environment remembers, and how many that left it. Users are promised
// the last 200; the rest makes up for the old commits that a merge brings along.
const commitMemory = 300

// CommitGraph has the recent commits of an environment's branch, so that every node can tell without Git whether one of
// them is served.
type CommitGraph struct {
	Environment string
	// Branch begins with the head. No commit comes before one of its descendants.
	Branch []Commit
	// Detached are the commits that the head does not lead to, as far as the graph shows. One of them may still be served.
	Detached []Commit
}

// Commit is one node of a CommitGraph.
type Commit struct {
	ID      string
	Parents []string
	// Files is equal for commits with the same files for the environment. It is empty if they could not be compared.
	Files string
	// Digest identifies the version. Only commits that were read as a head have one.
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

// Ancestors returns a commit and the known commits from which it descends.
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

// recordCommits extends the graphs of environments. It decides nothing, so it leaves their sequences alone.
func (c *change) recordCommits(command *pb.RecordCommits) (Result, error) {
	for _, news := range command.GetGraphs() {
		known := c.environments.get(news.GetEnvironment())
		if known == nil || known.Retired || len(news.GetCommits()) == 0 {
			continue // the settings changed after the read, which must not hold up the other environments
		}
		graph := CommitGraph{Environment: known.Name}
		if earlier := c.commitGraphs.get(known.Name); earlier != nil {
			graph = *earlier
		}
		graph = graph.extended(news)
		c.commitGraphs.put(&graph)
		c.touchByName(known.Name)
	}
	return Result{}, nil
}

// extended returns the graph with a new head.
func (g CommitGraph) extended(news *pb.CommitGraphValue) CommitGraph {
	all := mergeCommits(news.GetCommits(), slices.Concat(g.Branch, g.Detached))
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
		// After a gap, the head may descend from the commit through others that were not reported.
		if wasOnBranch[commit.ID] && !news.GetPartial() {
			commit.Dropped = true
		}
		next.Detached = append(next.Detached, commit)
	}
	next.Branch = slices.Clone(next.Branch[:min(len(next.Branch), commitMemory)])
	next.Detached = slices.Clone(next.Detached[:min(len(next.Detached), commitMemory)])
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
			all[i] = commit // it was once read as a head, which says more than its place in a history
		}
	}
	return all
}
