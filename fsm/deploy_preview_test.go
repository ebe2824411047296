package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// openSource requests that the previews of a deployment may open a data source.
func (l *lab) openSource(who, id, source string) fsm.Result {
	l.t.Helper()
	return l.submit(who, &pb.RecordActionCommand{Action: fsm.OpenSource, Object: id, Detail: source, Reason: "db.example.org:5432"})
}

func TestReplayDataSourcesAreOpenedByWhoMayApprove(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) {
		m.Contributors = []*pb.ContributorValue{{Name: "ann", Role: "author"}}
	})
	// In format 1 it is refused with the same text as by older builds.
	l.refused(l.openSource("bea", id, "db"), fsm.ClassInvalid, "bad_action")
	l.raise(secondFormat)

	l.refused(l.openSource("ann", id, "db"), fsm.ClassDenied, "contributor")
	l.refused(l.openSource("bea", "production-none", "db"), fsm.ClassNotFound, "unknown_deployment")
	if opened := l.state.OpenedSources(id); opened != nil {
		t.Fatalf("%q are open", opened)
	}
	l.ok(l.openSource("bea", id, "db"))
	if r := lastAudit(l); r.Actor != "bea" || r.Environment != "production" || r.Object != id || r.Detail != "db" || r.Reason != "db.example.org:5432" {
		t.Errorf("on record is %+v", r)
	}
	l.ok(l.openSource("bea", id, "archive"))
	l.ok(l.openSource("cyd", id, "db"))
	if opened := l.state.OpenedSources(id); !slices.Equal(opened, []string{"archive", "db"}) {
		t.Errorf("%q are open", opened)
	}
	// The permission is for this deployment only, and only while it waits.
	l.advance(second)
	next := l.commit("production", "c2")
	if opened := l.state.OpenedSources(next); opened != nil {
		t.Errorf("of the next one %q are open", opened)
	}
	l.is(id, fsm.Superseded)
	if opened := l.state.OpenedSources(id); opened != nil {
		t.Errorf("of one that does not wait %q are open", opened)
	}
	l.refused(l.openSource("bea", id, "db"), fsm.ClassPrecondition, "wrong_state")
}

// The sources that were opened for a preview count for the wait in which somebody opened them.
func TestOpenedSourcesOfNothing(t *testing.T) {
	if got := newLab(t).state.OpenedSources("production-1"); !slices.Equal(got, nil) {
		t.Errorf("an unknown deployment has the open sources %q", got)
	}
}

func TestSourceIsOpenedForOneDeploymentOnly(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)), environment("staging", approvers(1)))
	production := l.commit("production", "c1")
	staging := l.commit("staging", "c1")

	l.ok(l.openSource("approver", staging, "db"))

	l.is(production, fsm.AwaitingApproval)
	if opened := l.state.OpenedSources(production); opened != nil {
		t.Errorf("the preview of production may open %q, which was opened for staging", opened)
	}
}
