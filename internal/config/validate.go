package config

import (
	"io/fs"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// check finds settings that are valid by themselves but contradict each other.
func (c *Config) check() Problems {
	problems := c.checkShared()
	if c.GitOps.StateDirectory == "" {
		problems = append(problems, c.problem("GitOps.StateDirectory", `is required; for example "/var/honua/deployments"`))
	}
	return slices.Concat(problems, c.checkCluster(), c.checkTLS(), c.checkAuth(), c.checkUI(), c.checkEncryption(), c.checkBackup())
}

func (c *Config) checkShared() Problems {
	return slices.Concat(c.checkRepository(), c.checkEnvironments(), c.checkEnvironmentNames(), c.checkTags(), c.checkPolicies(),
		c.checkVerification(), c.checkNotifications())
}

func (c *Config) checkRepository() (problems Problems) {
	if c.GitOps.RepositoryURL == "" && c.GitOps.RepositoryPath == "" {
		problems = append(problems, c.problem("GitOps.RepositoryUrl", "is missing; name the repository, or a clone of it in GitOps.RepositoryPath"))
	}
	if u, err := url.Parse(c.GitOps.RepositoryURL); err == nil && u.User != nil {
		if _, withPassword := u.User.Password(); withPassword {
			problems = append(problems, c.problem("GitOps.RepositoryUrl", "contains a password; move it to GitOps.Credentials.Password"))
		}
	}
	if dir := c.GitOps.Directory; dir != "" && (!fs.ValidPath(dir) || strings.Contains(dir, `\`)) {
		problems = append(problems, c.problem("GitOps.Directory", `must be a folder within the repository, with forward slashes; for example "gis/config"`))
	}
	return problems
}

var environmentName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func (c *Config) checkEnvironments() (problems Problems) {
	environments := c.GitOps.EnvironmentList()
	if len(environments) == 0 {
		problems = append(problems, c.problem("GitOps.Watcher.Environment", `is required; for example "production", or several under GitOps.Environments`))
	}
	if wanted := c.API.DefaultEnvironment; wanted != "" && !slices.ContainsFunc(environments, func(e Environment) bool { return e.Name == wanted }) {
		problems = append(problems, c.problem("Api.DefaultEnvironment", "%q is not an environment of this node", wanted))
	}
	for _, e := range environments {
		key := "GitOps.Environments." + e.Name
		if e.Name == c.GitOps.Watcher.Environment {
			key = "GitOps.Watcher.Environment"
		}
		if !environmentName().MatchString(e.Name) || strings.EqualFold(e.Name, "common") {
			problems = append(problems, c.problem(key,
				`%q cannot be an environment; use letters, digits, ".", "_" and "-", at most 63, and not "common"`, e.Name))
		}
		if e.Branch == "" {
			problems = append(problems, c.problem("GitOps.Watcher.Branch", `is empty; for example "main"`))
		}
	}
	return problems
}

func (c *Config) checkTags() (problems Problems) {
	for _, name := range slices.Sorted(maps.Keys(c.GitOps.Environments)) {
		e := c.GitOps.Environments[name]
		key := "GitOps.Environments." + name + ".Tag"
		_, err := tagrange.Parse(e.Tag)
		switch {
		case c.Source(key) == "" && e.Tag == "", e.Tag == "" && e.Branch != "":
		case e.Branch != "":
			problems = append(problems, c.problem(key, "is set together with Branch; keep one of them"))
		case err != nil: // also an empty one, which would deploy every commit of the branch
			problems = append(problems, c.problem(key, "%v", err))
		}
	}
	return problems
}

func (c *Config) checkPolicies() (problems Problems) {
	check := func(section string, policy DeploymentPolicy) {
		if hours, ok := policy[policyHours].(DeploymentPolicy); ok && len(hours) != 2 {
			problems = append(problems, c.problem(section+".AllowedHours", "needs both Start and End"))
		}
		if days, ok := policy[policyDays].([]string); ok && len(days) == 0 {
			problems = append(problems, c.problem(section+".AllowedDays", "is empty, so that nothing could ever be deployed; leave it out for every day"))
		}
	}
	check("GitOps.DeploymentPolicy", c.GitOps.DeploymentPolicy)
	for _, name := range slices.Sorted(maps.Keys(c.GitOps.DeploymentPolicies)) {
		check("GitOps.DeploymentPolicies."+name, c.GitOps.DeploymentPolicies[name])
	}
	return problems
}

var nodeName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func (c *Config) checkCluster() (problems Problems) {
	if !nodeName().MatchString(c.Cluster.NodeID) {
		problems = append(problems, c.problem("Cluster.NodeId",
			`%q cannot be a node's name; use letters, digits, ".", "_" and "-", at most 63`, c.Cluster.NodeID))
	}
	if !clusterName().MatchString(c.Cluster.Name) {
		problems = append(problems, c.problem("Cluster.Name",
			`%q cannot be a cluster's name; use lower-case letters, digits and "-", at most 63`, c.Cluster.Name))
	}
	if c.Cluster.DataDirectory == "" {
		problems = append(problems, c.problem("Cluster.DataDirectory", `is required; for example "/var/honua/cluster"`))
	}
	if c.Cluster.Ephemeral && c.Cluster.Voter {
		problems = append(problems, c.problem("Cluster.Ephemeral", "is only for read replicas; set Cluster.Voter: false, or remove it"))
	}
	if c.Cluster.Ephemeral && c.Backup.Directory != "" {
		problems = append(problems, c.problem("Backup.Directory",
			`cannot be used with Cluster.Ephemeral, because such a replica lacks the files of older versions; set it to "", and take backups on a voter`))
	}
	if !strings.Contains(c.Cluster.GossipKey.Reveal(), "${") {
		if _, err := c.Cluster.DecodeGossipKey(); err != nil {
			problems = append(problems, c.problem("Cluster.GossipKey", "must be 16, 24 or 32 bytes in base64; generate one with: head -c 32 /dev/urandom | base64"))
		}
	}
	return problems
}

// clusterName matches DNS labels, because the name becomes a part of the names
// in certificates.
var clusterName = lazyregexp.New(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

func (c *Config) checkTLS() (problems Problems) {
	require := func(section, key, value string) {
		if value == "" {
			problems = append(problems, c.problem(section+"."+key, "is missing; %s needs its certificate and key together", section))
		}
	}
	if c.Cluster.TLS.Enabled() {
		require("Cluster.Tls", "CaFile", c.Cluster.TLS.CAFile)
		require("Cluster.Tls", "CertFile", c.Cluster.TLS.CertFile)
		require("Cluster.Tls", "KeyFile", c.Cluster.TLS.KeyFile)
	}
	if c.API.TLS.Enabled() {
		require("Api.Tls", "CertFile", c.API.TLS.CertFile)
		require("Api.Tls", "KeyFile", c.API.TLS.KeyFile)
	}
	return problems
}

// checkEncryption refuses plain text on addresses other than loopback, unless
// Cluster.Insecure allows it.
func (c *Config) checkEncryption() (problems Problems) {
	if c.Cluster.Insecure {
		return nil
	}
	refuse := func(needed, need, listener, address string) {
		_, port, _ := net.SplitHostPort(address)
		problems = append(problems, c.problem(needed, "%sis required, because %s %q is reachable from other machines; a node that is alone has %s: %q; "+
			"several need it, unless Cluster.Insecure: true allows plain text on a network of their own", need, listener, address, listener, "127.0.0.1:"+port))
	}
	if !c.Cluster.TLS.Enabled() && !loopback(c.Cluster.RaftAddress) {
		refuse("Cluster.Tls", "", "Cluster.RaftAddress", c.Cluster.RaftAddress)
	}
	if c.Cluster.GossipKey == "" && !loopback(c.Cluster.GossipAddress) {
		refuse("Cluster.GossipKey", "", "Cluster.GossipAddress", c.Cluster.GossipAddress)
	}
	if !c.API.TLS.Enabled() && !c.Cluster.TLS.Enabled() && !loopback(c.API.GRPCAddress) {
		refuse("Api.Tls", "or Cluster.Tls ", "Api.GrpcAddress", c.API.GRPCAddress)
	}
	return problems
}
