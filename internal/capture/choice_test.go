package capture

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// wantChosen fails the test unless a choice serves the table from a capture. The id "" means that it needs a new one.
func (l *lab) wantChosen(choice Choice, id string) {
	l.t.Helper()
	waits := id == "" && !choice.urgent // a rollback is activated without a capture
	if got := choice.Binding()[tableName].ID; got != id || (len(choice.Missing()) > 0) != waits {
		l.t.Errorf("the choice is %q and lacks %d tables, want %q", got, len(choice.Missing()), id)
	}
}

func (l *lab) forDeployment(d *fsm.Deployment) Choice {
	l.t.Helper()
	return l.must(ForDeployment(nil, l.state(), d))
}

func (l *lab) forRollback(target *fsm.Deployment) Choice {
	l.t.Helper()
	return l.must(ForRollback(nil, l.state(), l.env(), target))
}

func (l *lab) forRestore(saved *fsm.State) Choice {
	l.t.Helper()
	return l.must(ForRestore(nil, l.state(), saved, saved.Environment(environment)))
}

func TestDeploymentUsesThePublishedCaptureIfThatServes(t *testing.T) {
	l := newLab(t)
	l.deploy(version{columns: "name phone"})
	l.wantChosen(l.forDeployment(l.commit(version{columns: "name"})), l.published())
}

// I27: a commit does not bring the rows of an earlier capture back.
func TestDeploymentIgnoresEarlierCaptures(t *testing.T) {
	l := newLab(t)
	l.deploy(version{columns: "name phone"})
	l.deploy(version{columns: "name"})
	l.load()
	l.wantChosen(l.forDeployment(l.commit(version{columns: "phone"})), "")
}

// I27: the capture of a deployment counts only once it is approved.
func TestDeploymentUsesItsOwnCaptureAfterApproval(t *testing.T) {
	l := newLab(t)
	d := l.commit(version{})
	own := l.read(l.forDeployment(d).Missing()[0], d.ID, fsm.High)
	l.wantChosen(l.forDeployment(d), "")

	l.Call(&pb.Payload{Command: &pb.Payload_ApproveCapture{ApproveCapture: &pb.ApproveCaptureCommand{CaptureId: own}}})
	l.wantChosen(l.forDeployment(d), own)

	other := *d
	other.ID = "another deployment of the same version"
	l.wantChosen(l.forDeployment(&other), "")
}

func TestRollbackUsesTheNewestCaptureThatServes(t *testing.T) {
	l := newLab(t)
	target := l.deploy(version{columns: "name phone"})
	newest := l.load()
	l.deploy(version{columns: "name"})
	l.wantChosen(l.forRollback(target), newest)
	l.load()
	l.wantChosen(l.forRollback(target), newest)
}

// I27: rows that somebody rolled back do not return with the rollback of a deployment.
func TestRollbackSkipsRolledBackCaptures(t *testing.T) {
	l := newLab(t)
	l.deploy(version{columns: "name"})
	withoutPhone := l.published()
	target := l.deploy(version{columns: "name phone"})
	l.deploy(version{columns: "name", more: "description: Without phone numbers"})
	l.rollBackRows(withoutPhone)
	l.wantChosen(l.forRollback(target), "")
}

func TestRollbackAndRestoreKeepCapturesAndApprovalsOn(t *testing.T) {
	for _, earlier := range []string{"null", "{}"} {
		l := newLab(t)
		target := l.deploy(version{capture: earlier})
		saved := l.state()
		l.deploy(version{capture: "{approval: always}"})
		for name, choice := range map[string]Choice{"rollback": l.forRollback(target), "restore": l.forRestore(saved)} {
			if len(choice.Tables) != 1 || !choice.Tables[0].Settings.ApproveAlways {
				t.Errorf("a %s to capture: %s has the tables %+v", name, earlier, choice.Tables)
			}
		}
	}
}

func TestRestorePrefersPresentCaptures(t *testing.T) {
	l := newLab(t)
	l.deploy(version{})
	saved := l.state()
	inBackup := l.published()
	present := l.load()
	l.wantChosen(l.forRestore(saved), present)

	recovered := newLab(t)
	recovered.wantChosen(recovered.forRestore(saved), inBackup)
}

// I27: a backup does not know that its capture was rolled back later.
func TestRestoreSkipsCapturesThatWereRolledBackSince(t *testing.T) {
	l := newLab(t)
	l.deploy(version{columns: "name"})
	withoutPhone := l.published()
	l.deploy(version{columns: "name phone"})
	saved := l.state()
	l.deploy(version{columns: "name", more: "description: Without phone numbers"})
	l.rollBackRows(withoutPhone)
	l.wantChosen(l.forRestore(saved), "")
}
