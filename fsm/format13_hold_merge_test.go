package fsm_test

import (
	"slices"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I39
func TestFormat13SecondRollbackOfALayerKeepsTheFilesOfTheFirst(t *testing.T) {
	for _, filesOnly := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		l := newLab(t)
		for _, commit := range []string{"c1", "c2", "c3"} {
			l.deploy("production", commit)
		}
		for i, keys := range [][]string{{"a", "b"}, {"b", "c"}} {
			l.ok(l.rollback("production", ""))
			undone := &pb.LayerChangeValue{Name: "roads", Files: keys, Sources: keys, FilesOnly: filesOnly[i]}
			l.activateWithVerdicts("", &pb.Activate{Undone: []*pb.LayerChangeValue{undone}})
		}
		holds := l.env("production").LayerHolds
		if len(holds) != 1 {
			t.Fatalf("the holds are %+v", holds)
		}
		got := holds[0].Change
		want := []string{"a", "b", "c"}
		hasBoth := slices.Equal(got.Files, want) && slices.Equal(got.Sources, want)
		if !hasBoth || got.FilesOnly != (filesOnly[0] && filesOnly[1]) {
			t.Errorf("only files changed: %v; the hold has %+v", filesOnly, got)
		}
	}
}
