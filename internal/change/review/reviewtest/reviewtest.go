// Package reviewtest draws the leader's conclusions for tests that write the leader's other commands by hand.
package reviewtest

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Leader draws conclusions. The versions of most tests are no configurations, so the zero value compares none: no refusal has
// any layers, and no head corrects anything.
type Leader struct {
	// Compares makes it conclude exactly what a real leader does.
	Compares bool
}

// Complete adds the review to a command that needs one, and returns the command.
func (l Leader) Complete(state *fsm.State, payload *pb.Payload) *pb.Payload {
	reader := review.NewReader(state, nil)
	switch {
	case !l.Compares:
		return Complete(state, payload)
	case payload.GetCreateDeployment() != nil:
		reader.AddToCreation(payload.GetCreateDeployment())
	case payload.GetReplanDeployment() != nil:
		reader.AddToReplan(payload.GetReplanDeployment())
	case payload.GetBeginStaging() != nil:
		reader.AddToBeginning(payload.GetBeginStaging())
	}
	return payload
}

// Next returns the next command that brings the conclusions of a state up to date, or nil if there is none.
func (l Leader) Next(state *fsm.State) *pb.Payload {
	for env := range state.Environments() {
		if env.Retired || !state.FormatEnabled(format.Reviews) {
			continue
		}
		next := nextWithoutComparing(state, env)
		if l.Compares {
			next = review.NewReader(state, nil).Next(env)
		}
		if next != nil {
			return next
		}
	}
	return nil
}

// Complete is Leader.Complete without comparing. It keeps a review that the command has already.
func Complete(state *fsm.State, payload *pb.Payload) *pb.Payload {
	if !state.FormatEnabled(format.Reviews) {
		return payload
	}
	if command := payload.GetCreateDeployment(); command != nil && command.GetReview() == nil {
		if env := state.Environment(command.GetEnvironment()); env != nil {
			command.Review = value(state, state.DraftOfCreation(env, command))
		}
	}
	if command := payload.GetReplanDeployment(); command != nil && command.GetReview() == nil {
		if d := state.Deployment(command.GetDeploymentId()); d != nil {
			command.Review = value(state, state.DraftOfReplan(d, command))
		}
	}
	if command := payload.GetBeginStaging(); command != nil && command.GetReview() == nil {
		if d := state.Deployment(command.GetDeploymentId()); d != nil && d.State.Waiting() {
			command.Review = value(state, d)
		}
	}
	return payload
}

func value(state *fsm.State, d *fsm.Deployment) *pb.ReviewValue {
	return review.NewReader(state, nil).Value(d, review.Review(review.Facts{}, d))
}

func nextWithoutComparing(state *fsm.State, env *fsm.Environment) *pb.Payload {
	for _, id := range env.Waiting {
		if d := state.Deployment(id); !review.Review(review.Facts{}, d).Equal(d.Review) {
			command := &pb.StoreReviews{Environment: env.Name, Reviews: []*pb.ReviewValue{value(state, d)}}
			return &pb.Payload{Command: &pb.Payload_StoreReviews{StoreReviews: command}}
		}
	}
	for refused := range state.RefusedVersions(env.Name) {
		if !refused.Complete {
			return &pb.Payload{Command: &pb.Payload_StoreRefusal{StoreRefusal: &pb.StoreRefusal{
				Environment: env.Name, ExpectedSequence: env.Sequence, Refusal: &pb.RefusalValue{Id: refused.ID, Digest: refused.Digest}, Last: true,
			}}}
		}
	}
	if env.AdoptsRefusals {
		command := &pb.FinishAdoption{Environment: env.Name, ExpectedSequence: env.Sequence}
		return &pb.Payload{Command: &pb.Payload_FinishAdoption{FinishAdoption: command}}
	}
	return nil
}

// ExplicitKeys returns the keys that an approval of a deployment has to accept. There are none if the deployment is unknown.
func ExplicitKeys(state *fsm.State, id string) []string {
	if d := state.Deployment(id); d != nil {
		return d.Review.ExplicitKeys()
	}
	return nil
}
