// Package review decides why a waiting deployment needs approval (I5, I21, I39).
//
// The replicated state records facts: approvals, refusals, the policy, the plan, the head, the gate's evidence and test results. [Review]
// draws the conclusions, and the leader stores them whenever they change. The state machine knows only that each key of the
// review needs enough approvals. So no event has to remember which deployments it affects, and a release can change a rule
// without a new format.
//
// Approvals store keys. A release may add keys, but never changes one; testdata/reviews.golden pins them.
package review

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// Facts are what a review rests on, besides the deployment's own record.
type Facts struct {
	// Refusals are those of the deployment's environment, and of the environments before it in its chain of gates.
	Refusals []Refusal
	// Changes lead from the active version to the deployment's. They are set only if there are refusals. ChangesUnknown means
	// that one of the two versions is unreadable.
	Changes        []planning.Change
	ChangesUnknown bool
	// Correction is what the head does to the deployment's changes.
	Correction planning.Correction
	// Tests are those that its gate expects.
	Tests []Test
}

// rule adds the reasons of one kind to a review.
type rule func(*draft)

// rules are all reasons for approval, in the order in which people read them.
var rules = []rule{
	requiredByPolicy,
	risky,
	forcePushed,
	corrected,
	replacedAtGate, // after corrected, which says more
	held,
	untested,
	newReading,
	upgraded, // last, because it applies only if nothing else stops the deployment
}

// Review returns the reasons why a deployment needs approval. It is pure.
func Review(facts Facts, d *fsm.Deployment) *fsm.Review {
	r := &draft{Facts: facts, d: d, review: &fsm.Review{Context: planKeys(d)}}
	for _, apply := range rules {
		apply(r)
	}
	return r.review
}

// draft is a review to which the rules add.
type draft struct {
	Facts
	d      *fsm.Deployment
	review *fsm.Review
}

// ask adds a reason whose key is its code, if any policy of the deployment has it.
func (r *draft) ask(code, message string, applies func(*fsm.Policy) bool) {
	if approvers := r.approvers(applies); approvers > 0 {
		r.review.Reasons = append(r.review.Reasons, fsm.Reason{Code: code, Key: code, Message: message, Approvers: approvers})
	}
}

// askExplicitly adds a reason that applies under any policy, and that a person has to accept by its key.
func (r *draft) askExplicitly(code, key, message string) {
	approvers := r.approvers(func(*fsm.Policy) bool { return true })
	r.review.Reasons = append(r.review.Reasons, fsm.Reason{Code: code, Key: key, Message: oneLine(message), Approvers: approvers, Explicit: true})
}

// approvers returns the most approvers that one of the selected policies requires, or 0 if none is selected.
func (r *draft) approvers(selected func(*fsm.Policy) bool) (approvers uint32) {
	for _, p := range r.d.Policies() {
		if selected(p) {
			approvers = max(approvers, p.MinimumApprovers, 1)
		}
	}
	return approvers
}

// maxSentence limits the message of a reason, in runes.
const maxSentence = 1000

// oneLine keeps a message that quotes people or names from forging lines of output.
func oneLine(message string) string {
	return excerpt.Fit(strings.Join(strings.Fields(message), " "), maxSentence)
}
