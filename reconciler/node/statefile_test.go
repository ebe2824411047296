package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// The fields and spellings of a deployment in a state file, which scripts read.
func TestDeploymentInAStateFile(t *testing.T) {
	d := &fsm.Deployment{
		ID: "production-20260102-030405", Environment: "production", Commit: "c1", Branch: "main", Author: "Ann", Message: "why",
		State: fsm.Applying, Phase: fsm.RollingBack, Health: fsm.Progressing, InitiatedBy: "GitWatcher", Error: "no answer",
		Created: 1000, Started: 2000, Updated: 3000, CompletedAt: 4000,
		History: []fsm.Transition{{To: fsm.Pending, At: 1000, Message: "recorded"}, {From: fsm.Pending, To: fsm.Applying, Phase: fsm.Staging, At: 2000, Message: "attempt 1"}},
	}
	const head = `{"id":"production-20260102-030405","environment":"production","commit":"c1","branch":"main","author":"Ann","message":"why",` +
		`"state":"Applying","phase":"RollingBack","health":"Progressing","syncStatus":"Syncing",` +
		`"startedAt":"1970-01-01T00:00:02.000Z","updatedAt":"1970-01-01T00:00:03.000Z","completedAt":"1970-01-01T00:00:04.000Z",` +
		`"initiatedBy":"GitWatcher","errorMessage":"no answer"`
	const history = `,"stateHistory":[{"from":null,"to":"Pending","timestamp":"1970-01-01T00:00:01.000Z","message":"recorded"},` +
		`{"from":"Pending","to":"Applying","phase":"Staging","timestamp":"1970-01-01T00:00:02.000Z","message":"attempt 1"}]`
	for whole, want := range map[bool]string{true: head + history + "}", false: head + "}"} {
		if got, err := json.Marshal(deploymentView(d, whole)); err != nil || string(got) != want {
			t.Errorf("%s\nis not\n%s\n%v", got, want, err)
		}
	}
	d.Started = 0
	if at := deploymentView(d, false).StartedAt; at == nil || *at != "1970-01-01T00:00:01.000Z" {
		t.Errorf("before it is applied it started when it was recorded, not %v", at)
	}
}

// An approval file has a state for each way in which the wait for approval can end.
func TestStatesOfAnApproval(t *testing.T) {
	bea := []fsm.Approval{{Approver: "bea"}}
	for want, d := range map[string]fsm.Deployment{
		"Pending":    {State: fsm.AwaitingApproval, Required: 2, Approvals: bea},
		"Overridden": {State: fsm.Pending, Required: 2, Overridden: true},
		"Approved":   {State: fsm.Completed, Required: 1, Approvals: bea},
		"Rejected":   {State: fsm.Failed, Required: 1, ReasonCode: "rejected"},
		"Expired":    {State: fsm.Failed, Required: 2, ReasonCode: "approval_timeout", Approvals: bea},
		"Superseded": {State: fsm.Superseded, Required: 1},
		"Cancelled":  {State: fsm.Failed, Required: 2, ReasonCode: "cancelled", Approvals: bea},
	} {
		if got := approvalState(&d); got != want {
			t.Errorf("%+v is %s, not %s", d, got, want)
		}
	}
}

// If a commit changes many environments, the file of each is written when its deployment has ended, not at every step.
// One that does not end soon is shown too, after viewInterval.
func TestBurstWritesFinishedDeployments(t *testing.T) {
	var names []string
	for i := range 2 * viewBatch {
		names = append(names, fmt.Sprintf("env-%02d", i))
	}
	l := newLabOf(t, names...)
	n := l.open()
	defer n.Close()
	for _, l.focus = range names {
		l.begin("points.geojson", "cities")
	}
	due, later := n.views.due(l.store.State())
	if len(due) != 0 || !later {
		t.Fatalf("%d files are due while all deployments are under way, later: %v", len(due), later)
	}
	l.focus = names[7]
	l.activate()
	l.finish()
	due, _ = n.views.due(l.store.State())
	if len(due) != 1 || due[0].Name != names[7] {
		t.Errorf("%d files are due, not the one of the deployment that ended", len(due))
	}
	for name, since := range n.views.behind {
		n.views.behind[name] = since.Add(-viewInterval)
	}
	due, later = n.views.due(l.store.State())
	if len(due) != len(names) || later {
		t.Errorf("%d files are due after %v", len(due), viewInterval)
	}
}

func TestApprovalFileIsWhole(t *testing.T) {
	text, err := renderApproval(&fsm.Deployment{
		ID: "d1", Environment: "production", Commit: "c2", PreviousCommit: "c1", Rewritten: true, RewrittenAway: []string{"c1 lost"},
		State: fsm.Failed, ReasonCode: "rejected", Error: "no", Required: 3, ApprovalReasons: []string{"force_push"}, AwaitingSince: 1000, Updated: 4000,
		Approvals: []fsm.Approval{{Approver: "ann", At: 2000, Comment: "fine"}, {Approver: "bob", At: 3000}},
	})
	var got bytes.Buffer
	if err != nil || json.Compact(&got, text) != nil {
		t.Fatalf("%s: %v", text, err)
	}
	for _, want := range []string{
		`{"deploymentId":"d1","environment":"production","commit":"c2","state":"Rejected","responder":"bob","respondedAt":"1970-01-01T00:00:04.000Z","reason":"no",`,
		`"requestedAt":"1970-01-01T00:00:01.000Z",`,
		`"requiredApprovers":3,"reasons":["force_push"],"previousCommit":"c1","rewritten":true,"rewrittenAway":["c1 lost"],`,
		`"approvals":[{"approver":"ann","at":"1970-01-01T00:00:02.000Z","comment":"fine"},{"approver":"bob","at":"1970-01-01T00:00:03.000Z"}]}`,
	} {
		if !strings.Contains(got.String(), want) {
			t.Errorf("%s\nlacks\n%s", &got, want)
		}
	}
}

func TestStateFileOfAnEnvironment(t *testing.T) {
	l := newLab(t)
	l.begin("points.geojson", "cities")
	l.activate()
	l.finish()
	env := l.environment()
	env.LatestCommit = "c2"
	env.HealthMessage = "slow"
	env.LastPoll = 1000
	content, err := renderState(l.store.State(), env)
	var got struct {
		LatestCommit, HealthMessage, SyncStatus, LastUpdated string
		LastSuccessfulDeployment                             struct{ ID string }
	}
	if err = errors.Join(err, json.Unmarshal(content, &got)); err != nil || got.LatestCommit != "c2" || got.HealthMessage != "slow" || got.SyncStatus != "OutOfSync" ||
		!strings.HasPrefix(got.LastUpdated, "1970-01-01T00:00:01") || got.LastSuccessfulDeployment.ID != env.Active.DeploymentID {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestFirstOfTheFilesThatCannotBeWrittenIsReported(t *testing.T) {
	v := &views{node: &Node{}, failed: map[string]string{}}
	for i, step := range [][3]string{{"b", "2", "2"}, {"a", "1", "1"}, {"c", "3", "1"}, {"a", "4", "2"}, {"b", "", "3"}, {"c", "", "4"}, {"a", "", ""}} {
		var err error
		if step[1] != "" {
			err = errors.New(step[1])
		}
		v.note(step[0], err)
		if v.node.Unwritten() != step[2] {
			t.Errorf("step %d: %q", i, v.node.Unwritten())
		}
	}
}
