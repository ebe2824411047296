package failover

import (
	"slices"
	"testing"
	"time"
)

// heartbeats lets the leader reach some followers for a time, and returns who has campaigned.
func (g *fakeGroup) heartbeats(d time.Duration, ids ...string) (campaigns []string) {
	for start := time.Now(); time.Since(start) < d; {
		for _, id := range ids {
			g.nodes[id].Heard(testLeader().Term)
		}
		campaigns = g.campaignsAfter(100 * time.Millisecond)
	}
	return campaigns
}

func TestSilenceNeedsAMajorityAndIsNoExit(t *testing.T) {
	inGroup(t, []string{"a", "b", "c", "d"}, func(t *testing.T, g *fakeGroup) {
		g.heartbeats(time.Second, "a", "b", "c", "d")
		if got := g.heartbeats(5*time.Second, "c", "d"); len(got) > 0 {
			t.Fatalf("two of five hear nothing: campaigns of %v", got)
		}
		if got := g.heartbeats(2*time.Second, "d"); !slices.Equal(got, []string{"a"}) {
			t.Errorf("three of five hear nothing: campaigns of %v", got)
		}
		if a := g.nodes["a"]; a.Elections() != 0 || a.Replaced() != (Leader{}) {
			t.Errorf("%d elections after an exit, against %v", a.Elections(), a.Replaced())
		}
	})
}

func TestOwnPauseIsNoSilence(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		g.heartbeats(time.Second, "a", "b")
		g.nodes["b"].paused.Store(int64(3 * time.Second))
		if got := g.campaignsAfter(3500 * time.Millisecond); len(got) > 0 {
			t.Fatalf("campaigns of %v", got)
		}
		if got := g.campaignsAfter(time.Second); len(got) != 1 {
			t.Errorf("a second after the pause: campaigns of %v", got)
		}
	})
}

func TestMessageAtTheLastStepRevokesSilenceAndEndorsements(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		a := g.nodes["a"]
		b := g.nodes["b"]
		a.beforeCampaign = func() {
			a.Heard(testLeader().Term)
			b.Heard(testLeader().Term)
		}
		g.heartbeats(time.Second, "a", "b")
		if got := g.campaignsAfter(1500 * time.Millisecond); len(got) > 0 {
			t.Fatalf("campaigns of %v", got)
		}
		g.mu.Lock()
		b.log.Index++
		g.mu.Unlock()
		if got := g.campaignsAfter(time.Second); !slices.Equal(got, []string{"b"}) {
			t.Errorf("after the second silence: campaigns of %v", got)
		}
	})
}

func TestSilenceConfirmsNoExitAndIgnoresDeposedLeaders(t *testing.T) {
	inGroup(t, []string{"a", "b"}, func(t *testing.T, g *fakeGroup) {
		g.heartbeats(time.Second, "b")
		time.Sleep(testSilence)
		g.nodes["b"].Heard(testLeader().Term - 1)
		for _, silent := range []bool{true, false} {
			if _, ok := g.nodes["b"].Confirm(t.Context(), Loss{Leader: testLeader(), Silent: silent}); ok != silent {
				t.Errorf("a claim with Silent = %t is confirmed: %t", silent, ok)
			}
		}
	})
}
