package node

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/support/doctor"
)

// checkWorkloads adds to a report which issuers of jobs do not show their keys.
func checkWorkloads(ctx context.Context, file string, c *config.Config, to *doctor.Report) {
	for _, name := range slices.Sorted(maps.Keys(c.Auth.Workloads)) {
		w := c.Auth.Workloads[name]
		key := "Auth.Workloads." + name
		authorities, fileErr := auth.Authorities(w.CAFile)
		issuer, err := auth.NewOIDC(auth.OIDCConfig{
			Issuer: w.Issuer, Audience: w.Audience, Algorithms: auth.OIDCAlgorithms(), IdentityClaim: "sub", Authorities: authorities, KeysFile: w.KeysFile,
		})
		if err := cmp.Or(fileErr, err); err != nil {
			to.Valid = false
			to.Problems = append(to.Problems, doctor.Finding{Source: file, Key: key, Message: "cannot be used: " + err.Error()})
			continue
		}
		for _, finding := range issuer.Examine(ctx, false) {
			to.Warnings = append(to.Warnings, doctor.Finding{Source: file, Key: key + "." + finding.Key, Message: finding.Message})
		}
	}
}

// checkIssuer adds to a report what in the settings does not fit the documents of the OpenID Connect issuer. A node works
// without its issuer, so that these are warnings.
func checkIssuer(ctx context.Context, file string, c *config.Config, to *doctor.Report) {
	checkWorkloads(ctx, file, c, to)
	o := c.Auth.OIDC
	if o.Issuer == "" {
		return
	}
	wrong := func(key string, err error) {
		to.Valid = false
		to.Problems = append(to.Problems, doctor.Finding{Source: file, Key: key, Message: "cannot be used: " + err.Error()})
	}
	authorities, err := auth.Authorities(o.CAFile)
	if err != nil {
		wrong("Auth.Oidc.CaFile", err)
		return
	}
	issuer, err := auth.NewOIDC(auth.OIDCConfig{
		Issuer: o.Issuer, Audience: o.Audience, ClientID: o.ClientID, Algorithms: o.Algorithms, IdentityClaim: o.IdentityClaim,
		GroupsClaim: o.GroupsClaim, CLIClientID: o.CLIClientID, Authorities: authorities,
	})
	if err != nil {
		wrong("Auth.Oidc", err)
		return
	}
	if _, err := o.ClientSecret.Expand(); err != nil {
		wrong("Auth.Oidc.ClientSecret", err)
	}
	for _, finding := range issuer.Examine(ctx, len(o.Groups) > 0) {
		to.Warnings = append(to.Warnings, doctor.Finding{Source: file, Key: "Auth.Oidc." + finding.Key, Message: finding.Message})
	}
}
