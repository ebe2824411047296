package fsm

import "slices"

// VersionsInService returns the versions that an environment serves, stages, or would roll back to. Unlike VersionsAtHand it
// leaves out those of waiting deployments.
func (s *State) VersionsInService(env *Environment) []*Version {
	var versions []*Version
	if env.Active != nil {
		versions = append(versions, tablesOf(s).versions.get(env.Active.Digest))
	}
	if env.Operation != nil {
		versions = append(versions, tablesOf(s).versions.get(env.Operation.Digest))
	}
	if d := newChange(s, Entry{}, nil).previousVersion(env); d != nil {
		versions = append(versions, tablesOf(s).versions.get(d.Digest))
	}
	return slices.DeleteFunc(versions, func(b *Version) bool { return b == nil })
}
