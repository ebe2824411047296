package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRestoreEndsOnlyThePauseOfANewCluster(t *testing.T) {
	for _, test := range []struct {
		format uint32
		reason string
		stays  bool
	}{
		{fsm.FourthFormat, fsm.StartPausedReason, false},
		{fsm.FourthFormat, "look first", true},
		{fsm.ThirdFormat, fsm.StartPausedReason, true}, // I11: as in earlier builds
	} {
		l := newLab(t, environment("production", plainPolicy()))
		l.knows(test.format, "a", "b", "c")
		l.ok(l.lead(&pb.RaiseFormat{Format: test.format}))
		backup := l.save()
		l.ok(l.lead(&pb.PauseCommand{All: true, Reason: test.reason}))
		l.ok(l.restore(l.bringBackup(backup, 1000), false))
		if freeze := l.state.Meta().Freeze; (freeze != nil) != test.stays {
			t.Errorf("%+v: after the restore %+v", test, freeze)
		}
	}
}
