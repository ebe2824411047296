package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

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
	sum := sha256.New()
	fmt.Fprintf(sum, "%+q %+q %+q ", d.ID, d.Digest, d.ApprovalReasons)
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

// replan replaces a stale plan (I18), and decides whether the approvals of the old one still count (I5).
func (c *change) replan(command *pb.ReplanDeployment) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	base := env.Base()
	sameBase := command.GetActivation() == base.Activation && command.GetHoldsRevision() == base.Holds
	if !c.rules().planStale(d) || !sameBase || command.GetExpectedPlanId() != d.PlanID() {
		return Result{}, refuse(ClassAborted, CodeStaleBase, "deployment %s or the active version changed while it was planned", d.ID)
	}
	earlierRisk := d.decidedRisk()
	d.Base = &base
	d.Plan = command.GetPlan()
	d.Risk = Risk(command.GetRisk()).known()
	d.Risks = command.GetRisks()
	d.DecidedRisk = RiskNone
	if c.meta.Format >= format.LayerHolds {
		d.Changes = LayerChangesOf(command.GetChanges())
		noteHeld(env, d)
		env.ComparedHead = ""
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
	message := "planned again against " + cmp.Or(short(d.PreviousCommit), "nothing") + ": risk " + d.Risk.String()
	if d.Rewritten {
		message += "; " + origin(d)
	}
	c.appendHistory(d, d.State, PhaseNone, message)
	c.audit("deployment.replan", env.Name, d.ID, "", message)
	c.corrections = []*pb.CorrectionValue{command.GetCorrection()}
	if correction := c.newCorrection(d); correction != nil {
		d.Corrected = correction.GetDigest()
		err = c.resetApprovals(env, d, correction.GetSummary())
	} else if why := c.lapseReason(env, d, command.GetNewRisks()); why != "" {
		err = c.resetApprovals(env, d, why)
	} else {
		err = c.dropReasons(env, d)
	}
	if err != nil {
		return Result{}, err
	}
	c.deployments.put(d)
	c.decide(env)
	return result(env, d.ID), nil
}

// lapseReason returns why the decisions about the earlier plan of a deployment do not hold for the new one, or "" if
// they do.
func (c *change) lapseReason(env *Environment, d *Deployment, newRisks []string) string {
	if len(newRisks) > 0 {
		return "the new plan has changes that the earlier one lacked: " + strings.Join(newRisks, "; ")
	}
	if d.Overridden {
		return ""
	}
	for _, reason := range reasonsUnder(d.Policies(), d, env.AfterRollback) {
		if !slices.Contains(d.ApprovalReasons, reason) {
			return "the new plan has another reason for an approval: " + reason
		}
	}
	for _, a := range slices.Concat(d.Approvals, d.suspended) {
		if involved, _ := c.involved(d, a.Approver); d.ForbidsAuthors() && (involved || d.ContributorsUnknown) {
			return a.Approver + " counts as a contributor to the new plan"
		}
	}
	return ""
}

// resetApprovals drops the approvals and the override of a deployment. If it needs approvals, the notification says why
// they are requested again.
func (c *change) resetApprovals(env *Environment, d *Deployment, why string) error {
	why = shorten(why)
	if len(d.Approvals) > 0 || d.Overridden {
		c.audit("deployment.approvals_lapsed", env.Name, d.ID, why, approvers(d))
	}
	d.Overridden = false
	if d.State == AwaitingApproval {
		if err := c.move(d, Pending, why); err != nil {
			return err
		}
	} else {
		c.appendHistory(d, d.State, PhaseNone, why)
	}
	return c.requestApprovals(env, d, why)
}

// clearReason is dropReasons for one reason that no longer applies. It has an audit record of its own, because the
// deployment may stay in its state (I16).
func (c *change) clearReason(env *Environment, d *Deployment, reason string) error {
	if c.meta.Format >= format.DroppedCommits {
		c.audit("deployment.approval_reason_cleared", env.Name, d.ID, reason, "")
	}
	return c.dropReasons(env, d)
}

// dropReasons forgets the reasons for an approval that a deployment does not have any more. Its approvals stay.
func (c *change) dropReasons(env *Environment, d *Deployment) error {
	d.ApprovalReasons = reasonsUnder(d.Policies(), d, env.AfterRollback)
	if len(d.ApprovalReasons) == 0 && c.meta.Format >= format.LayerHolds {
		d.Required = 0
	}
	if len(d.ApprovalReasons) > 0 || d.State != AwaitingApproval {
		return nil
	}
	d.Required = 0
	d.AskedAgain = ""
	const why = "it needs no approval any more"
	if err := c.move(d, Pending, why); err != nil {
		return err
	}
	c.emitDeployment(d, Event{Kind: EventApproved, Actor: Watcher, Reason: why})
	return nil
}
