package admin

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxAcceptedKeys limits the keys in one request. A review has far fewer explicit reasons.
	maxAcceptedKeys = 100
	// conclusionsWait limits how long a call waits for the leader to store what follows from a decision.
	conclusionsWait = 3 * time.Second
)

func reviewMessages(r *fsm.Review) (messages []*pb.ApprovalReason) {
	if r == nil {
		return nil
	}
	for _, reason := range r.Reasons {
		messages = append(messages, &pb.ApprovalReason{
			Code: reason.Code, Key: reason.Key, Message: reason.Message, Approvers: reason.Approvers, Explicit: reason.Explicit,
		})
	}
	return messages
}

// explicitSentences returns the reasons that a person has to accept.
func explicitSentences(r *fsm.Review) (sentences []string) {
	for _, reason := range reviewMessages(r) {
		if reason.GetExplicit() {
			sentences = append(sentences, reason.GetMessage())
		}
	}
	return sentences
}

// reviewOfRetry returns the review that a deployment would get if it were retried now, or nil if it cannot be retried.
func (c *core) reviewOfRetry(state *fsm.State, d *fsm.Deployment) *fsm.Review {
	ended := d.State == fsm.Failed || d.State == fsm.RolledBack
	if !state.FormatEnabled(format.Reviews) || !ended || !d.HasVersion || state.Version(d.Digest) == nil {
		return nil
	}
	return review.NewReader(state, c.Versions).Review(state.DraftOfRetry(d))
}

// getsExplicitReason reports whether the leader is about to add an explicit reason to the review of a waiting deployment.
func (c *core) getsExplicitReason(state *fsm.State, d *fsm.Deployment) bool {
	if !state.FormatEnabled(format.Reviews) {
		return false
	}
	return review.NewReader(state, c.Versions).Review(d).NotAccepted(d.ID, d.Review.ExplicitKeys()) != nil
}

// acceptedKeys checks the keys of a request.
func (c *check) acceptedKeys(keys []string) {
	if len(keys) > maxAcceptedKeys {
		c.add("accepted_keys", "has %d keys, at most %d are allowed", len(keys), maxAcceptedKeys)
		return
	}
	for _, key := range keys {
		c.text("accepted_keys", key)
	}
}

// keysForCommand returns the accepted keys for a command. Before format 14 no reason needs them, and the log must not have them.
func (c *core) keysForCommand(keys []string) []string {
	if !c.Store.State().FormatEnabled(format.Reviews) {
		return nil
	}
	return keys
}

// awaitConclusions returns a state in which the leader has reviewed an environment's deployments and listed its refusals. If that
// takes long, it returns the newest state. No guarantee depends on it: it only spares the caller an outdated response.
func (c *core) awaitConclusions(ctx context.Context, environment string) *fsm.State {
	ctx, cancel := context.WithTimeout(ctx, conclusionsWait)
	defer cancel()
	state, _ := c.Store.Until(ctx, func(state *fsm.State) bool {
		env := state.Environment(environment)
		return env == nil || env.Retired || review.NewReader(state, c.Versions).Next(env) == nil
	})
	return state
}

// isRepeated reports whether the cluster remembers a request. Its first result then stands, whatever has changed since.
func isRepeated(state *fsm.State, requestID string) bool { return state.Request(requestID) != nil }
