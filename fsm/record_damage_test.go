package fsm

import (
	"errors"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// incomplete returns a change of a state in which some records are missing, although no command removes them. A node that
// ended there would end on all others, too.
func incomplete(deployments []string, contents ...string) *change {
	c := newChange(New(), Entry{Index: 9}, &pb.Envelope{})
	c.nodes.put(&Node{ID: "a", Incarnation: "a1", Available: true, Voter: true})
	for _, id := range deployments {
		c.deployments.put(&Deployment{ID: id, Environment: "production", Digest: id, State: Completed, EverCompleted: true})
	}
	for _, digest := range contents {
		c.versions.put(&Version{Digest: digest, Refs: 1})
	}
	c.environments.put(&Environment{Name: "production", Sequence: 1, LastActivation: 3, Active: &Active{Index: 3, DeploymentID: "active", Digest: "active"}})
	return c
}

func refusedAs(err error, reason Code) bool {
	refusal, ok := errors.AsType[*Refusal](err)
	return ok && refusal.Reason == reason
}

func TestMissingRecordsEndNoNode(t *testing.T) {
	for name, c := range map[string]*change{
		"no record of the deployment": incomplete(nil, "active"), "no content": incomplete([]string{"active"}),
	} {
		env := *c.environments.get("production")
		if c.reactivate(&env) {
			t.Errorf("%s: a restored backup activates it", name)
		}
		env.Operation = &Operation{ID: 5, Phase: Activating, TargetID: "active", Digest: "active", Participants: []Participant{{NodeID: "a", Incarnation: "a1", Staged: AnswerYes}}}
		c.environments.put(&env)
		if _, err := c.activate(&pb.Activate{Environment: "production", ExpectedSequence: 1, Operation: 5, Voters: []string{"a"}}); !refusedAs(err, "no_content") {
			t.Errorf("%s: it is activated: %v", name, err)
		}
	}
	c := incomplete([]string{"earlier"}, "earlier")
	if _, err := c.rollback(&pb.RollbackCommand{Environment: "production", ToDeploymentId: "earlier", Reason: "wrong"}); !refusedAs(err, "no_record") {
		t.Errorf("a rollback from what has no record: %v", err)
	}
	if _, err := c.removeData(&pb.RemoveData{Sha256: strings.Repeat("a", 64), Reason: "secret"}); err != nil {
		t.Errorf("the removal of a file, without the content that is active: %v", err)
	}
	if (&Deployment{}).ForbidsAuthors() {
		t.Error("a deployment without a policy forbids authors")
	}
}

// Who removed a file, and why, is on record for longer than the versions that had it.
func TestRecordsOfRemovedFilesStay(t *testing.T) {
	c := incomplete(nil)
	c.dataFiles.put(&DataFile{SHA256: "removed", Refs: 1, RemovedAtMs: 1, RemovedBy: "ann"})
	c.dropVersion(&Version{Digest: "old", Data: []string{"missing", "removed"}})
	if f := c.dataFiles.get("removed"); f == nil || f.RemovedBy != "ann" {
		t.Errorf("%+v", f)
	}
}

// A deployment that would go where it cannot go shows a defect of this build, with which no node may continue.
func TestImpossibleMovesAreFatal(t *testing.T) {
	err := incomplete(nil).move(&Deployment{ID: "d", State: Completed}, Applying, "again")
	if fatal, ok := errors.AsType[*FatalError](err); !ok || fatal.Index != 9 {
		t.Error(err)
	}
}
