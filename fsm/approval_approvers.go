package fsm

import "slices"

// Deployments, rollbacks and captures all count their approvers with the functions of this file.

// requiredApprovers returns how many people have to approve whatever needs approval.
func (p *Policy) requiredApprovers() uint32 { return max(1, p.MinimumApprovers) }

// enoughApprovals reports whether the required number of people have approved.
func enoughApprovals(approvals []Approval, required uint32) bool {
	return uint32(len(approvals)) >= required
}

func (c *change) approvedByCaller(approvals []Approval) bool {
	return slices.ContainsFunc(approvals, func(a Approval) bool { return c.isCaller(a.Approver) })
}

// withApproval returns the approvals with the caller's appended. It copies them, because earlier states share the list.
func (c *change) withApproval(approvals []Approval, comment string) []Approval {
	return append(slices.Clip(approvals), Approval{Approver: c.actor(), At: c.now(), Comment: comment})
}

// checkIdentity refuses a caller without an identity.
func (c *change) checkIdentity() error {
	if c.actor() == Watcher {
		return refuse(ClassDenied, CodeNoIdentity, "an approval needs an identity")
	}
	return nil
}

// checkOverrideReason refuses an override that does not say why the approvals are skipped.
func checkOverrideReason(reason string) error {
	if trimSpace(reason) == "" {
		return refuse(ClassInvalid, CodeNoReason, "an override needs a reason")
	}
	return nil
}
