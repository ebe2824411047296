package leader

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/captures"
)

// openCaptures creates the control loop for captured tables, if this leader can read databases and store files.
func (l *Leader) openCaptures() error {
	c := &l.config
	if c.Comparer.Registry == nil {
		return nil
	}
	controller, err := captures.New(captures.Config{
		Store: c.Store, Proposer: c.Proposer, Voters: c.Group.Voters, Files: c.Data, Comparer: c.Comparer, Versions: c.Versions,
		Now: c.Now, ClusterTime: c.ClusterTime, Logger: c.Logger,
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errConfig, err)
	}
	l.captures = controller
	return nil
}

// LastCaptureRead returns when this node last read a captured table, or zero.
func (l *Leader) LastCaptureRead(environment, table string) time.Time {
	if l.captures == nil {
		return time.Time{}
	}
	return l.captures.LastRead(environment, table)
}

// hasCaptures reports whether each captured table of a deployment that may start has a capture that serves it (I27). If not,
// the deployment stays Pending, and its tables are captured.
func hasCaptures(in Inputs, ready *fsm.Deployment, d *Decisions) bool {
	choice, err := capture.ForDeployment(in.versions, in.State, ready)
	if err != nil || len(choice.Missing()) == 0 {
		return true // staging reports a version that cannot be read
	}
	d.upcoming[ready.Environment] = ready.ID
	return false
}

// operationCaptures returns the captures with which an environment's operation is activated, or false if one is missing.
func operationCaptures(in Inputs, env *fsm.Environment) ([]*pb.CaptureUse, bool) {
	choice, err := capture.ForOperation(in.versions, in.State, env)
	if err != nil {
		return nil, true // the nodes cannot stage it either
	}
	return choice.Uses(), len(choice.Missing()) == 0
}

// changeLimitsOf returns the change limits of the version that an operation activates (I29).
func changeLimitsOf(in Inputs, env *fsm.Environment, op *fsm.Operation) []string {
	next, _ := in.versions.Stored(in.State, env.Name, op.Digest) // the nodes cannot stage a version that cannot be read
	return next.Model.LimitEntries()
}
