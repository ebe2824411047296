package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// said collects what a node logs.
type said struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (s *said) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func (s *said) has(parts ...string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for line := range strings.Lines(s.text.String()) {
		found := true
		for _, part := range parts {
			found = found && strings.Contains(line, part)
		}
		if found {
			return true
		}
	}
	return false
}

// A deployment that waits for approval is logged with the command that approves it. The logged duration of a deployment
// is that of all its steps, as in the metric, not that of the last one.
func TestAuditEventsAreLogged(t *testing.T) {
	l := newLab(t)
	n := l.open()
	var log said
	n.config.Logger = slog.New(slog.NewTextHandler(&log, nil))
	stop := l.run(n)
	defer stop()
	l.deploy(n)
	first := l.environment().Active.DeploymentID
	d := l.store.State().Deployment(first)
	eventually(t, func() bool {
		return log.has(fmt.Sprintf("Successfully completed reconciliation for environment 'my-env' in %dms", d.CompletedAt-d.Started))
	})

	asks := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: labEnvironment, Branch: "main", Policy: &pb.PolicyValue{
		RequiresApproval: true, MinimumApprovers: 1, Canonical: []byte("{}"),
	}}}}
	l.lead(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: asks}}})
	waiting := l.record("points.geojson", "cities", "towns")
	eventually(t, func() bool { return log.has("level=INFO", "honua deployment approve "+waiting, "requires_approval") })

	// Whoever edits the approval file wants to approve, so the warning names the command too.
	file := filepath.Join(n.config.ApprovalDirectory, waiting+".json")
	eventually(t, func() bool { return os.Remove(file) == nil })
	eventually(t, func() bool {
		n.inspectFiles(t.Context(), labEnvironment)
		return log.has("level=WARN", msgDrift, "honua deployment approve "+waiting)
	})
}

// Only the end of a deployment is logged as one, not a rollback to it.
func TestEndsOfDeployments(t *testing.T) {
	step := func(from, to fsm.DeploymentState, at int64) *fsm.Deployment {
		return &fsm.Deployment{Started: 40, History: []fsm.Transition{{From: from, To: to, At: at}}}
	}
	for name, test := range map[string]struct {
		d    *fsm.Deployment
		want bool
	}{
		"it completed":         {step(fsm.Applying, fsm.Completed, 100), true},
		"at another time":      {step(fsm.Applying, fsm.Completed, 99), false},
		"a rollback to it":     {step(fsm.RolledBack, fsm.Completed, 100), false},
		"it failed":            {step(fsm.Applying, fsm.Failed, 100), false},
		"its record is gone":   {nil, false},
		"it never did a thing": {&fsm.Deployment{}, false},
	} {
		if took, ok := reconciled(test.d, 100); ok != test.want || (ok && took != 60) {
			t.Errorf("%s: %t after %d ms", name, ok, took)
		}
	}
}
