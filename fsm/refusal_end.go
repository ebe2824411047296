package fsm

import (
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A refusal ends in three ways: by a deployment whose approvals covered it, by a return to its version, or, for holds alone, by
// the decision of enough people.

func refusalEndsOf(values []*pb.RefusalEndValue) (ends []RefusalEnd) {
	for _, v := range values {
		ends = append(ends, RefusalEnd{ID: v.GetId(), Digest: v.GetDigest(), Items: v.GetItems()})
	}
	return ends
}

// endRefusals ends the items that the leader selected when a deployment began.
func (c *change) endRefusals(env *Environment, ends []RefusalEnd, why string) {
	for _, end := range ends {
		r := c.refusals.get(join(env.Name, end.ID, end.Digest))
		isSelected := func(i int, _ RefusedItem) bool { return i/8 < len(end.Items) && end.Items[i/8]&(1<<(i%8)) != 0 }
		if r != nil && r.Complete && c.endItems(*r, isSelected) {
			c.audit("environment.end_hold", env.Name, env.Name, why, "refusal "+r.ID)
		}
	}
}

// endRefusalOf ends the refusal of a version to which a person returns. If a rollback only passed over that version, its other
// versions stay refused.
func (c *change) endRefusalOf(env *Environment, target *Deployment) {
	records := slices.Collect(c.refusals.all(env.Name + "\x00"))
	for _, r := range records {
		isTarget := r.Digest == target.Digest || (r.visibleDigest != "" && r.visibleDigest == target.visibleDigest)
		if !isTarget || r.Reason != holdRolledBack {
			continue
		}
		for _, other := range records {
			if other == r || (other.ID == r.ID && !r.PassedOver) {
				c.refusals.drop(other.key())
			}
		}
		c.audit("environment.end_hold", env.Name, env.Name, "returned to deployment "+target.ID, "refusal "+r.ID)
	}
}

// endHold counts the caller's request to end the holds of some layers, and ends those that enough people want ended.
func (c *change) endHold(command *pb.EndHoldCommand) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	reason := trimSpace(command.GetReason())
	if reason == "" {
		return Result{}, refuse(ClassInvalid, CodeNoReason, "ending a hold needs a reason")
	}
	if err := c.checkIdentity(); err != nil {
		return Result{}, err
	}
	records := slices.Collect(c.refusals.all(env.Name + "\x00"))
	if env.AdoptsRefusals || slices.ContainsFunc(records, func(r *RefusedVersion) bool { return !r.Complete }) {
		return Result{}, refuse(ClassAborted, CodeBusy, "the layers of a refusal in %q are still being recorded: try again", env.Name)
	}
	onHold := map[string]bool{}
	for _, layer := range command.GetLayers() {
		onHold[layer] = false
	}
	for _, r := range records {
		if err := c.voteToEnd(env, *r, onHold); err != nil {
			return Result{}, err
		}
	}
	for _, layer := range command.GetLayers() {
		if !onHold[layer] {
			return Result{}, refuse(ClassPrecondition, CodeNotOnHold, "%q is not on hold in %q: honua environment show %[2]s", layer, env.Name)
		}
	}
	c.audit("environment.end_hold", env.Name, env.Name, reason, shorten(strings.Join(command.GetLayers(), ", ")))
	c.decide(env)
	return result(env, ""), nil
}

// voteToEnd counts the caller for those of a record's holds whose layers are keys of onHold, and marks them there.
func (c *change) voteToEnd(env *Environment, r RefusedVersion, onHold map[string]bool) error {
	policy := effectivePolicy(c.meta.Settings, env, env.Name)
	required := policy.requiredApprovers()
	if policy.ForbidAuthorApproval && r.contributorsUnknown { // one of two people is not deciding about their own work alone
		required = max(required, 2)
	}
	barred, _ := c.involved(&Deployment{Contributors: r.contributors}, c.actor())
	voters := map[string][]string{}
	for _, vote := range r.Votes {
		voters[vote.Layer] = append(voters[vote.Layer], vote.Approver)
	}
	r.Votes = slices.Clip(r.Votes)
	ended := map[string]bool{}
	for _, item := range r.Items {
		if _, named := onHold[item.Layer]; !named || item.Kind != ItemHold {
			continue
		}
		if barred && policy.ForbidAuthorApproval {
			return refuse(ClassDenied, CodeContributor, "%s contributed to the refused deployment %s, and policy forbids approving one's own work",
				c.actor(), r.DeploymentID)
		}
		onHold[item.Layer] = true
		if !slices.ContainsFunc(voters[item.Layer], c.isCaller) {
			voters[item.Layer] = append(voters[item.Layer], c.actor())
			r.Votes = append(r.Votes, HoldVote{Layer: item.Layer, Approver: c.actor()})
		}
		ended[item.Layer] = uint32(len(voters[item.Layer])) >= required
	}
	if len(ended) == 0 {
		return nil
	}
	r.Votes = slices.DeleteFunc(slices.Clone(r.Votes), func(vote HoldVote) bool { return ended[vote.Layer] })
	c.refusals.put(&r)
	c.endItems(r, func(_ int, item RefusedItem) bool { return item.Kind != ItemContent && ended[item.Layer] })
	return nil
}
