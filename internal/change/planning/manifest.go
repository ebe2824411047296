package planning

import (
	"cmp"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Manifest returns the Components to store for a version of an environment. A gate compares them with stored digests
// byte by byte, so a definition that the state knows by the digest of an earlier release keeps that digest.
func (v Version) Manifest(state *fsm.State, environment string) []fsm.Component {
	components := v.Components()
	for i, earlier := range v.With(pinned.Unicode15).Components() {
		variants := pinned.Variants{pinned.Current: components[i].Definition, pinned.Unicode15: earlier.Definition}
		components[i].Definition = variants.Match(storedDefinitions(state, environment, earlier.Name))
	}
	return components
}

// storedDefinitions yields the digests that a state has of a component. 0.13 may have stored a second digest for the
// same definition, so those that decide most at the environment's gate come first.
func storedDefinitions(state *fsm.State, environment, component string) iter.Seq[string] {
	return func(yield func(string) bool) {
		var digests []string
		addVersion := func(env *fsm.Environment, version string) {
			if m := state.Manifest(env.Name, version); m != nil {
				digests = append(digests, definitionIn(m, component))
			}
		}
		addActive := func(name string) {
			if env := state.Environment(name); env != nil {
				addVersion(env, env.Base().Digest)
			}
		}
		addActive(environment) // an untouched component must not count as changed
		for env, gate := range state.Gates() {
			if env.Name == environment {
				addActive(gate.Environment) // what is served there has outlived a rejection of its other digest
			}
		}
		var tried []string
		for env := range state.Environments() {
			if trial := state.Trial(env.Name, component); trial != nil {
				digests = append(digests, trial.Rejected...)
				for _, period := range slices.Backward(trial.Periods) {
					tried = append(tried, period.Definition)
				}
			}
		}
		digests = append(digests, tried...)
		for env := range state.Environments() {
			for _, version := range env.Kept {
				addVersion(env, version)
			}
		}
		slices.Values(digests)(yield)
	}
}

// definitionIn returns the digest of a component's definition, or "" if the manifest lacks the component.
func definitionIn(m *fsm.Manifest, component string) string {
	byName := func(c fsm.Component, name string) int { return cmp.Compare(c.Name, name) }
	if i, found := slices.BinarySearchFunc(m.Components, component, byName); found {
		return m.Components[i].Definition
	}
	return ""
}
