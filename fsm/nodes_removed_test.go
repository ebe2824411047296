package fsm_test

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I26: a removal stays on record until the node is admitted again, or a thousand others follow.
func TestRemovalsAreRecordedAndBounded(t *testing.T) {
	l := storeLab(t, 100)
	l.refused(l.lead(&pb.RecordRemoval{}), fsm.ClassInvalid, "bad_node")
	for i := 1000; i >= 0; i-- {
		l.ok(l.lead(&pb.RecordRemoval{NodeId: fmt.Sprint("n", i)}))
	}
	l.ok(l.lead(&pb.RegisterNode{NodeId: "n5", Incarnation: "i"}))
	for id, want := range map[string]bool{"n1000": false, "n999": true, "n5": false, "n0": true, "a": false} {
		if got := l.state.NodeRemoved(id); got != want {
			t.Errorf("%s is removed: %t", id, got)
		}
	}
}
