package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// retirement is the RetirementService.
type retirement struct {
	pb.UnimplementedRetirementServiceServer
	*core
}

// RemoveEnvironment stops serving a retired environment.
func (s *retirement) RemoveEnvironment(ctx context.Context, r *pb.RemoveEnvironmentRequest) (*pb.RemoveEnvironmentResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.optionalName("actor", r.GetActor())
	c.text("reason", r.GetReason())
	if err := c.err(); err != nil {
		return nil, err
	}
	if err := s.permit(ctx, AllEnvironments, Admin); err != nil {
		return nil, err
	}
	command := &pb.RemoveEnvironment{Environment: r.GetEnvironment(), Reason: r.GetReason()}
	_, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(),
		payload: &pb.Payload{Command: &pb.Payload_RemoveEnvironment{RemoveEnvironment: command}},
	})
	if err != nil {
		return nil, err
	}
	return &pb.RemoveEnvironmentResponse{AppliedIndex: state.Index()}, nil
}

// retiredEnvironments returns the visible environments that are retired and still served.
func retiredEnvironments(state *fsm.State, visible func(string) bool) (list []*pb.Environment) {
	for _, name := range state.RetiredEnvironments() {
		if !visible(name) {
			continue
		}
		e := state.Environment(name)
		if e == nil { // a restore before format 7 has dropped its record
			e = &fsm.Environment{Name: name}
		}
		list = append(list, environmentMessage(state, e, nil))
	}
	return list
}
