package fsm_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI20DeploymentNeedsAMajorityOfHolders(t *testing.T) {
	wells := []string{hashOf([]byte("wells"))}
	for name, second := range map[string]func(*lab){
		"nobody":         func(*lab) {},
		"the same again": func(l *lab) { l.holdsFiles("a", "wells") },
		"a learner": func(l *lab) {
			l.ok(l.lead(&pb.RegisterNode{NodeId: "d", Incarnation: "d1", Voter: true}))
			l.holdsFiles("d", "wells")
		},
		"a disk that was replaced since": func(l *lab) {
			l.holdsFiles("b", "wells")
			l.ok(l.lead(&pb.RegisterNode{NodeId: "b", Incarnation: "b2", Voter: true}))
			l.refused(l.lead(&pb.RecordData{NodeId: "b", Incarnation: "b1", Index: l.index, Held: wells}), fsm.ClassAborted, "stale_incarnation")
		},
		"a node that lost the file": func(l *lab) {
			l.holdsFiles("b", "wells")
			l.ok(l.lead(&pb.RecordData{NodeId: "b", Incarnation: "b1", Index: l.index, Missing: wells}))
		},
		"a node without room": func(l *lab) {
			l.ok(l.lead(&pb.RecordData{NodeId: "b", Incarnation: "b1", Index: l.index, NoRoom: wells}))
		},
		"a report from before the reservation": func(l *lab) { l.ok(l.lead(&pb.RecordData{NodeId: "b", Incarnation: "b1", Index: 3, Held: wells})) },
	} {
		t.Run(name, func(t *testing.T) {
			l := storeLab(t, 100)
			command := l.offerFiles("production", "roads", "wells")
			l.holdsFiles("a", "roads", "wells")
			l.holdsFiles("c", "roads")
			second(l)
			l.refused(l.lead(command), fsm.ClassPrecondition, "data_missing")
			l.holdsFiles("c", "wells")
			l.ok(l.lead(command))
			if l.state.Reservation("production") != nil {
				t.Error("the reservation outlasts the deployment")
			}
		})
	}
}

func TestI20FilesLeaveTheStateWithAMajority(t *testing.T) {
	l := dataLab(t, 100)
	hash := l.storeData([]byte("roads"))
	l.deployData("c1", []byte("roads"))
	l.enableStore()
	detach := &pb.DetachData{Sha256: []string{hash}, Voters: threeVoters()}
	l.holdsFiles("a", "roads")
	l.refused(l.lead(detach), fsm.ClassPrecondition, "data_missing")
	l.holdsFiles("c", "roads")
	l.ok(l.lead(detach))
	if _, err := l.dataFile("roads").WriteTo(io.Discard); !errors.Is(err, fsm.ErrDetached) || l.dataFile("roads").CompressedSize() != 0 {
		t.Errorf("the state still has the bytes: %v", err)
	}
}

func TestFilesMissingAtANodeOrHeldOnlyThere(t *testing.T) {
	l := storeLab(t, 100)
	l.deployFiles("production", "both", "lost", "one")
	l.ok(l.reserve("development", "x", "reserved"))
	l.holdsFiles("a", "reserved")
	l.ok(l.lead(&pb.RecordData{NodeId: "a", Incarnation: "a1", Index: l.index, Missing: []string{l.dataFile("lost").SHA256}}))
	l.ok(l.lead(&pb.RecordData{NodeId: "b", Incarnation: "b1", Index: l.index, Missing: []string{l.dataFile("lost").SHA256, l.dataFile("one").SHA256}}))
	for node, want := range map[string][2]string{"a": {"", "one"}, "b": {"one", ""}, "c": {"both one", ""}} {
		if got := [2]string{pathsOf(l.state.DataMissingAt(node)), pathsOf(l.state.DataOnlyAt(node))}; got != want {
			t.Errorf("%s: %q, want %q", node, got, want)
		}
	}
}

func TestFilesForWhichNoMajorityHasRoom(t *testing.T) {
	for full, refused := range map[string]bool{"": false, "c": false, "c d": false, "c b": true} {
		l := storeLab(t, 100)
		l.ok(l.lead(&pb.RegisterNode{NodeId: "d", Incarnation: "d1"}))
		l.ok(l.reserve("production", "x", "roads", "wells"))
		for id := range strings.FieldsSeq(full) {
			l.ok(l.lead(&pb.RecordData{NodeId: id, Incarnation: id + "1", Index: l.index, NoRoom: []string{l.dataFile("wells").SHA256}}))
		}
		refusal := l.state.NoRoomFor(referencesTo("unknown", "roads", "wells"), threeVoters())
		if (refusal != nil) != refused || (refused && (refusal.Reason != fsm.CodeNoRoom || !strings.Contains(refusal.Message, "wells has 5 bytes, and there is no room for it on the disks of b, c"))) {
			t.Errorf("%q without room: %v", full, refusal)
		}
	}
}

func TestReplicatedAndLostFiles(t *testing.T) {
	l := storeLab(t, 100)
	l.ok(l.reserve("production", "digest", "roads"))
	f := l.dataFile("roads")
	full := []fsm.DataCopy{{NodeID: "a", Incarnation: "a1", NoRoom: true}}
	for name, test := range map[string]struct {
		file                     fsm.DataFile
		replicated, lost, noRoom bool
	}{
		"in the log":           {file: fsm.DataFile{Size: 5, Received: 5, Refs: 1, Copies: full}, replicated: true},
		"partly in the log":    {file: fsm.DataFile{Size: 5, Received: 2}},
		"only reserved":        {file: fsm.DataFile{Detached: true}},
		"retained":             {file: fsm.DataFile{Detached: true, Refs: 1}, lost: true},
		"reserved and no room": {file: fsm.DataFile{Detached: true, Copies: full}, noRoom: true},
	} {
		hash := f.SHA256
		*f = test.file
		f.SHA256 = hash
		if l.state.DataReplicated(hash, []string{"a"}) != test.replicated || l.state.DataLost(f) != test.lost || (l.state.NoRoomFor(referencesTo("roads"), []string{"a"}) != nil) != test.noRoom {
			t.Errorf("%s", name)
		}
	}
	f.Detached = false
	f.Refs = 1
	f.Copies = []fsm.DataCopy{{NodeID: "a", Incarnation: "a1"}}
	if l.state.DataReplicated("unknown", nil) || l.state.DataLost(nil) || len(l.state.DataOnlyAt("a")) > 0 {
		t.Error("an unknown file is replicated or lost, or one of the log depends on a node")
	}
}

func TestEveryFileOfADetachmentNeedsAMajority(t *testing.T) {
	l := storeLab(t, 100)
	l.deployFiles("production", "roads")
	l.refused(l.lead(&pb.DetachData{Sha256: []string{l.dataFile("roads").SHA256, "unknown"}, Voters: threeVoters()}), fsm.ClassPrecondition, "data_missing")
}
