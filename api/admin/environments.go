package admin

import (
	"context"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// environments is the EnvironmentService.
type environments struct {
	pb.UnimplementedEnvironmentServiceServer
	*core
}

// ListEnvironments returns all environments of the settings, and those that are retired and still served, by name.
func (s *environments) ListEnvironments(ctx context.Context, r *pb.ListEnvironmentsRequest) (*pb.ListEnvironmentsResponse, error) {
	visible, err := s.mayRead(ctx, "")
	if err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	response := &pb.ListEnvironmentsResponse{AppliedIndex: state.Index(), Freeze: pauseMessage(state.Meta().Freeze)}
	for e := range state.Environments() {
		if !e.Retired && visible(e.Name) {
			response.Environments = append(response.Environments, s.environmentStatus(state, e))
		}
	}
	response.RetiredEnvironments = retiredEnvironments(state, visible)
	return response, nil
}

// GetEnvironment returns one environment, also one that the settings name no longer.
func (s *environments) GetEnvironment(ctx context.Context, r *pb.GetEnvironmentRequest) (*pb.GetEnvironmentResponse, error) {
	var c check
	c.name("name", r.GetName())
	c.optionalName("commit", r.GetCommit())
	c.optionalName("digest", r.GetDigest())
	if err := c.err(); err != nil {
		return nil, err
	}
	if _, err := s.mayRead(ctx, r.GetName()); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	e, err := findEnvironment(state, r.GetName())
	if err != nil {
		return nil, err
	}
	response := &pb.GetEnvironmentResponse{
		Environment: s.environmentStatus(state, e), AppliedIndex: state.Index(), Freeze: pauseMessage(state.Meta().Freeze),
	}
	response.BroughtBy = deploymentMessage(state, broughtBy(state, e, r.GetCommit()))
	response.DigestRolledBack = r.GetDigest() != "" && state.WasRolledBack(e, r.GetDigest())
	behind := s.nodesBehind(ctx, state, e, r.GetReplicasBehindActivation())
	response.VotersBehind = behind.voters
	response.ReplicasBehind = behind.replicas
	response.NodesUnconfirmed = behind.all
	if r.GetIncludeConfiguration() {
		response.Configuration = s.configuration(state, e)
	}
	return response, nil
}

// ListActivations returns what an environment served, the newest first.
func (s *environments) ListActivations(ctx context.Context, r *pb.ListActivationsRequest) (*pb.ListActivationsResponse, error) {
	var c check
	c.name("environment", r.GetEnvironment())
	if err := c.err(); err != nil {
		return nil, err
	}
	if _, err := s.mayRead(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	list := withFilters(r, "activations", r.GetEnvironment())
	before, err := position(r.GetPageToken(), ^uint64(0), list...)
	if err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	if _, err := findEnvironment(state, r.GetEnvironment()); err != nil {
		return nil, err
	}
	all := state.ActivationsBefore(r.GetEnvironment(), before)
	messages, last, more := page(all, pageSize(r.GetPageSize()), activationMessage)
	response := &pb.ListActivationsResponse{Activations: messages, AppliedIndex: state.Index()}
	if more {
		response.NextPageToken = pageToken(last.Index, list...)
	}
	return response, nil
}
