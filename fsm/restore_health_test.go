package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I5: a restore verifies nothing, so it must not turn a version that failed into one that a gate accepts.
func TestReplayRestoreKeepsAFailedVersionUnhealthy(t *testing.T) {
	failVerification := func(l *lab) string {
		id := l.commit("production", "broken")
		l.bring("production", id)
		l.ok(l.finish("production", "a: no", "b", "c"))
		return id
	}
	for name, test := range map[string]struct {
		// prepare returns the active deployment, which has not passed its verification.
		prepare func(*lab) string
		// stateInFormat7 is the expected state of that deployment after a restore in format 7.
		stateInFormat7 fsm.DeploymentState
		// rollsBack says that there is a version to return to.
		rollsBack bool
	}{
		"nothing to roll back to": {failVerification, fsm.Failed, false},
		"during a retry": {func(l *lab) string {
			id := failVerification(l)
			l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: id}))
			l.ok(l.lead(l.replanning(id)))
			l.ok(l.begin("production", id))
			return id
		}, fsm.Completed, false},
		"during an automatic rollback": {func(l *lab) string {
			l.deploy("production", "good")
			return failVerification(l)
		}, fsm.Completed, true},
		"during a manual rollback": {func(l *lab) string {
			l.deploy("production", "good")
			id := l.commit("production", "suspect")
			l.bring("production", id)
			l.ok(l.rollback("production", ""))
			return id
		}, fsm.Completed, true},
	} {
		restoreIn := func(t *testing.T, version uint32) (*lab, string) {
			t.Helper()
			l := newLab(t)
			l.raise(version)
			id := test.prepare(l)
			l.ok(l.restore(l.bringBackup(l.save(), 5000), false))
			l.serves("production", id)
			return l, id
		}
		t.Run(name, func(t *testing.T) {
			l, id := restoreIn(t, format.RestoredHealth)
			l.is(id, fsm.Failed)
			if env := l.env("production"); env.Health != fsm.Unhealthy || env.HealthMessage == "" {
				t.Errorf("the environment is %s: %q", env.Health, env.HealthMessage)
			}
			if test.rollsBack {
				l.ok(l.rollback("production", ""))
				l.run("production", "")
				l.is(id, fsm.RolledBack)
			}
		})
		t.Run(name+", in format 7", func(t *testing.T) {
			l, id := restoreIn(t, format.RestoredHealth-1)
			l.is(id, test.stateInFormat7)
			if health := l.env("production").Health; health != fsm.Healthy {
				t.Errorf("the environment is %s, but 0.7.0 computes Healthy", health)
			}
		})
	}
}
