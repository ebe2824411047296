package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// In format 13, an approval covers the head as it was at that moment, and counts only while the head corrects the deployment in the same
// way (I21). So a head that comes and goes between two polls makes no difference.

// maxSuspended limits the approvals that a deployment keeps for other heads.
const maxSuspended = 100

// correct applies the command's corrections to the waiting deployments.
func (c *change) correct(env *Environment) error {
	if c.meta.Format < format.LayerHolds {
		return c.correctBeforeFormat13(env)
	}
	if c.meta.Format >= format.Reviews {
		return nil
	}
	for known := range c.waiting(env) {
		d := *known
		if err := c.setCorrection(env, &d, c.correctionOf(known)); err != nil {
			return err
		}
		c.deployments.put(&d)
	}
	return nil
}

// correctionOf returns the command's correction of a deployment, or nil.
func (c *change) correctionOf(d *Deployment) *pb.CorrectionValue {
	for _, correction := range c.corrections {
		if correction.GetDeploymentId() == d.ID {
			return correction
		}
	}
	return nil
}

// newCorrection returns the command's correction of a deployment, unless a new approval was already requested for it.
func (c *change) newCorrection(d *Deployment) *pb.CorrectionValue {
	if correction := c.correctionOf(d); c.meta.Format >= format.DroppedCommits && correction.GetDigest() != d.Corrected {
		return correction
	}
	return nil
}

// setCorrection records how the head corrects a deployment, and counts the approvals that cover it. correction may be nil.
func (c *change) setCorrection(env *Environment, d *Deployment, correction *pb.CorrectionValue) error {
	d.Reverted = correction.GetReverted()
	if correction.GetDigest() == d.Corrected {
		return nil
	}
	justRetried := d.InitiatedBy != Watcher && d.Corrected == "" // whoever did that knew the head
	d.Corrected = correction.GetDigest()
	if d.Overridden && (justRetried || d.Corrected == "") {
		return nil
	}
	var covering, others []Approval
	for _, a := range slices.Concat(d.Approvals, d.suspended) {
		counted := slices.ContainsFunc(covering, func(b Approval) bool { return c.text().equalFold(a.Approver, b.Approver) })
		if (d.Corrected == "" || a.correction == d.Corrected) && !counted {
			covering = append(covering, a)
		} else {
			others = append(others, a)
		}
	}
	var err error
	switch {
	case d.Corrected == "":
		err = c.clearReason(env, d, ReasonCorrected)
	case len(covering) == 0:
		err = c.resetApprovals(env, d, correction.GetSummary())
	default:
		d.ApprovalReasons = reasonsUnder(d.Policies(), d, env.AfterRollback)
		d.Required = requiredApprovals(env, d)
	}
	d.Approvals = covering
	d.suspended = others[:min(len(others), maxSuspended)]
	if err != nil {
		return err
	}
	return c.recount(d, correction.GetSummary())
}
