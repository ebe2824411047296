package leaderchange

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestMergePrefersTheWinnersRecordAndTheBestCause(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	returned := []Change{{Time: at(50), Term: 3, OldLeader: "a", NewLeader: "b", Cause: LostQuorum}}
	winner := []Change{{Time: at(21), Term: 3, OldLeader: "a", NewLeader: "b", Cause: Silent, Leaderless: time.Second}}
	oldest := []Change{
		{Time: at(20), Term: 3, OldLeader: "a", NewLeader: "b", Cause: Unknown},
		{Time: at(10), Term: 2, OldLeader: "b", NewLeader: "a", Cause: Exited},
	}
	missedATerm := []Change{{Time: at(60), Term: 3, OldLeader: "b", NewLeader: "b", Cause: Shutdown}}
	var got []string
	for _, c := range Merge(Messages(returned), Messages(oldest), Messages(winner), Messages(missedATerm), nil) {
		got = append(got, fmt.Sprintln(c.GetTerm(), c.GetTime().GetSeconds(), c.GetCause(), c.GetLeaderless() != nil))
	}
	if want := []string{"3 21 lost_quorum true\n", "2 10 exited false\n"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
