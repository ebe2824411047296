package planning

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// Notices finds what people should know about the waiting deployments of one state, beyond their plans. It belongs to one
// goroutine.
type Notices struct {
	state    *fsm.State
	versions *Versions
	visible  func(environment string) bool
	// served has the active version of each environment. It is nil until it is needed.
	served map[string]*exposure.Version
}

// NewNotices returns the notices for somebody who may know of the visible environments. versions may be nil.
func NewNotices(state *fsm.State, versions *Versions, visible func(environment string) bool) *Notices {
	return &Notices{state: state, versions: versions, visible: visible}
}

// Of returns the notices for the waiting deployment d. Each tells approvers one of the following:
//
//   - The data that d publishes are already public in another environment.
//   - Some data could not be searched for email addresses and phone numbers.
//   - An earlier deployment has the same files as d, so a rollback to that deployment would serve them at once.
//
// Notices are informational, and never remove the need for approval.
func (n *Notices) Of(d *fsm.Deployment) (found []health.Finding) {
	env := n.state.Environment(d.Environment)
	if env == nil || !d.State.Waiting() {
		return nil
	}
	active, activeErr := n.activeGrants(env)
	version, err := n.versions.Stored(n.state, env.Name, d.Digest)
	if activeErr != nil || err != nil {
		return nil
	}
	waiting := version.Model.Grants()
	change := exposure.NewChange(active, waiting, nil)
	target := n.rollbackTarget(env, d)
	if d.State == fsm.AwaitingApproval {
		if environments, layers := n.alreadyPublic(env.Name, change.Publications()); len(layers) > 0 {
			found = append(found, health.AlreadyPublic.With(d.ID, ListNames(environments), ListNames(layers)))
		}
		if layers := unsearchedLayers(version.Model, change); len(layers) > 0 {
			found = append(found, health.ContactsUnchecked.With(d.ID, ListNames(layers)))
		}
	}
	if target != nil && len(change.Gains()) == 0 {
		found = append(found, health.RollbackAvailable.With(d.Commit[:min(7, len(d.Commit))], target.ID, env.Name))
	}
	for i := range found {
		found[i].DeploymentID = d.ID
	}
	return found
}

// NoticeTexts formats the notices of a deployment as warnings for its plan.
func NoticeTexts(notices []health.Finding) (texts []string) {
	for _, f := range notices {
		texts = append(texts, f.String())
	}
	return texts
}

func (n *Notices) activeGrants(env *fsm.Environment) ([]exposure.Grant, error) {
	version, err := n.versions.Stored(n.state, env.Name, env.Base().Digest)
	return version.Model.Restricted(n.state.Restrictions(env.Name)).Grants(), err
}

// rollbackTarget returns the retained deployment that has the files of a waiting one, if a rollback to it can start now and
// needs no approval.
func (n *Notices) rollbackTarget(env *fsm.Environment, d *fsm.Deployment) *fsm.Deployment {
	if env.Operation != nil || fsm.PolicyInForce(n.state, env.Name).RollbackRequiresApproval || len(n.versions.LostFiles(n.state, d.Digest)) > 0 {
		return nil
	}
	if n.mayBeRolledBack(env, d.Digest) {
		return nil
	}
	for earlier := range n.state.Deployments(env.Name) {
		if earlier.Digest != d.Digest {
			continue
		}
		if target, err := n.state.RollbackTarget(env, earlier.ID); err == nil {
			return target
		}
	}
	return nil
}

// mayBeRolledBack reports whether a rollback undid the last activation of a version, or the history no longer says.
func (n *Notices) mayBeRolledBack(env *fsm.Environment, digest string) bool {
	for a := range n.state.Activations(env.Name) {
		if a.Digest == digest {
			return n.state.WasRolledBack(env, digest)
		}
	}
	return true
}

// alreadyPublic returns the other environments that serve some of the publications to the public, and their layers.
func (n *Notices) alreadyPublic(own string, publications []exposure.Publication) (environments, layers []string) {
	if len(publications) == 0 {
		return nil, nil
	}
	for name, version := range n.servedVersions() {
		for _, p := range publications {
			if name == own || !version.Shows(p) {
				continue
			}
			layers = append(layers, p.Layer())
			if n.visible(name) {
				environments = append(environments, name)
			}
		}
	}
	if len(environments) == 0 {
		environments = []string{"another environment"}
	}
	return sortedSet(environments), sortedSet(layers)
}

func (n *Notices) servedVersions() map[string]*exposure.Version {
	if n.served != nil {
		return n.served
	}
	n.served = map[string]*exposure.Version{}
	for env := range n.state.Environments() {
		if version, err := n.versions.Stored(n.state, env.Name, env.Base().Digest); err == nil {
			served := version.Model.Restricted(AccessDefaults{}.Restrictions(n.state, env.Name))
			n.served[env.Name] = exposure.NewVersion(served.Grants())
		}
	}
	return n.served
}

// unsearchedLayers returns the layers that publish new columns from a live table or from a file on the nodes. Plans do not read
// such data, so they cannot search it for contact details.
func unsearchedLayers(m *model.Model, change *exposure.Change) (layers []string) {
	byID := model.LayersByID(m)
	sources := model.SourcesByID(m)
	for _, gain := range change.Gains() {
		source := sources[strings.ToLower(byID[strings.ToLower(gain.Layer)].DataSource)]
		gainsValues := len(gain.Gained.Named()) > 0 || gain.Gained.Contains(exposure.OtherColumns)
		if gainsValues && source != nil && source.Capture == nil && source.Path == "" {
			layers = append(layers, gain.Layer)
		}
	}
	return sortedSet(layers)
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
