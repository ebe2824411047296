package fsm_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// recordCommits records commits in the graph of production, the head first. Each is written as "id<parents": "m<b,s" is
// the commit m with the parents b and s.
func (l *lab) recordCommits(partial bool, commits ...string) {
	l.t.Helper()
	graph := &pb.CommitGraphValue{Environment: "production", Partial: partial}
	for _, text := range commits {
		id, parents, _ := strings.Cut(text, "<")
		graph.Commits = append(graph.Commits, &pb.CommitValue{Id: id, Parents: strings.FieldsFunc(parents, func(r rune) bool { return r == ',' })})
	}
	l.ok(l.lead(&pb.RecordCommits{Graphs: []*pb.CommitGraphValue{{Environment: "unknown", Commits: graph.GetCommits()}, graph}}))
}

// wantGraph checks the graph against `want`, which lists the ids of the commits on the branch, then "|", then the ids
// of the commits that are not reachable from the head. A commit that a force push removed has the prefix "-".
func (l *lab) wantGraph(want string) {
	l.t.Helper()
	graph := l.state.CommitGraph("production")
	var words []string
	for _, c := range append(append(graph.Branch[:len(graph.Branch):len(graph.Branch)], fsm.Commit{ID: "|"}), graph.Detached...) {
		if c.Dropped {
			c.ID = "-" + c.ID
		}
		words = append(words, c.ID)
	}
	if got := strings.Join(words, " "); got != want {
		l.t.Errorf("the graph is %q, want %q", got, want)
	}
}

func TestCommitGraphFollowsTheBranch(t *testing.T) {
	l := newLab(t)
	sequence := l.env("production").Sequence
	l.recordCommits(false, "b<a", "a")
	l.recordCommits(false, "m<b,s", "s<a")
	l.wantGraph("m s b a |")
	if got := l.state.CommitGraph("production").Ancestors("s"); len(got) != 2 || !got["a"] {
		t.Errorf("the ancestors of s are %v", got)
	}

	l.recordCommits(false, "f<b", "b<a", "a") // a force push
	l.wantGraph("f b a | -m -s")
	l.recordCommits(false, "m<b,s", "s<a", "b<a", "a") // and back
	l.wantGraph("m s b a | -f")
	l.recordCommits(true, "z<y") // it may descend from m
	l.wantGraph("z | m s b a -f")

	if l.env("production").Sequence != sequence || l.state.CommitGraph("unknown").Head() != "" {
		t.Error("the command has changed more than the graph of production")
	}
	l.replayed()
}

func TestCommitGraphIsBounded(t *testing.T) {
	l := newLab(t)
	chain := func(name string, from, to int) (commits []string) {
		for i := to; i > from; i-- {
			commits = append(commits, fmt.Sprintf("%s%d<%s%d", name, i, name, i-1))
		}
		return commits
	}
	for _, name := range []string{"a", "b", "c"} {
		l.recordCommits(false, chain(name, 0, 200)...)
		l.recordCommits(false, chain(name, 200, 400)...)
	}
	graph := l.state.CommitGraph("production")
	if len(graph.Branch) != 300 || graph.Branch[299].ID != "c101" || len(graph.Detached) != 300 || graph.Detached[0].ID != "b400" {
		t.Errorf("%d commits are on the branch, and %d are detached", len(graph.Branch), len(graph.Detached))
	}
}
