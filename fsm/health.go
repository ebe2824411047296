package fsm

import (
	"slices"
	"strings"
)

// assess derives an environment's health from the reports of its nodes. It does
// not overwrite the result of an operation: Progressing lasts until the
// operation ends, and Unhealthy until something else is activated. Anything
// that breaks later is drift, which makes the environment Degraded and never
// causes a rollback.
func (c *change) assess(env *Environment) {
	if env.Active == nil || env.Operation != nil || env.Health == Unhealthy {
		return
	}
	env.Health = Healthy
	env.HealthMessage = ""
	var findings []string
	for n := range c.nodes.all("") {
		if finding := n.finding(env); finding != "" {
			findings = append(findings, finding)
		}
	}
	if len(findings) > 0 {
		env.Health = Degraded
		env.HealthMessage = strings.Join(findings, "; ")
	}
}

// finding names a problem that an available voter has with what it serves, or "".
func (n *Node) finding(env *Environment) string {
	if n == nil || !n.Available || !n.Voter {
		return ""
	}
	served := n.serves(env.Name)
	switch {
	case served == nil:
		return "node " + n.ID + " does not serve it yet"
	case served.Epoch < env.Active.Epoch || served.Index < env.Active.Index:
		return "node " + n.ID + " serves an earlier activation"
	case !served.Healthy:
		return "node " + n.ID + ": " + served.Message
	default:
		return ""
	}
}

// assessAll assesses the environments for which the report of a node changed.
// before is nil for a new node, and after for one that was removed.
func (c *change) assessAll(before, after *Node) {
	for env := range c.environments.all("") {
		sameFaults := slices.EqualFunc(before.FaultsIn(env.Name), after.FaultsIn(env.Name), ServingFault.equal)
		if env.Active == nil || (sameFaults && before.finding(env) == after.finding(env)) {
			continue
		}
		updated := *env
		c.assess(&updated)
		c.noteHealthy(&updated)
		sameHealth := updated.Health == env.Health && updated.HealthMessage == env.HealthMessage && updated.DegradedSince == env.DegradedSince
		if !sameHealth || !sameFaults || !slices.Equal(updated.LayerOutages, env.LayerOutages) {
			c.touch(&updated)
		}
	}
}

// SyncOf compares what an environment serves with the head of its branch.
func SyncOf(env *Environment) SyncStatus {
	switch {
	case env.Operation != nil && env.Operation.Kind == Deploy:
		return Syncing
	case env.KnownHead() != env.LatestCommit: // the head is still being fetched or planned
		return OutOfSync
	case env.LatestCommit == "":
		return SyncUnknown
	case env.Active != nil && env.LatestDigest != "" && env.LatestDigest == env.Active.Digest:
		return Synced
	default:
		return OutOfSync
	}
}

// SyncOfDeployment returns the sync status for one deployment.
func SyncOfDeployment(d *Deployment) SyncStatus {
	switch d.State {
	case Completed:
		return Synced
	case Applying:
		return Syncing
	default:
		return OutOfSync
	}
}
