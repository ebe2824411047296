package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A commit proceeds once a majority holds its files, and is refused once the voters with room can no longer be one.
func TestI20MajoritiesOfAnyNumberOfVoters(t *testing.T) {
	nodes := []string{"a", "b", "c", "d", "e"}
	for _, noRoom := range []bool{false, true} {
		l := storeLab(t, 100)
		for _, id := range nodes[3:] {
			l.ok(l.lead(&pb.RegisterNode{NodeId: id, Incarnation: id + "1", Voter: true}))
		}
		l.ok(l.reserve("production", "x", "wells"))
		hashes := []string{l.dataFile("wells").SHA256}
		for i, id := range nodes {
			report := &pb.RecordData{NodeId: id, Incarnation: id + "1", Index: l.index, Held: hashes}
			if noRoom {
				report.Held = nil
				report.NoRoom = hashes
			}
			l.ok(l.lead(report))
			for count, majority := range map[int]int{1: 1, 2: 2, 3: 2, 4: 3, 5: 3} {
				voters := nodes[:count]
				reported := min(i+1, count)
				want := !noRoom && reported >= majority
				if got := l.state.DataReplicated(hashes[0], voters); got != want {
					t.Errorf("%d of %d voters have reported, without room %t: replicated is %t", reported, count, noRoom, got)
				}
				want = noRoom && count-reported < majority
				if got := l.state.NoRoomFor(referencesTo("wells"), voters) != nil; got != want {
					t.Errorf("%d of %d voters have reported, without room %t: refused is %t", reported, count, noRoom, got)
				}
			}
		}
	}
}

// Read replicas apply the log too, and would halt at a format that they do not know.
func TestReplayFormatWaitsForNodesWithoutAVote(t *testing.T) {
	l := newLab(t)
	l.ok(l.lead(&pb.RegisterNode{NodeId: "replica", Incarnation: "replica1"}))
	l.knows(fsm.FormatVersion, "a", "b", "c")
	l.knows(fsm.FormatVersion-1, "replica")
	l.refused(l.lead(&pb.RaiseFormat{Format: fsm.FormatVersion}), fsm.ClassPrecondition, "old_node")
	l.ok(l.lead(&pb.RaiseFormat{Format: fsm.FormatVersion - 1}))
}

// A report counts from the entry that reserved the file. One from before may be about a copy that was deleted since.
func TestI20OldestReportThatCounts(t *testing.T) {
	l := storeLab(t, 100)
	l.ok(l.reserve("production", "x", "wells"))
	reservedAt := l.index
	for holders, index := range []uint64{reservedAt - 1, reservedAt} {
		l.ok(l.lead(&pb.RecordData{NodeId: "a", Incarnation: "a1", Index: index, Held: []string{l.dataFile("wells").SHA256}}))
		if got := l.state.Holders(l.dataFile("wells")); len(got) != holders {
			t.Errorf("after a report at %d about a reservation at %d, the holders are %v", index, reservedAt, got)
		}
	}
}
