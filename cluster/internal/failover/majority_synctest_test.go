package failover

import (
	"fmt"
	"slices"
	"testing"
)

// The lost leader counts as a voter, so half of an even number is no majority.
func TestElectionNeedsAMajorityOfAnyNumberOfVoters(t *testing.T) {
	followers := []string{"a", "b", "c", "d", "e"}
	for voters, majority := range map[int]int{2: 2, 3: 2, 4: 3, 5: 3, 6: 4} {
		for witnesses := 1; witnesses < voters; witnesses++ {
			t.Run(fmt.Sprintf("%d of %d", witnesses, voters), func(t *testing.T) {
				inGroup(t, followers[:voters-1], func(t *testing.T, g *fakeGroup) {
					var want []string
					if witnesses >= majority {
						want = []string{"a"}
					}
					if got := g.disconnect(followers[:witnesses]...); !slices.Equal(got, want) {
						t.Errorf("campaigns of %v, want %v", got, want)
					}
				})
			})
		}
	}
}

// An endorsement binds a voter for one term. The loss of the next leader may need another candidate.
func TestSecondFailoverChoosesItsOwnCandidate(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		g.disconnect("a", "b")
		next := Leader{Term: testLeader().Term + 1, ID: "leader", Process: "leader/2/x"}
		g.mu.Lock()
		for _, n := range g.nodes {
			n.leader = next
			n.disconnect = n.Connected(next.Process)
		}
		g.nodes["b"].log.Index++
		g.mu.Unlock()
		if got := g.disconnect("a", "b"); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("campaigns of %v, want a and then b", got)
		}
	})
}
