package stopcheck

import (
	"context"
	"errors"
	"testing"
)

// I14. The third of three voters has stored the barrier.
func TestVoterCountsOnlyWithRoomOnItsDisk(t *testing.T) {
	for name, test := range map[string]struct {
		free     int64
		err      error
		evidence Evidence
		want     Replication
	}{
		"enough":               {16 << 20, nil, Barrier, Current},
		"too little":           {16<<20 - 1, nil, Barrier, DiskFull},
		"none, in a status":    {0, nil, Heartbeat, DiskFull},
		"unknown":              {0, errors.New("no response"), Barrier, Behind},
		"unknown, in a status": {0, errors.New("no response"), Heartbeat, Current},
	} {
		source := Source(func(context.Context, Evidence) (members []Member, _ error) {
			for _, id := range []string{"a", "b", "c"} {
				members = append(members, Member{ID: id, Voter: true, Replication: Current})
			}
			return members, nil
		})
		free := func(ctx context.Context, id string, _ Evidence) (int64, error) {
			if id == "c" {
				return test.free, test.err
			}
			return 1 << 30, ctx.Err()
		}
		expired, cancel := context.WithCancel(t.Context())
		cancel()
		members, err := source.WithRoom(free)(expired, test.evidence)
		if err != nil || members[2].Replication != test.want {
			t.Fatalf("%s: got %+v, %v", name, members, err)
		}
		c := Cluster{HasLeader: true, Members: members}
		if c.Check("a").OK() != (test.want == Current) || !c.Check("c").OK() {
			t.Errorf("%s: a gets %+v, and c %+v", name, c.Check("a"), c.Check("c"))
		}
	}
}
