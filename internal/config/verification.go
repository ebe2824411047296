package config

import (
	"maps"
	"slices"
	"strings"
)

// Verification says which commits have to be signed, and with whose keys. Each
// node has its own files with keys, and the rest is the same in the whole
// cluster.
type Verification struct {
	VerificationRule
	// PGPKeyringFiles, SSHAllowedSignersFile and SSHRevokedKeysFile have the keys that may sign. They are absolute paths.
	PGPKeyringFiles       []string
	SSHAllowedSignersFile string
	SSHRevokedKeysFile    string
}

// VerificationRule says which commits of one environment have to be signed.
type VerificationRule struct {
	// Mode is none, warn or required. "" means that another rule decides.
	Mode string
	// Commits is head or all. "" means that another rule decides.
	Commits string
}

// VerificationFor returns the rule of an environment, with defaults.
func (g *GitOps) VerificationFor(environment string) VerificationRule {
	rule := g.Verification.VerificationRule
	for name, own := range g.Verifications {
		if !strings.EqualFold(name, environment) {
			continue
		}
		if own.Mode != "" {
			rule.Mode = own.Mode
		}
		if own.Commits != "" {
			rule.Commits = own.Commits
		}
	}
	if rule.Mode == "" {
		rule.Mode = "none"
	}
	if rule.Commits == "" {
		rule.Commits = "head"
	}
	return rule
}

func (v *Verification) describe(t *table) {
	v.VerificationRule.describe(t)
	list(t, "PgpKeyringFiles", plain(), &v.PGPKeyringFiles, "Files with the public PGP keys that may sign commits. They are read at every check.")
	one(t, "SshAllowedSignersFile", plain(), &v.SSHAllowedSignersFile, preset{},
		"File with the SSH keys that may sign commits, in the format ALLOWED SIGNERS of ssh-keygen. It is read at every check.")
	one(t, "SshRevokedKeysFile", plain(), &v.SSHRevokedKeysFile, preset{}, "File with revoked SSH public keys or SHA256 fingerprints, one on each line.")
}

func (v *VerificationRule) describe(t *table) {
	one(t, "Mode", oneOf("none", "warn", "required"), &v.Mode, derived("none"),
		"Whether commits have to be signed. required: others are never deployed; warn: they are deployed with a warning.")
	one(t, "Commits", oneOf("head", "all"), &v.Commits, derived("head"),
		"Which commits have to be signed: the newest one, or all since the deployed one.")
}

func (c *Config) checkVerification() (problems Problems) {
	v := c.GitOps.Verification
	if len(v.PGPKeyringFiles) > 0 || v.SSHAllowedSignersFile != "" {
		return nil
	}
	for _, e := range c.GitOps.EnvironmentList() {
		if c.GitOps.VerificationFor(e.Name).Mode != "none" {
			problems = append(problems, c.problem("GitOps.Verification",
				"names nobody who may sign for environment %s; set PgpKeyringFiles or SshAllowedSignersFile", e.Name))
			return problems
		}
	}
	return nil
}

// checkEnvironmentNames refuses signature rules and policies for environments that do not exist. With a misspelt name, the
// real environment would lack them (I40).
func (c *Config) checkEnvironmentNames() (problems Problems) {
	var known []string
	for _, e := range c.GitOps.EnvironmentList() {
		known = append(known, e.Name)
	}
	check := func(section string, names []string) {
		for _, name := range names {
			if !containsFold(known, name) {
				problems = append(problems, c.problem(section+"."+name, "no such environment is configured; the environments are %s", strings.Join(known, ", ")))
			}
		}
	}
	check("GitOps.Verifications", slices.Sorted(maps.Keys(c.GitOps.Verifications)))
	check("GitOps.DeploymentPolicies", slices.Sorted(maps.Keys(c.GitOps.DeploymentPolicies)))
	return problems
}
