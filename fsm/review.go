package fsm

import (
	"math"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// From format 14 on, the state machine knows one rule: a deployment begins only if each key of its review is covered by enough
// approvals, or by an override (I5). The leader computes the review from the facts, in internal/change/review.

// maxDecisions limits the approvals and overrides that a deployment remembers.
const maxDecisions = 100

// reasons returns the reasons of a review, which may be nil.
func (r *Review) reasons() []Reason {
	if r == nil {
		return nil
	}
	return r.Reasons
}

// Keys returns all keys of a review, which may be nil.
func (r *Review) Keys() (keys []string) {
	if r == nil {
		return nil
	}
	for _, reason := range r.Reasons {
		keys = append(keys, reason.Key)
	}
	return append(keys, r.Context...)
}

// ExplicitKeys returns the keys that an approval has to accept. r may be nil.
func (r *Review) ExplicitKeys() (keys []string) {
	for _, reason := range r.reasons() {
		if reason.Explicit {
			keys = append(keys, reason.Key)
		}
	}
	return keys
}

// Equal reports whether two reviews are the same. Either may be nil.
func (r *Review) Equal(other *Review) bool {
	if r == nil || other == nil {
		return r == other
	}
	return slices.Equal(r.Reasons, other.Reasons) && slices.Equal(r.Context, other.Context)
}

// sentences returns the messages of a review, one in each line. r may be nil.
func (r *Review) sentences() string {
	var lines []string
	for _, reason := range r.reasons() {
		lines = append(lines, shorten(reason.Message))
	}
	return strings.Join(lines, "\n")
}

// NotAccepted refuses a decision about a deployment that does not accept each explicit reason of a review. Else it returns nil.
func (r *Review) NotAccepted(deploymentID string, accepted []string) *Refusal {
	var missing []string
	for _, reason := range r.reasons() {
		if reason.Explicit && !slices.Contains(accepted, reason.Key) {
			missing = append(missing, reason.Message+" (--accept "+reason.Key+")")
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return AsRefusal(refuse(ClassPrecondition, CodeReasonNotAccepted, "a person has to accept why deployment %s needs approval: %s",
		deploymentID, strings.Join(missing, "; ")))
}

func reviewOf(value *pb.ReviewValue) *Review {
	review := &Review{Context: value.GetContext()}
	for _, v := range value.GetReasons() {
		reason := Reason{Code: v.GetCode(), Key: v.GetKey(), Message: v.GetMessage(), Approvers: v.GetApprovers(), Explicit: v.GetExplicit()}
		review.Reasons = append(review.Reasons, reason)
	}
	return review
}

// Unreviewed reports whether a deployment waits for its first review.
func (s *State) Unreviewed(d *Deployment) bool { return s.rules().unreviewed(d) }

func (r rules) unreviewed(d *Deployment) bool {
	return r.format >= format.Reviews && d.State.Waiting() && d.Review == nil
}

// checkFence refuses a review if its environment, or one before that in its chain, has changed since (I10). It also refuses a
// missing review.
func (c *change) checkFence(environment string, review *pb.ReviewValue) error {
	if !slices.ContainsFunc(review.GetFence(), func(seen *pb.SequenceValue) bool { return seen.GetEnvironment() == environment }) {
		return refuse(ClassAborted, CodeStaleSequence, "the command has no review for environment %q", environment)
	}
	for _, seen := range review.GetFence() {
		if env := c.environments.get(seen.GetEnvironment()); env == nil || env.Sequence != seen.GetSequence() {
			return refuse(ClassAborted, CodeStaleSequence, "environment %q has changed since the review", seen.GetEnvironment())
		}
	}
	return nil
}

// storeReviews replaces the reviews of waiting deployments.
func (c *change) storeReviews(command *pb.StoreReviews) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if err := c.setReviews(env, command.GetReviews()); err != nil {
		return Result{}, err
	}
	c.decide(env)
	return result(env, ""), nil
}

// setReviews stores the reviews of those deployments that still wait.
func (c *change) setReviews(env *Environment, reviews []*pb.ReviewValue) error {
	for _, review := range reviews {
		if err := c.checkFence(env.Name, review); err != nil {
			return err
		}
		if !slices.Contains(env.Waiting, review.GetDeploymentId()) {
			continue
		}
		d := *c.deployments.get(review.GetDeploymentId())
		audited := c.meta.AuditSequence
		if err := c.setReview(&d, review, review.GetDifference()); err != nil {
			return err
		}
		if c.meta.AuditSequence == audited { // every decision is on record (I16), and watches follow those records
			c.audit("deployment.review", env.Name, d.ID, strings.Join(d.ApprovalReasons, ", "), "")
		}
		c.deployments.put(&d)
	}
	return nil
}

// beginReview starts an attempt without approvals. review may be nil.
func (c *change) beginReview(env *Environment, d *Deployment, review *pb.ReviewValue) error {
	c.adoptPolicy(env, d)
	d.clearFlags()
	d.Review = nil
	d.WaitedAtUpgrade = false
	d.DecidedRisk = RiskNone
	d.Approvals = nil
	d.ApprovalReasons = nil
	d.Required = 0
	d.Overridden = false
	d.AskedAgain = ""
	d.AwaitingSince = 0
	if review == nil {
		return nil
	}
	return c.setReview(d, review, c.lostApprovals(env, d))
}

// setReview stores a review, and moves the deployment to the state that its approvals give it. difference says why earlier
// approvals may not count, or is "".
func (c *change) setReview(d *Deployment, value *pb.ReviewValue, difference string) error {
	before := *d
	c.applyReview(d, value)
	if difference != "" && before.Review != nil {
		c.appendHistory(d, d.State, PhaseNone, shorten(difference))
	}
	lapsed := len(d.Approvals) < len(before.Approvals) || (before.Overridden && !d.Overridden)
	if lapsed {
		c.audit("deployment.approvals_lapsed", d.Environment, d.ID, shorten(difference), approvers(&before))
	}
	for _, code := range before.ApprovalReasons {
		if !slices.Contains(d.ApprovalReasons, code) {
			c.audit("deployment.approval_reason_cleared", d.Environment, d.ID, code, "")
		}
	}
	hasNewKeys := before.Review != nil && !containsAll(before.Review.Keys(), d.Review.Keys())
	switch {
	case d.approved() && d.State == AwaitingApproval:
		return c.endApprovalRequest(d)
	case !d.approved() && (d.State == Pending || hasNewKeys || lapsed):
		return c.requestApproval(d, difference)
	}
	return nil
}

// applyReview changes a deployment's fields for a review, and has no other effect.
func (c *change) applyReview(d *Deployment, value *pb.ReviewValue) {
	review := reviewOf(value)
	if d.Review == nil {
		d.extendOverrideOfRetry(review)
		d.inheritDecisions(value.GetInheritedKeys())
	}
	d.Review = review
	c.tally(d)
}

// firstReviewKey stands in the override of a retry for the keys of the new attempt, which has no review yet.
const firstReviewKey = "first review"

// extendOverrideOfRetry replaces firstReviewKey with the keys of a review, except for the explicit ones.
func (d *Deployment) extendOverrideOfRetry(first *Review) {
	if len(d.Decisions) != 1 || slices.Index(d.Decisions[0].Keys, firstReviewKey) != 0 {
		return
	}
	explicit := first.ExplicitKeys()
	keys := slices.DeleteFunc(first.Keys(), func(key string) bool { return slices.Contains(explicit, key) })
	override := d.Decisions[0]
	override.Keys = append(keys, override.Keys[1:]...)
	d.Decisions = []Approval{override}
}

// asReviewed returns a deployment as it will be at the end of the command.
func (c *change) asReviewed(d *Deployment) *Deployment {
	for _, review := range c.upcomingReviews {
		if review.GetDeploymentId() == d.ID {
			d = new(*d)
			c.applyReview(d, review)
		}
	}
	return d
}

// requestApproval announces that a deployment awaits approval, and starts its timeout.
func (c *change) requestApproval(d *Deployment, again string) error {
	d.AwaitingSince = c.now()
	d.Reminded = false
	d.AskedAgain = shorten(again)
	message := "approval is needed: " + strings.Join(d.ApprovalReasons, ", ")
	if d.State == Pending {
		return c.move(d, AwaitingApproval, message)
	}
	c.appendHistory(d, d.State, PhaseNone, message)
	c.audit("deployment."+actionOf(d.State), d.Environment, d.ID, "", message)
	c.emitTransition(d, d.State)
	return nil
}

// endApprovalRequest lets a deployment go on because its review has changed.
func (c *change) endApprovalRequest(d *Deployment) error {
	why := "it needs no approval any more"
	if d.Required > 0 {
		why = "its earlier approvals count again"
	}
	d.AskedAgain = ""
	err := c.move(d, Pending, why)
	c.emitDeployment(d, Event{Kind: EventApproved, Actor: Watcher, Reason: why})
	return err
}

// tally derives from a deployment's review and decisions what else the record says about its approvals. Required and
// Approvals are those of the reason that lacks the most approvers, so they are enough only if every key is covered.
func (c *change) tally(d *Deployment) {
	if d.Review == nil {
		return
	}
	keys := d.Review.Keys()
	d.Overridden = slices.ContainsFunc(d.Decisions, func(a Approval) bool { return a.Override && containsAll(a.Keys, keys) })
	d.ApprovalReasons = nil
	d.Required = 0
	d.Approvals = c.approvalsOf(d, d.Review.Context)
	missing := math.MinInt
	for _, reason := range d.Review.Reasons {
		if !slices.Contains(d.ApprovalReasons, reason.Code) {
			d.ApprovalReasons = append(d.ApprovalReasons, reason.Code)
		}
		approvals := c.approvalsOf(d, append([]string{reason.Key}, d.Review.Context...))
		if lacks := int(reason.Approvers) - len(approvals); lacks > missing {
			missing = lacks
			d.Required = reason.Approvers
			d.Approvals = approvals
		}
	}
}

// approvalsOf returns one approval of each person who has approved some keys, and whom the four-eyes rule allows to.
func (c *change) approvalsOf(d *Deployment, keys []string) (approvals []Approval) {
	for _, a := range d.Decisions {
		if a.Override || !containsAll(a.Keys, keys) {
			continue
		}
		counted := slices.ContainsFunc(approvals, func(b Approval) bool { return c.text().equalFold(a.Approver, b.Approver) })
		involved, _ := c.involved(d, a.Approver) // a new plan may have more contributors
		barred := d.ForbidsAuthors() && (involved || d.ContributorsUnknown)
		if !counted && !barred {
			approvals = append(approvals, Approval{Approver: a.Approver, At: a.At, Comment: a.Comment})
		}
	}
	return approvals
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(key string) bool { return !slices.Contains(list, key) })
}

// checkAccepted refuses an approval or override of a waiting deployment that does not accept its explicit reasons.
func (c *change) checkAccepted(d *Deployment, accepted []string) error {
	if c.rules().unreviewed(d) {
		return refuse(ClassPrecondition, CodeChanged, "deployment %s is being reviewed: look again", d.ID)
	}
	if refusal := d.Review.NotAccepted(d.ID, accepted); refusal != nil {
		return refusal
	}
	return nil
}

// addDecision records the caller's approval or override of some keys.
func (c *change) addDecision(d *Deployment, decision Approval) {
	decision.Approver = c.actor()
	decision.At = c.now()
	decisions := append(slices.Clip(d.Decisions), decision)
	d.Decisions = decisions[max(0, len(decisions)-maxDecisions):]
	c.tally(d)
}

// hasApproved reports whether the caller's approval of a deployment as it is now is on record.
func (c *change) hasApproved(d *Deployment) bool {
	if d.Review == nil || d.State != AwaitingApproval {
		return c.approvedByCaller(d.Approvals)
	}
	return c.approvedByCaller(c.approvalsOf(d, d.Review.Keys()))
}

// acceptedDetail names for the audit log the explicit reasons that a decision has accepted. It is "" if there are none.
func acceptedDetail(d *Deployment) string {
	if keys := d.Review.ExplicitKeys(); len(keys) > 0 {
		return "accepted " + strings.Join(keys, ", ")
	}
	return ""
}
