package admin

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxLayerNames limits the layers that one request names.
const maxLayerNames = 1000

// layers checks the layers of a request, and returns them as refusals name them.
func (c *check) layers(names []string) (folded []string) {
	if len(names) > maxLayerNames {
		c.add("layers", "has %d layers, at most %d are allowed", len(names), maxLayerNames)
		return nil
	}
	for _, name := range names {
		c.name("layers", name)
		folded = append(folded, model.Fold(name))
	}
	return folded
}

// checkFormat refuses a feature before the format that it needs is enabled.
func checkFormat(state *fsm.State, needed uint32, feature string) error { //nolint:unparam // each feature has a constant, and today they are equal
	if state.FormatEnabled(needed) {
		return nil
	}
	return &problem{
		failure: Precondition, reason: codeUpgradeUnfinished,
		message: fmt.Sprintf("%s needs format %d: upgrade every node, and run honua cluster finish-upgrade", feature, needed),
	}
}

// checkNarrowing refuses layers that do not differ between a refused version and the one that is served afterwards.
func (c *core) checkNarrowing(ctx context.Context, requestID string, layers []string, versions func(*fsm.State) (refusedVersions, error)) error {
	if len(layers) == 0 {
		return nil
	}
	state, err := c.read(ctx, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil || isRepeated(state, requestID) {
		return err
	}
	if err := checkFormat(state, format.Reviews, "naming layers"); err != nil {
		return err
	}
	v, err := versions(state)
	if err != nil {
		return err
	}
	changes, err := c.Versions.Changes(state, v.environment, v.served, v.refused)
	if err != nil {
		return &problem{failure: Precondition, reason: fsm.CodeNoContent, message: "the layers cannot be compared, so name none: " + err.Error()}
	}
	unchanged := review.Unchanged(layers, changes)
	if len(unchanged) == 0 {
		return nil
	}
	differing := []string{"nothing"}
	if len(changes) > 0 {
		differing = nil
	}
	for _, change := range changes {
		differing = append(differing, change.Name)
	}
	return &problem{failure: Precondition, reason: codeLayerUnchanged, message: fmt.Sprintf(
		"nothing was refused, because the change does not touch %s; it changes %s", planning.ListNames(unchanged), planning.ListNames(differing))}
}

// refusedVersions are the digests of a version that a caller refuses, and of the one that is served afterwards.
type refusedVersions struct{ environment, refused, served string }

// versionsOfStop returns the versions of a rejection or a cancellation.
func (c *core) versionsOfStop(ctx context.Context, id string) func(*fsm.State) (refusedVersions, error) {
	return func(state *fsm.State) (refusedVersions, error) {
		d, err := findDeployment(state, id)
		if err != nil {
			return refusedVersions{}, err
		}
		_, err = c.mayRead(ctx, d.Environment)
		return refusedVersions{d.Environment, d.Digest, state.Environment(d.Environment).Base().Digest}, err
	}
}

// versionsOfRollback returns the versions of a rollback.
func (c *core) versionsOfRollback(ctx context.Context, command *pb.RollbackCommand) func(*fsm.State) (refusedVersions, error) {
	return func(state *fsm.State) (refusedVersions, error) {
		if _, err := c.mayRead(ctx, command.GetEnvironment()); err != nil {
			return refusedVersions{}, err
		}
		env, err := findEnvironment(state, command.GetEnvironment())
		if err != nil {
			return refusedVersions{}, err
		}
		target, _, err := state.PlanRollback(env, command)
		if err != nil {
			return refusedVersions{}, c.readFailed(err)
		}
		return refusedVersions{env.Name, env.Active.Digest, target.Digest}, nil
	}
}

// layerHoldMessages converts the holds of an environment. versions may be nil.
func layerHoldMessages(state *fsm.State, e *fsm.Environment, versions *planning.Versions) (messages []*pb.LayerHold) {
	if !state.FormatEnabled(format.Reviews) {
		for _, h := range e.LayerHolds {
			messages = append(messages, &pb.LayerHold{
				Layer: h.Change.Name, Reason: h.Reason, DeploymentId: h.DeploymentID, Actor: h.Actor, Message: h.Message,
				Since: timestamp(h.Since), Dormant: h.Dormant,
			})
		}
		return messages
	}
	for _, h := range review.NewReader(state, versions).Holds(e) {
		r := h.Refusal
		messages = append(messages, &pb.LayerHold{
			Layer: h.Layer, Reason: r.Reason, DeploymentId: r.DeploymentID, Actor: r.Actor, Message: r.Message,
			Since: timestamp(r.Since), Dormant: h.Dormant, EndedBy: h.EndedBy,
		})
	}
	return messages
}

// EndHold counts the caller as one who wants the holds of some layers to end.
func (s *environments) EndHold(ctx context.Context, r *pb.EndHoldRequest) (*pb.EndHoldResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.optionalName("approver", r.GetApprover())
	c.reason(r.GetReason())
	layers := c.layers(r.GetLayers())
	if len(r.GetLayers()) == 0 {
		c.add("layers", "is required")
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	if err := s.checkEnvironmentExists(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	if err := checkFormat(s.awaitConclusions(ctx, r.GetEnvironment()), format.Reviews, "ending a hold"); err != nil {
		return nil, err
	}
	command := &pb.EndHoldCommand{Environment: r.GetEnvironment(), Layers: layers, Reason: r.GetReason()}
	_, _, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetApprover(), payload: &pb.Payload{Command: &pb.Payload_EndHold{EndHold: command}},
	})
	if err != nil {
		return nil, err
	}
	state := s.awaitConclusions(ctx, r.GetEnvironment())
	return &pb.EndHoldResponse{Environment: s.namedEnvironment(state, r.GetEnvironment()), AppliedIndex: state.Index()}, nil
}
