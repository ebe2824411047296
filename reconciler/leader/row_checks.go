package leader

import (
	"context"
	"strconv"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// rowCheck is the result of the checks of the database layers that an operation changes. It is not replicated: a new
// leader runs them again.
type rowCheck struct {
	operation uint64
	failures  []string
}

// rowsPass reports whether a staged version may be activated as far as its rows are concerned. If not, it requests the
// checks or records their failure. A rollback is never checked.
func rowsPass(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) bool {
	if in.rowChecks == nil || op.Kind != fsm.Deploy {
		return true
	}
	result := in.rowChecks[env.Name]
	switch {
	case result.operation != op.ID:
		d.Reviews = append(d.Reviews, rowReview(env))
	case len(result.failures) > 0:
		m := &pb.RecordStaging{Environment: env.Name, ExpectedSequence: env.Sequence, Operation: op.ID, FailedChecks: limitProblems(result.failures)}
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: m}})
	default:
		return true
	}
	return false
}

func rowReview(env *fsm.Environment) Review {
	return Review{Branch: env.Branch, kind: reviewRows, environment: env.Name, object: strconv.FormatUint(env.Operation.ID, 10)}
}

func (l *controlLoop) checkRows(ctx context.Context, r Review) func() {
	state := l.Store.State()
	env := state.Environment(r.environment)
	if env == nil || env.Operation == nil || rowReview(env) != r {
		return func() {}
	}
	result := rowCheck{operation: env.Operation.ID, failures: l.CheckRows(ctx, state, env)}
	if ctx.Err() != nil {
		return nil
	}
	return func() {
		if result.operation > l.decider.rowChecks[env.Name].operation {
			l.decider.rowChecks[env.Name] = result
		}
	}
}
