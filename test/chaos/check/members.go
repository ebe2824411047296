package check

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// members checks I36: in the end, every node has exactly the round's nodes as its voters, and no node ever found that a
// peer had other members.
func members(v *Verdict, e *Evidence) {
	var want []string
	for _, n := range e.Nodes {
		want = append(want, n.ID)
	}
	slices.Sort(want)
	for _, end := range e.Round.Ends {
		if !slices.Equal(end.Voters, want) {
			v.fail("I36", "at index %d %s has the voters %v, not %v", end.Index, end.Node, end.Voters, want)
		}
	}
	for _, n := range e.everyNode() {
		err := n.scan(func(line []byte) {
			if bytes.Contains(line, []byte(logtext.MembersDiffer)) {
				v.fail("I36", "%s: %s", n.ID, bytes.TrimSpace(line))
			}
		})
		if err != nil {
			v.fail("history", "%s: %v", n.ID, err)
		}
	}
}
