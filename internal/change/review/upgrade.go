package review

import (
	"cmp"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// inheritedKey marks the approvals from before format 14.
const inheritedKey = "inherited"

// inheritedKeys returns the keys that the approvals of a deployment from before format 14 cover: the policy, risk, force push
// and reading that it had, and nothing else.
func inheritedKeys(d *fsm.Deployment) []string {
	keys := append([]string{inheritedKey}, planKeys(d)...)
	for _, code := range []string{fsm.ReasonPolicy, fsm.ReasonRisk, fsm.ReasonRewritten, fsm.ReasonNewReading} {
		if slices.Contains(d.ApprovalReasons, code) {
			keys = append(keys, code)
		}
	}
	return keys
}

// inheritedApprovals returns how many people approved a deployment before format 14, and the keys that they cover.
func inheritedApprovals(d *fsm.Deployment) (approvers uint32, keys []string) {
	if d.Review == nil {
		return uint32(len(d.EarlierApprovals())), inheritedKeys(d)
	}
	for _, decision := range d.Decisions {
		if slices.Contains(decision.Keys, inheritedKey) && !decision.Override {
			approvers++
			keys = decision.Keys
		}
	}
	return approvers, keys
}

// adopted returns all that the state remembers of an environment's refusals from before format 14, one for each deployment.
func (r Reader) adopted(env *fsm.Environment) (refusals []*fsm.RefusedVersion) {
	if !env.AdoptsRefusals {
		return nil
	}
	a := adoption{Reader: r, env: env, byDeployment: map[string]*fsm.RefusedVersion{}, onHold: map[string]bool{}}
	_, digest := r.head(env)
	head, _ := r.versions.Stored(r.state, env.Name, digest) // an invalid head carries nothing
	earlier := fsm.EarlierHolds(r.versions.EarlierRefusals(r.state, env, head), r.state.Deployment)
	for _, hold := range slices.Concat(env.LayerHolds, earlier) {
		a.addHold(hold)
	}
	for hold := range r.state.Holds(env.Name) {
		if hold.IsRefusal() || hold.Reason == "verification_failed" {
			a.addContent(hold)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(a.byDeployment)) {
		if refusal := a.byDeployment[id]; len(refusal.Items) > 0 {
			refusals = append(refusals, refusal)
		}
	}
	return refusals
}

// adoption collects the earlier refusals of an environment.
type adoption struct {
	Reader
	env          *fsm.Environment
	byDeployment map[string]*fsm.RefusedVersion
	onHold       map[string]bool
}

// refusalOf returns the refusal of the deployment that a hold names.
func (a adoption) refusalOf(hold fsm.LayerHold) *fsm.RefusedVersion {
	id := hold.DeploymentID
	if a.byDeployment[id] == nil {
		refusal := &fsm.RefusedVersion{
			Environment: a.env.Name, ID: id, DeploymentID: id, Reason: hold.Reason, Actor: hold.Actor, Message: hold.Message, Since: hold.Since,
		}
		if d := a.state.Deployment(id); d != nil { // a return to that version ends the refusal
			refusal.Digest = d.Digest
		}
		a.byDeployment[id] = refusal
	}
	return a.byDeployment[id]
}

// addHold adopts the hold of a layer, with the files that it knows.
func (a adoption) addHold(hold fsm.LayerHold) {
	refusal := a.refusalOf(hold)
	change := hold.Change
	a.onHold[change.Name] = true
	refusal.Items = append(refusal.Items, fsm.RefusedItem{Kind: fsm.ItemHold, Layer: change.Name})
	refusal.Items = appendItems(refusal.Items, fsm.ItemSource, change.Name, change.Sources...)
	refusal.Items = appendItems(refusal.Items, fsm.ItemContent, change.Name, change.Files...)
	if change.FilesOnly && len(change.Files) < fsm.MaxLayerFiles { // a longer list may lack the refused file
		refusal.Items = appendItems(refusal.Items, fsm.ItemReplaceable, change.Name, "")
	}
}

// addContent adopts the content of a version that was set aside, whether or not its layers are still on hold. Content that is
// served without a hold was approved since.
func (a adoption) addContent(hold *fsm.Hold) {
	described := planning.DescribeRefusal(a.state, a.env, hold.DeploymentID)
	refusal := a.refusalOf(fsm.LayerHold{
		DeploymentID: hold.DeploymentID, Reason: described.GetReason(), Actor: described.GetActor(), Message: described.GetMessage(), Since: hold.Since,
	})
	served, _ := a.versions.Changes(a.state, a.env.Name, "", a.env.Base().Digest) // if it is unreadable, nothing counts as approved
	for _, change := range a.refusedChanges(hold) {
		for _, item := range appendItems(nil, fsm.ItemContent, change.Name, change.Content...) {
			if a.onHold[item.Layer] || !isServed(served, item) {
				refusal.Items = append(refusal.Items, item)
			}
		}
	}
}

// refusedChanges compares a version that was set aside with the one that was served afterwards, or else with the active one. If
// it is no longer retained, only the record of its deployment may know its files.
func (a adoption) refusedChanges(hold *fsm.Hold) []planning.Change {
	d := cmp.Or(a.state.Deployment(hold.DeploymentID), &fsm.Deployment{})
	var candidates []string
	if target := a.state.Deployment(d.RolledBackTo); target != nil {
		candidates = append(candidates, target.Digest)
	}
	if d.Base != nil {
		candidates = append(candidates, d.Base.Digest)
	}
	for _, against := range append(candidates, a.env.Base().Digest) {
		if changes, err := a.versions.Changes(a.state, a.env.Name, against, hold.Digest); err == nil {
			return changes
		}
	}
	var changes []planning.Change
	for _, change := range d.Changes {
		changes = append(changes, planning.Change{Name: change.Name, Content: change.Files})
	}
	return changes
}
