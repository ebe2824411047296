package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func auditHashes(s *fsm.State) (hashes [][32]byte) {
	for r := range s.Audit(0) {
		hashes = append(hashes, r.Hash)
	}
	return hashes
}

// continues reports whether the audit log of `s` is intact, and starts with all audit records of `earlier`, followed by
// the record of a restore.
func continues(s, earlier *fsm.State) bool {
	before := auditHashes(earlier)
	after := auditHashes(s)
	if len(after) <= len(before) || !slices.Equal(after[:len(before)], before) || !fsm.VerifyAudit(s).Intact {
		return false
	}
	return slices.Collect(s.Audit(0))[len(before)].Action == "cluster.restore"
}

// I16
func TestReplayRestoreKeepsTheAuditLogOfAClusterThatHasServed(t *testing.T) {
	for enabled, keeps := range map[uint32]bool{format.AppendOnlyAudit - 1: false, format.AppendOnlyAudit: true} {
		l := newLab(t)
		l.deploy("production", "one")
		l.raise(enabled)
		saved := l.state
		file := l.save()
		l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "after the backup"}))
		digest := l.bringBackup(file, 1000)
		present := l.state
		l.ok(l.restore(digest, false))
		if continues(l.state, present) != keeps || continues(l.state, saved) == keeps {
			t.Errorf("format %d: the chain continues the present one: %t, and that of the backup: %t",
				enabled, continues(l.state, present), continues(l.state, saved))
		}
		l.replayed()
	}
}

// I16
func TestRestoreIntoANewClusterContinuesTheAuditLogOfTheBackup(t *testing.T) {
	from := newLab(t)
	from.deploy("production", "one")
	l := newLab(t)
	l.ok(l.restore(l.bringBackup(from.save(), 1000), false))
	if !continues(l.state, from.state) {
		t.Error("the chain does not continue that of the backup")
	}
}
