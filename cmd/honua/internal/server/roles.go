package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/internal/config"
)

// The roles of identities, groups and workloads follow a reload. A lockout must not wait for a restart, which is unsafe
// while another voter is down (I34).

// authSettings returns the section Auth that is in effect: that of the start, with the roles of the last reload.
func (srv *Server) authSettings() config.Auth {
	settings := srv.config.Auth
	settings.Enabled = new(srv.config.AuthEnabled())
	if srv.process.reloadedAuth == nil {
		return settings
	}
	if reloaded := srv.process.reloadedAuth.Load(); reloaded != nil {
		settings.Identities = reloaded.Identities
		settings.OIDC.Groups = reloaded.OIDC.Groups
		settings.Workloads = reloaded.Workloads
	}
	return settings
}

// applyRoles makes the roles of authSettings count for all later calls.
func (srv *Server) applyRoles(ctx context.Context) {
	if srv.readers == nil {
		return
	}
	srv.applyingRoles.Lock()
	defer srv.applyingRoles.Unlock()
	roles, err := srv.readRoles()
	if err = errors.Join(err, srv.readers.SetRoles(roles)); err != nil {
		srv.component("admin").ErrorContext(ctx, "some entries of Auth give no roles until they are fixed and reloaded", "error", err)
	}
}

// readRoles returns the roles of authSettings. An entry with an error gives no role, and the others are returned with it.
func (srv *Server) readRoles() (auth.Roles, error) {
	settings := srv.authSettings()
	identities, identitiesErr := grants("Auth.Identities", settings.Identities)
	groups, groupsErr := grants("Auth.Oidc.Groups", settings.OIDC.Groups)
	workloads, workloadsErr := srv.workloads(settings.Workloads)
	return auth.Roles{Identities: identities, Groups: groups, Workloads: workloads}, errors.Join(identitiesErr, groupsErr, workloadsErr)
}

func grants(key string, configured map[string]config.Access) (map[string]auth.Grants, error) {
	found := make(map[string]auth.Grants, len(configured))
	var errs []error
	for name, access := range configured {
		one, err := auth.ParseGrants(access.Roles...)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s: %w", key, name, err))
			one = auth.Grants{}
		}
		found[name] = one
	}
	return found, errors.Join(errs...)
}

func (srv *Server) workloads(configured map[string]config.Workload) (found []auth.Workload, err error) {
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		w := configured[name]
		roles, rolesErr := auth.ParseGrants(w.Roles...)
		verifier, verifierErr := srv.verifierOf(workloadIssuer{w.Issuer, w.Audience, w.CAFile, w.KeysFile})
		if cause := cmp.Or(rolesErr, verifierErr); cause != nil {
			err = errors.Join(err, fmt.Errorf("Auth.Workloads.%s: %w", name, cause))
			continue
		}
		found = append(found, auth.Workload{Name: name, Issuer: verifier, Claims: w.Claims, Roles: roles})
	}
	return found, err
}

// workloadIssuer has the settings of a workload that say how its tokens are verified.
type workloadIssuer struct{ url, audience, caFile, keysFile string }

// verifierOf reuses a verifier, so that a reload while the issuer is down keeps the keys that were fetched.
func (srv *Server) verifierOf(i workloadIssuer) (*auth.OIDC, error) {
	if known := srv.verifiers[i]; known != nil {
		return known, nil
	}
	authorities, err := auth.Authorities(i.caFile)
	if err != nil {
		return nil, err
	}
	verifier, err := auth.NewOIDC(auth.OIDCConfig{
		Issuer: i.url, Audience: i.audience, Algorithms: auth.OIDCAlgorithms(), Authorities: authorities, KeysFile: i.keysFile,
		ExpiryTime: srv.clock.Latest, Logger: srv.component("admin"),
	})
	if err != nil {
		return nil, err
	}
	if srv.verifiers == nil {
		srv.verifiers = map[workloadIssuer]*auth.OIDC{}
	}
	srv.verifiers[i] = verifier
	return verifier, nil
}
