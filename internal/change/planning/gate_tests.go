package planning

import (
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ExpectedTests returns the sorted names of the tests that a deployment's gate expects, and how long it waits for a result.
func ExpectedTests(d *fsm.Deployment) (names []string, timeout time.Duration) {
	gate := d.Gate()
	if gate == nil {
		return nil, 0
	}
	for _, p := range d.Policies() {
		if stated := statedGate(p, gate.Environment); stated.Tests != "" {
			names = append(names, stated.TestNames()...)
			timeout = max(timeout, stated.TestsExpire())
		}
	}
	slices.Sort(names)
	return slices.Compact(names), timeout
}

// statedGate returns a policy's gate if it names an environment, and otherwise the zero gate. A policy that cannot be read has
// a closed window, so nothing passes for lack of its tests.
func statedGate(p *fsm.Policy, environment string) policy.Gate {
	if p == nil || p.After == nil || p.After.Environment != environment {
		return policy.Gate{}
	}
	parsed, _ := policy.FromNormalised(p.Canonical)
	return parsed.After
}

// TestFollowers returns, for each test that a gate expects of an environment, the environments behind those gates. A policy that
// waits to be deployed counts too, so that its first report is not refused.
func TestFollowers(state *fsm.State, environment string) map[string][]string {
	followers := map[string][]string{}
	for env := range state.Environments() {
		if env.Retired {
			continue
		}
		policies := []*fsm.Policy{fsm.PolicyInForce(state, env.Name)}
		for _, id := range env.Waiting {
			policies = append(policies, state.Deployment(id).NextPolicy)
		}
		for _, p := range policies {
			for _, name := range statedGate(p, environment).TestNames() {
				if !slices.Contains(followers[name], env.Name) {
					followers[name] = append(followers[name], env.Name)
				}
			}
		}
	}
	return followers
}

// NameTests reports whether a policy in some settings expects tests.
func NameTests(settings *pb.SettingsValue) bool {
	return slices.ContainsFunc(settings.GetEnvironments(), func(e *pb.EnvironmentValue) bool {
		parsed, _ := policy.FromNormalised(e.GetPolicy().GetCanonical())
		return parsed.After.Tests != ""
	})
}
