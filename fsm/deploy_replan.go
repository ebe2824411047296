package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Base returns what a plan for the environment has to be computed against.
func (e *Environment) Base() Base {
	if e.Active == nil {
		return Base{Holds: e.HoldsRevision}
	}
	return Base{Activation: e.Active.Index, Digest: e.Active.Digest, Holds: e.HoldsRevision}
}

// PlanID identifies what an approver sees: the plan, and the reasons why it needs an approval.
func (d *Deployment) PlanID() string {
	return d.planID(append(slices.Clip(d.ApprovalReasons), d.Review.Keys()...))
}

// StoredPlanID identifies the plan that a new one replaces. From format 14 on, it does not depend on the review, which may
// change many times while a plan is computed.
func (d *Deployment) StoredPlanID() string {
	if d.Review == nil {
		return d.PlanID()
	}
	return d.planID(nil)
}

func (d *Deployment) planID(reasons []string) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%+q %+q %+q ", d.ID, d.Digest, reasons)
	if d.Base != nil {
		fmt.Fprintf(sum, "%d ", d.Base.Activation)
	}
	sum.Write(d.Plan)
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

// PlanStale reports whether a deployment waits, and has to be planned again before it can begin (I18).
func (s *State) PlanStale(d *Deployment) bool { return s.rules().planStale(d) }

func (r rules) planStale(d *Deployment) bool {
	return r.format >= format.Replanning && d.State.Waiting() && (d.Base == nil || *d.Base != r.environment(d.Environment).Base())
}

// PlanReplaced refuses an approval that names another plan than the one with which a deployment would begin. Before
// format 4, only the API checks this.
func (s *State) PlanReplaced(d *Deployment, planID string) *Refusal {
	return AsRefusal(s.rules().planReplaced(d, planID))
}

func (r rules) planReplaced(d *Deployment, planID string) error {
	switch {
	case planID == "":
	case r.planStale(d):
		return refuse(ClassPrecondition, CodeChanged, "another version became active, and deployment %s is being planned again: look again", d.ID)
	case !pinnedEqualFold(planID, d.PlanID()):
		return refuse(ClassPrecondition, CodeChanged, "the plan of deployment %s is %s, not %s: look again", d.ID, d.PlanID(), planID)
	}
	return nil
}

// notePlan records the base of a new deployment's plan. The sequence in the command shows that the leader saw this base.
func (c *change) notePlan(env *Environment, d *Deployment, command *pb.CreateDeployment) {
	if c.meta.Format >= format.LayerHolds {
		d.Changes = LayerChangesOf(command.GetChanges())
	}
	if c.meta.Format >= format.Replanning {
		base := env.Base()
		d.Base = &base
		d.Risks = command.GetRisks()
	}
	d.NewReading = c.meta.Format >= format.NewReadings && command.GetNewReading()
}

// replan replaces a stale plan (I18), together with the review that follows from it (I5).
func (c *change) replan(command *pb.ReplanDeployment) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	base := env.Base()
	sameBase := command.GetActivation() == base.Activation && command.GetHoldsRevision() == base.Holds
	if !c.rules().planStale(d) || !sameBase || command.GetExpectedPlanId() != d.StoredPlanID() {
		return Result{}, refuse(ClassAborted, CodeStaleBase, "deployment %s or the active version changed while it was planned", d.ID)
	}
	c.replacePlan(env, d, command)
	if c.meta.Format >= format.LayerHolds {
		env.ComparedHead = ""
	}
	message := "planned again against " + cmp.Or(short(d.PreviousCommit), "nothing") + ": risk " + d.Risk.String()
	if d.Rewritten {
		message += "; " + origin(d)
	}
	c.appendHistory(d, d.State, PhaseNone, message)
	c.audit("deployment.replan", env.Name, d.ID, "", message)
	review := command.GetReview()
	switch {
	case c.meta.Format < format.Reviews:
		err = c.reviewReplan(env, d, command)
	case c.checkFence(env.Name, review) == nil: // else the leader reviews it next, without planning again
		err = c.setReview(d, review, review.GetDifference())
	}
	if err != nil {
		return Result{}, err
	}
	c.deployments.put(d)
	c.decide(env)
	return result(env, d.ID), nil
}

// replacePlan gives a deployment the plan of a command, and has no other effect.
func (c *change) replacePlan(env *Environment, d *Deployment, command *pb.ReplanDeployment) {
	earlierRisk := d.RiskToDecide()
	d.Base = new(env.Base())
	d.Plan = command.GetPlan()
	d.Risk = Risk(command.GetRisk()).known()
	d.Risks = command.GetRisks()
	d.DecidedRisk = RiskNone
	if c.meta.Format >= format.LayerHolds {
		d.Changes = LayerChangesOf(command.GetChanges())
	}
	d.NewReading = c.meta.Format >= format.NewReadings && command.GetNewReading()
	if c.meta.Format >= format.NarrowingExemption && command.GetNarrowingExempt() && earlierRisk < d.Risk {
		d.DecidedRisk = earlierRisk
	}
	if m := command.GetLineage(); m != nil {
		d.PreviousCommit = m.GetPreviousCommit()
		d.ChangedFiles = m.GetChangedFiles()
		d.RelevantFiles = m.GetRelevantFiles()
		d.Contributors = contributorsOf(m.GetContributors())
		d.ContributorsUnknown = m.GetContributorsUnknown()
		if d.InitiatedBy == Watcher { // whoever retries an older commit has not rewritten the branch
			// no history shows a moved tag
			d.Rewritten = m.GetRewritten() || (d.Rewritten && d.Tag != "")
			d.RewrittenAway = m.GetRewrittenAway()
		}
	}
}
