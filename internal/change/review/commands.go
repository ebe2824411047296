package review

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The methods of this file put conclusions into the leader's commands. Before format 14, they do nothing.

// maxPartBytes limits the items of a refusal in one command.
const maxPartBytes = 128 << 10

// Next returns the command that brings the state's conclusions about an environment up to date, or nil if they are. Nothing may
// begin there until it returns nil.
func (r Reader) Next(env *fsm.Environment) *pb.Payload {
	if !r.state.FormatEnabled(format.Reviews) {
		return nil
	}
	if reviews := r.changedReviews(env); len(reviews) > 0 {
		return &pb.Payload{Command: &pb.Payload_StoreReviews{StoreReviews: &pb.StoreReviews{Environment: env.Name, Reviews: reviews}}}
	}
	for _, refused := range r.RefusedVersions(env) {
		if !refused.Complete {
			return &pb.Payload{Command: &pb.Payload_StoreRefusal{StoreRefusal: r.nextPart(env, refused)}}
		}
	}
	if env.AdoptsRefusals {
		finish := &pb.FinishAdoption{Environment: env.Name, ExpectedSequence: env.Sequence}
		return &pb.Payload{Command: &pb.Payload_FinishAdoption{FinishAdoption: finish}}
	}
	return nil
}

// nextPart returns the first items of a refusal that the state lacks.
func (r Reader) nextPart(env *fsm.Environment, refused *fsm.RefusedVersion) *pb.StoreRefusal {
	part := &pb.StoreRefusal{Environment: env.Name, ExpectedSequence: env.Sequence, Refusal: &pb.RefusalValue{
		Id: refused.ID, Digest: refused.Digest, Against: refused.Against, Reason: refused.Reason, DeploymentId: refused.DeploymentID,
		Actor: refused.Actor, Message: refused.Message, SinceMs: refused.Since,
	}}
	rest := refused.Items
	if stored := r.state.RefusedVersion(env.Name, refused.ID, refused.Digest); stored != nil {
		continues := len(stored.Items) <= len(rest) && slices.Equal(stored.Items, rest[:len(stored.Items)])
		if continues { // else another build began the list
			part.Offset = uint32(len(stored.Items))
			rest = rest[len(stored.Items):]
		}
	}
	for size := 0; len(rest) > 0 && size < maxPartBytes; rest = rest[1:] {
		item := &pb.RefusedItemValue{Kind: string(rest[0].Kind), Layer: rest[0].Layer, Digest: rest[0].Digest}
		part.Items = append(part.Items, item)
		size += proto.Size(item)
	}
	part.Last = len(rest) == 0
	return part
}

// changedReviews returns the reviews of an environment's waiting deployments that differ from the stored ones.
func (r Reader) changedReviews(env *fsm.Environment) (changed []*pb.ReviewValue) {
	for _, id := range env.Waiting {
		d := r.state.Deployment(id)
		if review := r.Review(d); !review.Equal(d.Review) {
			changed = append(changed, r.Value(d, review))
		}
	}
	return changed
}

// AddToCreation adds the review of the new deployment, and those that its commit changes.
func (r Reader) AddToCreation(command *pb.CreateDeployment) {
	env := r.state.Environment(command.GetEnvironment())
	if !r.state.FormatEnabled(format.Reviews) || env == nil || len(command.GetProblems()) > 0 {
		return
	}
	r.created = command
	draft := r.state.DraftOfCreation(env, command)
	command.Review = r.Value(draft, r.Review(draft))
	command.OtherReviews = r.changedReviews(env)
}

// AddToReplan adds the review that follows from the new plan.
func (r Reader) AddToReplan(command *pb.ReplanDeployment) {
	d := r.state.Deployment(command.GetDeploymentId())
	if !r.state.FormatEnabled(format.Reviews) || d == nil {
		return
	}
	draft := r.state.DraftOfReplan(d, command)
	command.Review = r.Value(draft, r.Review(draft))
	if risks := command.GetNewRisks(); len(risks) > 0 {
		command.Review.Difference = newChanges + ": " + strings.Join(risks, "; ")
	}
}

// AddToBeginning adds the review of the deployment that begins, and what it will end of its environment's refusals. A rollback
// needs neither.
func (r Reader) AddToBeginning(command *pb.BeginStaging) {
	d := r.state.Deployment(command.GetDeploymentId())
	if !r.state.FormatEnabled(format.Reviews) || d == nil || r.state.Environment(d.Environment).Operation != nil {
		return
	}
	facts := r.facts(d)
	command.Review = r.Value(d, Review(facts, d))
	command.Ends = Ends(facts)
}

// Value converts the review of a deployment for a command.
func (r Reader) Value(d *fsm.Deployment, review *fsm.Review) *pb.ReviewValue {
	value := &pb.ReviewValue{DeploymentId: d.ID, Context: review.Context, Difference: difference(d, review)}
	for _, reason := range review.Reasons {
		value.Reasons = append(value.Reasons, &pb.ReasonValue{
			Code: reason.Code, Key: reason.Key, Message: reason.Message, Approvers: reason.Approvers, Explicit: reason.Explicit,
		})
	}
	for _, env := range append(slices.Collect(r.state.Chain(d)), r.state.Environment(d.Environment)) {
		value.Fence = append(value.Fence, &pb.SequenceValue{Environment: env.Name, Sequence: env.Sequence})
	}
	if d.Review == nil && (d.Overridden || len(d.EarlierApprovals()) > 0) {
		value.InheritedKeys = inheritedKeys(d)
	}
	return value
}

const newChanges = "the new plan has changes that the earlier one lacked"

// difference says why the approvals of a deployment do not cover a new review. It is "" if they do, or if there are none.
func difference(d *fsm.Deployment, review *fsm.Review) string {
	known := d.Review.Keys()
	if d.Review == nil {
		known = inheritedKeys(d)
	}
	if len(d.Decisions)+len(d.Approvals) == 0 && !d.Overridden {
		return ""
	}
	hasNew := func(prefix string) bool {
		return slices.ContainsFunc(review.Context, func(key string) bool { return strings.HasPrefix(key, prefix) && !slices.Contains(known, key) })
	}
	if hasNew(policyPrefix) {
		return "the policy changed"
	}
	for _, reason := range review.Reasons {
		if !slices.Contains(known, reason.Key) {
			return reason.Message
		}
	}
	if hasNew(changePrefix) || hasNew(layerPrefix) {
		return newChanges
	}
	return ""
}
