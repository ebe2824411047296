package admin

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RepublishEnvironment publishes what a rollback or a restore has withheld.
func (s *environments) RepublishEnvironment(ctx context.Context, r *pb.RepublishEnvironmentRequest) (*pb.RepublishEnvironmentResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.optionalName("approver", r.GetApprover())
	c.reason(r.GetReason())
	var layers []string
	if !slices.Contains(r.GetLayers(), fsm.AllLayers) { // that is how a wholly withheld environment lists its layers
		layers = c.layers(r.GetLayers())
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	if err := s.checkEnvironmentExists(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	if err := checkFormat(s.Store.State(), format.GoingBack, "republishing"); err != nil {
		return nil, err
	}
	command := &pb.RepublishCommand{Environment: r.GetEnvironment(), Layers: layers, Reason: r.GetReason()}
	_, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetApprover(), payload: &pb.Payload{Command: &pb.Payload_Republish{Republish: command}},
	})
	if err != nil {
		return nil, err
	}
	return &pb.RepublishEnvironmentResponse{Environment: s.namedEnvironment(state, r.GetEnvironment()), AppliedIndex: state.Index()}, nil
}

func withheldMessages(withheld []plans.Withheld) (messages []*pb.WithheldLayer) {
	for _, w := range withheld {
		messages = append(messages, &pb.WithheldLayer{Layer: w.Layer, Columns: w.Columns})
	}
	return messages
}

// withheldBy returns what an environment withholds if it goes back to a version of from, which is the state or a backup.
func (c *core) withheldBy(ctx context.Context, state, from *fsm.State, environment, digest string) []plans.Withheld {
	env := state.Environment(environment)
	if !state.FormatEnabled(format.GoingBack) {
		return planning.WithheldIn(env)
	}
	target, err := planning.NewVersions(nil).Stored(from, environment, digest)
	if err != nil {
		return []plans.Withheld{{Layer: fsm.AllLayers}}
	}
	return planning.GoingBack{State: state, Environment: env, Versions: c.Versions, Files: planning.ImportColumns(ctx, c.Indexes)}.To(target.Model)
}

// maxRestoreWithheld bounds what a restore withholds, in bytes, because that travels in one log entry beside its restrictions.
const maxRestoreWithheld = 64 << 10

// restoreWithheld compares the active versions of a backup with those of the cluster. The state machine keeps an environment
// private as a whole if it is left out here.
func (c *core) restoreWithheld(ctx context.Context, saved *fsm.State) (all []*pb.WithheldValue) {
	state := c.Store.State()
	size := 0
	for env := range state.Environments() {
		restored := saved.Environment(env.Name)
		if env.Active == nil || restored == nil || restored.Active == nil || !state.FormatEnabled(format.GoingBack) {
			continue
		}
		value := &pb.WithheldValue{Environment: env.Name, Activation: env.Active.Index}
		value.Entries = planning.EncodeWithheld(c.withheldBy(ctx, state, saved, env.Name, restored.Active.Digest))
		if size+proto.Size(value) <= maxRestoreWithheld {
			size += proto.Size(value)
			all = append(all, value)
		}
	}
	return all
}
