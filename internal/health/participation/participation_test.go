package participation

import (
	"fmt"
	"strconv"
	"testing"
	"time"
)

func TestUnavailable(t *testing.T) {
	sound := Member{Voter: true}
	busy := Member{Voter: true, RaftSilence: 1900 * time.Millisecond, FailedCalls: 2}
	dead := Member{Voter: true, RaftSilence: 2 * time.Second}
	blocked := Member{Voter: true, FailedCalls: 3}
	for _, test := range []struct {
		members []Member
		want    string
	}{
		{[]Member{sound, busy, dead}, "map[2:silent_in_raft]"},
		{[]Member{sound, sound, blocked}, "map[2:silent_on_grpc]"},
		{[]Member{sound, blocked, blocked}, "map[]"},
		{[]Member{sound, dead, blocked, {}, {FailedCalls: 3}}, "map[1:silent_in_raft 4:silent_on_grpc]"},
		{[]Member{sound, sound, sound, dead, blocked}, "map[3:silent_in_raft 4:silent_on_grpc]"},
	} {
		for i := range test.members {
			test.members[i].ID = strconv.Itoa(i)
		}
		if got := fmt.Sprint(Unavailable(test.members)); got != test.want {
			t.Errorf("%+v: %s, want %s", test.members, got, test.want)
		}
	}
}

func TestGraceOfARollbackBeginsWithItsMajority(t *testing.T) {
	accepted := []time.Duration{time.Minute, 0, time.Second, time.Minute}
	verdict := Judge(Step{Rollback: true, Voters: 5, Accepted: accepted, Others: []Participant{{ID: "e"}}})
	if len(verdict.Skipped) > 0 || verdict.Recheck != 500*time.Millisecond {
		t.Errorf("%+v", verdict)
	}
}

func TestNobodyIsSkippedWithoutAMajority(t *testing.T) {
	others := []Participant{{ID: "c", Rejected: true}, {ID: "d", Behind: true, Failing: time.Hour}}
	verdict := Judge(Step{Rollback: true, Overdue: true, Voters: 4, Accepted: []time.Duration{time.Hour, time.Hour}, Others: others})
	if len(verdict.Skipped) > 0 || verdict.Undecided {
		t.Errorf("%+v", verdict)
	}
}
