package admin

import (
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// promotion says what changes if the environment of a deployment gets the configuration that another one has at the same
// commit.
func promotion(state *fsm.State, d *fsm.Deployment, from string, features features) (*pb.Plan, error) {
	environment, err := findEnvironment(state, from)
	if err != nil {
		return nil, err
	}
	sourceVersion, err := storedVersionOf(state, digestAt(state, environment, d))
	if err != nil {
		return nil, err
	}
	ownVersion, err := storedVersionOf(state, d.Digest)
	if err != nil {
		return nil, err
	}
	if sourceVersion == nil || ownVersion == nil {
		return nil, &problem{failure: Precondition, reason: fsm.CodeNoContent, message: fmt.Sprintf(
			"the cluster does not have the configurations of %s and %s at commit %.7s: in a clone of the repository, run honua plan . --between %s %s --to %s",
			from, d.Environment, d.Commit, from, d.Environment, d.Commit)}
	}
	plan, _ := planning.Promotion(planning.Request{ // what cannot be served has its reason in the plan
		Environment: d.Environment, Fallback: planning.FallbackPolicy(state, d.Environment), Compare: features,
		Signs:  planning.SignRulesOf(state, d.Environment),
		Before: planning.Version{Commit: d.Commit, Model: ownVersion.Parse(d.Environment).Model, Policy: ownVersion.Policy},
		After:  planning.Version{Commit: d.Commit, Model: sourceVersion.Parse(from).Model},
	})
	return planning.Message(plan), nil
}

// digestAt returns the version digest of an environment at the commit of another one's deployment, or "" if that is not
// known.
func digestAt(state *fsm.State, env *fsm.Environment, d *fsm.Deployment) string {
	known := state.DeploymentByDigest(env.Name, d.Commit, "")
	switch {
	case known != nil:
		return known.Digest
	case env.LatestCommit == d.Commit: // nothing was to be deployed, because the version was active
		return env.LatestDigest
	case d.UpstreamStatus != nil && d.Gate() != nil && d.Gate().Environment == env.Name:
		return d.UpstreamStatus.Digest
	}
	return ""
}
