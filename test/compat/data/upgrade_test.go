//go:build linux

package data_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// rolledBackLayers returns the layers, by environment, whose changes test/compat/record rolled back in a cluster.
func rolledBackLayers(cluster string) map[string][]string {
	return map[string]map[string][]string{
		data.Single:   {"production": {"rivers"}},
		data.Three:    {"development": {"lakes"}},
		data.Informed: {"development": {"cities"}},
		data.Tagged:   {"production": {"wells"}},
		data.Checked:  {"production": {"stops"}},
		data.Watched:  {"production": {"the policy"}},
		data.Incident: {"production": {"roads"}},
		data.Refused:  {"production": {"undone"}},
		data.Waiting:  {"production": {"repeated", "reverted"}, "staging": {"reverted"}},
		data.Held:     {"qa": {"roads"}},
	}[cluster]
}

// awaitUpgraded waits until the leader has drawn all conclusions from a new format, and returns the state.
func awaitUpgraded(t *testing.T, c *harness.Cluster) (state *fsm.State) {
	t.Helper()
	for _, environment := range c.Environments {
		c.CLI("environment", "sync", environment) // its exit code says what the environment waits for
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		state = c.ReplicatedState()
		for env := range state.Environments() {
			if env.AdoptsRefusals {
				return fmt.Errorf("the refusals of %s are not adopted yet", env.Name)
			}
			if !state.FormatEnabled(format.Reviews) && state.HasEarlierRefusals(env) && env.ComparedHead != state.HeadKey(env) {
				return fmt.Errorf("the head of %s is not compared yet", env.Name)
			}
			for _, id := range env.Waiting {
				d := state.Deployment(id)
				if state.PlanStale(d) || state.Unreviewed(d) {
					return fmt.Errorf("%s is not planned again yet", id)
				}
			}
		}
		return nil
	})
	return state
}

// I5, I39: for the clusters of every release, neither the floor nor the newest format starts a deployment or forgets a
// rollback.
func TestUpgradeStartsNoDeploymentAndForgetsNoRollback(t *testing.T) {
	for _, name := range data.Clusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			recorded := recordedState(t, name)
			c := data.Open(t, name)
			start(c)
			awaitUpgraded(t, c)
			finishUpgrade(t, c)
			state := awaitUpgraded(t, c)
			for before := range recorded.Environments() {
				env := state.Environment(before.Name)
				wantNothingStarted(t, recorded, state, env)
				held := heldLayers(state, env)
				for _, layer := range rolledBackLayers(name)[env.Name] {
					if !slices.Contains(held, layer) {
						t.Errorf("%s has forgotten the rollback of %s: it holds %q", env.Name, layer, held)
					}
				}
			}
		})
	}
}

// heldLayers returns the layers that the stored refusals of an environment put on hold.
func heldLayers(state *fsm.State, env *fsm.Environment) (layers []string) {
	for refused := range state.RefusedVersions(env.Name) {
		for _, item := range refused.Items {
			if item.Kind == fsm.ItemHold {
				layers = append(layers, item.Layer)
			}
		}
	}
	return layers
}

func wantNothingStarted(t *testing.T, recorded, state *fsm.State, env *fsm.Environment) {
	t.Helper()
	before := recorded.Environment(env.Name)
	if env.Base().Activation != before.Base().Activation || (env.Operation != nil && before.Operation == nil) {
		t.Errorf("%s has started a deployment: it serves %+v, and applies %+v", env.Name, env.Active, env.Operation)
	}
	for _, id := range before.Waiting {
		// The approval timeout may have ended the wait since the recording.
		d := state.Deployment(id)
		if recorded.Deployment(id).State == fsm.AwaitingApproval && d.State != fsm.AwaitingApproval && d.ReasonCode != "approval_timeout" {
			t.Errorf("%s awaited approval, and is now %s", id, d.State)
		}
	}
}

// I39: the file that 0.12.0 rolled back, and that was reverted in Git, waits for a person when it is committed again.
func TestRevertedFileNeedsApprovalAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Waiting)
	start(c)
	awaitUpgraded(t, c)
	wrong := c.Repo.Git("log", "-1", "--format=%H", "--grep", "^Export the layer reverted")
	c.Repo.Git("checkout", wrong, "--", "data/reverted.csv")
	commit := c.Repo.Commit("Export the wrong file again")
	c.CLI("environment", "sync", "staging")
	harness.Eventually(t, harness.DeployWithin, func() error {
		state := c.ReplicatedState()
		for _, id := range state.Environment("staging").Waiting {
			d := state.Deployment(id)
			if d.Commit == commit && d.State == fsm.AwaitingApproval && strings.HasPrefix(d.Held, "reverted is on hold") {
				return nil
			}
		}
		return fmt.Errorf("no deployment awaits approval for the hold: %s", c.CLI("deployment", "list", "-e", "staging").Out)
	})
	wantReleasedFeatures(t, c, data.Waiting)
}
