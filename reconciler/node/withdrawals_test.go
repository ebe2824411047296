package node

import (
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRollbackIsServedOnceItIsActivatedOrItsLayersAreWithheld(t *testing.T) {
	for _, activates := range []bool{true, false} {
		l := newLab(t)
		now := time.UnixMilli(l.store.State().Now())
		l.alter = func(c *Config) {
			c.Now = func() time.Time { return now }
		}
		n := l.open()
		for _, layer := range []string{"roads", "rivers"} {
			l.begin("points.geojson", layer)
			l.activate()
			l.finish()
		}
		l.catchUp(n)
		l.decide("ann", &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: l.focus, Reason: "wrong"}}})
		l.beginRecorded("")
		l.activate()
		rollback := l.index
		if got := n.Rank().Withdrawal; got != 0 {
			t.Errorf("the node still serves the layer, and reports %d", got)
		}
		if activates {
			l.catchUp(n)
		} else {
			now = now.Add(time.Hour)
		}
		if got := n.Rank().Withdrawal; got != rollback {
			t.Errorf("activates: %t: the node reports %d, want %d", activates, got, rollback)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}
