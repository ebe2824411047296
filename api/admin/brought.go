package admin

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// broughtBy returns the deployment that brought a commit into the version that an environment serves. It returns nil if
// that version lacks the commit, or if the history does not show it. prefix is a prefix of the commit's id.
func broughtBy(state *fsm.State, env *fsm.Environment, prefix string) *fsm.Deployment {
	if env.Active == nil || prefix == "" {
		return nil
	}
	matchesPrefix := func(commit string) bool { return strings.HasPrefix(commit, strings.ToLower(prefix)) }
	for d := state.Deployment(env.Active.DeploymentID); d != nil; {
		plan, _ := storedPlan(d) // without it, only the deployment's own commit is known
		if matchesPrefix(d.Commit) || slices.ContainsFunc(plan.Commits, func(c plans.PlannedCommit) bool { return matchesPrefix(c.Commit) }) {
			return d
		}
		if (d.PreviousCommit == "" || len(plan.Commits) == maxCommits) && overtook(state, d, matchesPrefix) {
			return d
		}
		base := baseOf(state, d)
		if base == nil {
			return nil
		}
		listIncomplete := len(d.RewrittenAway)%maxCommits == 0 // missing, or cut off
		if d.Rewritten && (listIncomplete || slices.ContainsFunc(d.RewrittenAway, matchesPrefix)) {
			return nil // the rewrite dropped the commit, or may have
		}
		earlier := state.Deployment(base.DeploymentID)
		switch {
		case earlier == nil || earlier.Ordinal >= d.Ordinal: // an older commit was retried
			return nil
		case matchesPrefix(d.PreviousCommit):
			return earlier
		}
		d = earlier
	}
	return nil
}

// overtook reports whether a deployment superseded that of a commit, directly or not. It stands in for a list of
// commits that is missing or truncated.
func overtook(state *fsm.State, d *fsm.Deployment, matchesPrefix func(commit string) bool) bool {
	successors := []string{d.ID}
	for older := range state.DeploymentsBefore(d.Environment, d.Ordinal) {
		if slices.Contains(successors, older.SupersededBy) {
			if matchesPrefix(older.Commit) {
				return true
			}
			successors = append(successors, older.ID)
		}
	}
	return false
}
