package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The backup has no record of an environment that was added later. If that has served nothing, the restore keeps none either.
func TestRestoreKeepsPausesBesideAnEnvironmentThatTheBackupLacks(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	backup := l.save()
	both := settings(environment("production", plainPolicy()), environment("preview", plainPolicy()))
	l.ok(l.submit("admin", &pb.SetSettings{Settings: both}))
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "an incident"}))

	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
	if pause := l.env("production").Pause; pause == nil || pause.Reason != "an incident" {
		t.Errorf("the pause of production became %+v", pause)
	}
	l.replayed()
}
