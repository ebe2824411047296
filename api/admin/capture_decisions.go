package admin

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxTakenLayers keeps a request within the size of a command.
const maxTakenLayers = 500

// stateForChange returns a linearizable state, after it has checked the caller's role in an environment and the format.
func (s *captures) stateForChange(ctx context.Context, environment string, least Role) (*fsm.State, error) {
	if err := s.permit(ctx, environment, least); err != nil {
		return nil, err
	}
	return s.readEnvironment(ctx, environment, pb.Consistency_CONSISTENCY_LINEARIZABLE)
}

// TakeCaptures requests that the leader read tables now.
func (s *captures) TakeCaptures(ctx context.Context, r *pb.TakeCapturesRequest) (*pb.TakeCapturesResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.optionalName("actor", r.GetActor())
	if len(r.GetLayers()) > maxTakenLayers {
		c.add("layers", "is limited to %d; leave it empty for all", maxTakenLayers)
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.stateForChange(ctx, r.GetEnvironment(), Deployer)
	if err != nil {
		return nil, err
	}
	command := &pb.RequestCapture{Environment: r.GetEnvironment()}
	for _, layer := range r.GetLayers() {
		subject, err := s.findCaptured(state, r.GetEnvironment(), layer)
		if err != nil {
			return nil, err
		}
		tables := subject.Readable(s.versions, state, state.Environment(r.GetEnvironment()))
		if len(tables) == 0 {
			return nil, notServed(layer, "its table is read when a commit that serves it again is approved")
		}
		for _, table := range tables {
			if !slices.Contains(command.GetTables(), table) {
				command.Tables = append(command.Tables, table)
			}
		}
	}
	result, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(), payload: &pb.Payload{Command: &pb.Payload_RequestCapture{RequestCapture: command}},
	})
	if err != nil {
		return nil, err
	}
	response := &pb.TakeCapturesResponse{Request: result.Value, AppliedIndex: state.Index()}
	for t := range state.CapturedTables(r.GetEnvironment()) {
		if t.Requested >= result.Value && (len(command.GetTables()) == 0 || slices.Contains(command.GetTables(), t.Name)) {
			response.Tables = append(response.Tables, t.Name)
		}
	}
	return response, nil
}

// decide executes a change about one capture, and returns the capture after it.
func (s *captures) decide(ctx context.Context, id string, ch change) (*pb.Capture, uint64, error) {
	if s.Store.State().Capture(id) == nil { // it may be new, and its environment decides the role
		state, err := s.read(ctx, pb.Consistency_CONSISTENCY_LINEARIZABLE)
		if err != nil {
			return nil, 0, err
		}
		if state.Capture(id) == nil {
			return nil, 0, unknown("capture", id, nil)
		}
	}
	_, state, err := s.execute(ctx, ch)
	if err != nil {
		return nil, 0, err
	}
	return captureMessage(state, state.Capture(id)), state.Index(), nil
}

// ApproveCapture counts one approver, or overrides what is missing.
func (s *captures) ApproveCapture(ctx context.Context, r *pb.ApproveCaptureRequest) (*pb.ApproveCaptureResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("id", r.GetId())
	c.optionalName("approver", r.GetApprover())
	c.text("comment", r.GetComment())
	c.override(r.GetOverride(), r.GetReason())
	if err := c.err(); err != nil {
		return nil, err
	}
	command := &pb.ApproveCaptureCommand{
		CaptureId: r.GetId(), Comment: r.GetComment(), Override: r.GetOverride(), ExpectedRevision: r.GetExpectedRevision(),
	}
	if r.GetOverride() {
		command.Comment = r.GetReason()
	}
	m, index, err := s.decide(ctx, r.GetId(), change{
		requestID: r.GetRequestId(), actor: r.GetApprover(), payload: &pb.Payload{Command: &pb.Payload_ApproveCapture{ApproveCapture: command}},
	})
	if err != nil {
		return nil, err
	}
	return &pb.ApproveCaptureResponse{Capture: m, AppliedIndex: index}, nil
}

// RejectCapture rejects a waiting capture.
func (s *captures) RejectCapture(ctx context.Context, r *pb.RejectCaptureRequest) (*pb.RejectCaptureResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("id", r.GetId())
	c.optionalName("approver", r.GetApprover())
	c.reason(r.GetReason())
	if err := c.err(); err != nil {
		return nil, err
	}
	command := &pb.RejectCaptureCommand{CaptureId: r.GetId(), Reason: r.GetReason()}
	m, index, err := s.decide(ctx, r.GetId(), change{
		requestID: r.GetRequestId(), actor: r.GetApprover(), payload: &pb.Payload{Command: &pb.Payload_RejectCapture{RejectCapture: command}},
	})
	if err != nil {
		return nil, err
	}
	return &pb.RejectCaptureResponse{Capture: m, AppliedIndex: index}, nil
}
