package auth

import (
	"fmt"
	"slices"
	"strings"
)

// Roles are the roles that a node's settings give. They can be replaced while it runs, so that a lockout needs no restart.
type Roles struct {
	// Identities are the roles of identities, whose names are compared regardless of
	// case. For a certificate they replace the roles inside it.
	Identities map[string]Grants
	// Groups are the roles of the groups in OIDC tokens.
	Groups map[string]Grants
	// Workloads are the jobs whose own tokens are accepted.
	Workloads []Workload
}

// SetRoles replaces the roles for all later calls, or returns an error that wraps ErrConfig.
func (a *Authenticator) SetRoles(roles Roles) error {
	if slices.ContainsFunc(roles.Workloads, func(w Workload) bool { return w.Issuer == nil || len(w.Claims) == 0 }) {
		return fmt.Errorf("%w: a workload needs Issuer and Claims", ErrConfig)
	}
	folded := make(map[string]Grants, len(roles.Identities))
	for name, grants := range roles.Identities {
		folded[strings.ToLower(name)] = grants
	}
	roles.Identities = folded
	a.roles.Store(&roles)
	return nil
}

// Groups returns the groups that have a role now. The caller must not change them.
func (a *Authenticator) Groups() map[string]Grants { return a.roles.Load().Groups }

// ofIdentity returns the roles of an identity, and whether the settings list it.
func (r *Roles) ofIdentity(name string) (grants Grants, listed bool) {
	grants, listed = r.Identities[strings.ToLower(name)]
	return grants, listed
}

// ofMember returns the roles of an identity and its groups.
func (r *Roles) ofMember(identity string, groups []string) Grants {
	grants := Grants{}
	own, _ := r.ofIdentity(identity)
	grants.join(own)
	for _, group := range groups {
		grants.join(r.Groups[group])
	}
	return grants
}

// ofWorkloads returns the roles of entries. Those of identities and groups never count for a job.
func (r *Roles) ofWorkloads(names []string) Grants {
	grants := Grants{}
	for _, w := range r.Workloads {
		if slices.Contains(names, w.Name) {
			grants.join(w.Roles)
		}
	}
	return grants
}

// knownGroups returns the groups that have a role. The others, which can be thousands, would go into the log with
// every command.
func (r *Roles) knownGroups(groups []string) []string {
	var found []string
	for _, group := range groups {
		if _, known := r.Groups[group]; known {
			found = append(found, group)
		}
	}
	return found
}
