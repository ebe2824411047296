package fsm

import "slices"

// BundlesInService returns the bundles that an environment serves, stages, or would roll back to. Unlike BundlesAtHand it
// leaves out those of waiting deployments.
func (s *State) BundlesInService(env *Environment) []*Bundle {
	var bundles []*Bundle
	if env.Active != nil {
		bundles = append(bundles, tablesOf(s).bundles.get(env.Active.Digest))
	}
	if env.Operation != nil {
		bundles = append(bundles, tablesOf(s).bundles.get(env.Operation.Digest))
	}
	if d := newChange(s, Entry{}, nil).previousVersion(env); d != nil {
		bundles = append(bundles, tablesOf(s).bundles.get(d.Digest))
	}
	return slices.DeleteFunc(bundles, func(b *Bundle) bool { return b == nil })
}
