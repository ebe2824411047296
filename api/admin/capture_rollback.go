package admin

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// rollbackChoiceTime limits the comparisons by which a rollback finds its target, so that they do not delay an emergency.
const rollbackChoiceTime = 5 * time.Second

// RollbackCapture publishes the rows of an earlier capture again.
func (s *captures) RollbackCapture(ctx context.Context, r *pb.RollbackCaptureRequest) (*pb.RollbackCaptureResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.name("layer", r.GetLayer())
	c.optionalName("from_id", r.GetFromId())
	c.optionalName("to_id", r.GetToId())
	c.optionalName("actor", r.GetActor())
	c.reason(r.GetReason())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.stateForChange(ctx, r.GetEnvironment(), Approver)
	if err != nil {
		return nil, err
	}
	subject, err := s.findCaptured(state, r.GetEnvironment(), r.GetLayer())
	if err != nil {
		return nil, err
	}
	if subject.Active == nil {
		return nil, notServed(r.GetLayer(), "commit it again, or undo that change with honua deployment rollback")
	}
	command := &pb.RollbackCaptureCommand{
		Environment: r.GetEnvironment(), Table: subject.Active.Name, Reason: r.GetReason(), FromId: r.GetFromId(), ToId: r.GetToId(),
	}
	if err := s.completeRollback(ctx, state, subject.Active, r.GetRequestId(), command); err != nil {
		return nil, err
	}
	result, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(), payload: &pb.Payload{Command: &pb.Payload_RollbackCapture{RollbackCapture: command}},
	})
	if err != nil {
		return nil, err
	}
	return &pb.RollbackCaptureResponse{
		Capture: captureMessage(state, state.Capture(result.CaptureID())), AppliedIndex: state.Index(),
		RelatedTables: subject.Active.Related(state, r.GetEnvironment()),
	}, nil
}

// completeRollback sets the target of a rollback that names none. The state machine cannot read captures, so it would choose
// one that differs only in hidden rows or columns.
func (s *captures) completeRollback(
	ctx context.Context, state *fsm.State, table *capture.Table, requestID string, command *pb.RollbackCaptureCommand,
) error {
	served := state.CapturedTable(command.GetEnvironment(), table.Name).Published()
	named := state.Capture(command.GetToId())
	var repeated *fsm.Capture
	if first := state.Request(requestID); first != nil {
		repeated = state.Capture(first.Result.CaptureID())
	}
	switch {
	case repeated == nil && named != nil && named.Environment == command.GetEnvironment() && table.Mismatch(named) == capture.OtherDatabase:
		return &problem{failure: Precondition, reason: fsm.CodeDoesNotServe, message: fmt.Sprintf(
			"capture %s was read from another database, or with another role: roll the environment back instead", command.GetToId())}
	case command.GetToId() != "":
	case repeated != nil: // a retry has to send the same command, whichever node it reaches (I3)
		command.FromId = cmp.Or(command.GetFromId(), repeated.Base)
		command.ToId = repeated.RollbackTo
	case cmp.Or(command.GetFromId(), served) != served: // the state machine refuses that
	default:
		ctx = scheduler.WithRequester(ctx, scheduler.Requester{Environment: command.GetEnvironment(), Priority: scheduler.Rollback})
		ctx, cancel := context.WithTimeout(ctx, rollbackChoiceTime)
		defer cancel()
		target := table.RollbackTarget(state, command.GetEnvironment(), s.features(ctx))
		if target == nil {
			return &problem{failure: Precondition, reason: fsm.CodeNoTarget, message: fmt.Sprintf(
				"table %s has no earlier capture that is retained, serves its layers, and gives readers other features. "+
					"If the wrong rows came with a commit that changed a column, the table or the role, run honua deployment rollback -e %s",
				table.Name, command.GetEnvironment())}
		}
		command.FromId = served
		command.ToId = target.ID
	}
	return nil
}
