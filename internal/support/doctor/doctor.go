// Package doctor implements the host checks of `honua config check`. It finds files that others may read, certificates
// that expire, unknown hosts, weak settings and clocks that differ, and names a remedy for each.
package doctor

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// Report is the answer of `honua config check`.
type Report struct {
	File string `json:"file"`
	// Valid is false if anything would keep the node from working.
	Valid    bool      `json:"valid"`
	Problems []Finding `json:"problems"`
	Warnings []Finding `json:"warnings"`
	// Fsync is nil if it could not be measured.
	Fsync *Fsync `json:"fsync,omitempty"`
}

// BucketKey is the key of the problem that the bucket for backups failed its test. The node runs all the same.
const BucketKey = "Backup.S3.Bucket"

// Finding is one thing that is wrong or weak, with what to do about it.
type Finding struct {
	// Source is the file that holds the key.
	Source  string `json:"source"`
	Key     string `json:"key"`
	Message string `json:"message"`
}

// Findings converts the problems of a configuration for a report.
func Findings(problems []config.Problem) []Finding {
	list := []Finding{}
	for _, p := range problems {
		list = append(list, Finding{Source: p.Source, Key: p.Key, Message: p.Message})
	}
	return list
}

// Examine makes every check. file is the file from which the configuration was
// read. home is the home folder of the node's user, where the known SSH hosts
// are, or "" if there is none. The context limits the time of questions to other
// nodes.
func Examine(ctx context.Context, file, home string, c *config.Config) Report {
	d := doctor{file: file, config: c, now: time.Now(), home: home, disk: hostDisk{durable.Disk{}}}
	d.examine(ctx)
	return Report{
		File: file, Valid: len(d.problems) == 0, Fsync: d.fsync,
		Problems: append([]Finding{}, d.problems...), Warnings: append(Findings(c.Warnings), d.warnings...),
	}
}

// doctor has the input and the findings of the checks.
type doctor struct {
	file   string
	config *config.Config
	now    time.Time
	home   string
	disk   disk

	problems, warnings []Finding
	fsync              *Fsync
}

func (d *doctor) examine(ctx context.Context) {
	d.checkSecrets()
	d.checkCertificates()
	d.checkRepository()
	d.checkAccess(ctx)
	d.checkDirectories()
	d.checkDisk()
	d.checkFsync(ctx)
	d.checkExposure()
	d.checkVoters()
	d.checkPolicies()
	d.checkClocks(ctx)
}

func (d *doctor) wrong(key, format string, args ...any) {
	d.problems = append(d.problems, Finding{Source: d.file, Key: key, Message: fmt.Sprintf(format, args...)})
}

func (d *doctor) weak(key, format string, args ...any) {
	d.warnings = append(d.warnings, Finding{Source: d.file, Key: key, Message: fmt.Sprintf(format, args...)})
}

// open reports whether users other than the owner may read a file or folder. A missing file counts as not readable.
func open(path string) (fs.FileMode, bool) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, false
	}
	return info.Mode().Perm(), tlsfiles.OthersMayRead(info)
}

// checkSecrets warns about a settings file that contains secrets and that other users may read.
func (d *doctor) checkSecrets() {
	mode, readable := open(d.file)
	for _, s := range []struct {
		key    string
		secret config.Secret
	}{
		{"Cluster.GossipKey", d.config.Cluster.GossipKey},
		{"GitOps.Credentials.Password", d.config.GitOps.Credentials.Password},
		{"GitOps.Webhook.Secret", d.config.GitOps.Webhook.Secret},
		{"Auth.AdminToken", d.config.Auth.AdminToken},
		{"Backup.S3.SecretKey", d.uploadKey()},
	} {
		if s.secret == "" || (fromEnvironment(d.config.Source(s.key)) && !strings.Contains(s.secret.Reveal(), "${")) {
			continue
		}
		if strings.Contains(s.secret.Reveal(), "${") {
			if _, err := s.secret.Expand(); err != nil {
				d.wrong(s.key, "cannot be expanded: %v", err)
			}
			d.checkSecretFile(s.key, s.secret.Reveal())
			continue
		}
		if readable {
			d.wrong(s.key, "stands in a file that others may read (mode %#o); run: chmod 600 %s", mode, d.file)
		} else {
			d.weak(s.key, "stands in the configuration file itself; move it to a file of its own and write ${file:/path}")
		}
	}
}

// uploadKey returns the bucket's secret key, unless the node is a read replica, which uploads nothing.
func (d *doctor) uploadKey() config.Secret {
	if !d.config.Cluster.Voter {
		return ""
	}
	return d.config.Backup.S3.SecretKey
}

// fromEnvironment reports whether a value comes from an environment variable.
func fromEnvironment(source string) bool { return strings.HasPrefix(source, "environment variable ") }

// checkSecretFile checks the files from which a secret is read.
func (d *doctor) checkSecretFile(key, text string) {
	for _, name := range placeholder.Names(text) {
		path, isFile := strings.CutPrefix(name, "file:")
		if !isFile {
			continue
		}
		if mode, readable := open(path); readable {
			d.wrong(key, "is in %s, which others may read (mode %#o); run: chmod 600 %s", path, mode, path)
		}
	}
}

// checkRepository finds missing keys of SSH hosts, and private keys that other users may read.
func (d *doctor) checkRepository() {
	c := d.config.GitOps
	url := c.RepositoryURL
	if strings.HasPrefix(url, "http://") {
		d.weak("GitOps.RepositoryUrl", "is not encrypted: whoever is in between decides what is deployed; use https:// or ssh://")
	}
	ssh := strings.HasPrefix(url, "ssh://") || (!strings.Contains(url, "://") && strings.Contains(url, ":"))
	if !ssh {
		return
	}
	known := c.Credentials.SSHKnownHostsFile
	if known == "" {
		known = filepath.Join(d.home, ".ssh", "known_hosts")
	}
	if info, err := os.Stat(known); err != nil || info.Size() == 0 {
		d.wrong("GitOps.Credentials.SshKnownHostsFile",
			"%s is not there or empty, and hosts that are not known are refused; compare the host's key with what its owner publishes, then run: ssh-keyscan HOST >> %s", known, known)
	}
	if key := c.Credentials.SSHKeyFile; key != "" {
		if _, err := os.Stat(key); err != nil {
			d.wrong("GitOps.Credentials.SshKeyFile", "cannot be read: %v", err)
		} else if mode, readable := open(key); readable {
			d.wrong("GitOps.Credentials.SshKeyFile", "%s may be read by others (mode %#o); run: chmod 600 %s", key, mode, key)
		}
	}
}

func (d *doctor) checkDirectories() {
	for _, dir := range []struct{ key, path string }{
		{"Cluster.DataDirectory", d.config.Cluster.DataDirectory},
		{"GitOps.StateDirectory", d.config.GitOps.StateDirectory},
		{"GitOps.ApprovalDirectory", d.config.GitOps.ApprovalDirectory},
	} {
		if mode, readable := open(dir.path); readable {
			d.weak(dir.key, "%s may be read by others (mode %#o); run: chmod 700 %s", dir.path, mode, dir.path)
		}
	}
}

// checkExposure warns about settings that are valid because the operator chose them, but that are weak.
func (d *doctor) checkExposure() {
	c := d.config
	if c.Cluster.Insecure {
		d.weak("Cluster.Insecure", "is true: whoever reaches the ports can act as a node; make certificates with: honua tls ca, then leave it out")
	}
	if !c.AuthEnabled() {
		d.weak("Auth.Enabled", "callers need no credentials, and everybody who reaches %s may do everything; do that only on one machine", c.API.GRPCAddress)
	}
	proxyHasTLS := strings.HasPrefix(c.API.PublicURL, "https://")
	if !c.API.TLS.Enabled() && !proxyHasTLS && !onlyHere(c.API.HTTPAddress) {
		d.weak("Api.Tls",
			"is not set, and Api.HttpAddress %q is reachable from other machines: what is served can be read and altered on its way; set it, or put a proxy with TLS before it", c.API.HTTPAddress)
	}
	if c.AuthEnabled() && c.Auth.AdminToken == "" && len(c.Auth.Identities) == 0 && c.Auth.OIDC.Issuer == "" && !c.Cluster.TLS.Enabled() && c.API.TLS.CAFile == "" {
		d.wrong("Auth", "nobody can sign in: there is no CA for client certificates, no Auth.AdminToken and no Auth.Oidc; set one of them")
	}
}

func onlyHere(address string) bool {
	return strings.HasPrefix(address, "127.") || strings.HasPrefix(address, "localhost:") || strings.HasPrefix(address, "[::1]:")
}

func (d *doctor) checkVoters() {
	n := d.config.Cluster.BootstrapExpect
	if n%2 == 0 {
		d.weak("Cluster.BootstrapExpect", "is %d: an even number of voters survives no more failures than %d do, and has one more that can fail; use %d", n, n-1, n+1)
	}
}

func (d *doctor) checkPolicies() {
	for _, e := range d.config.GitOps.EnvironmentList() {
		if !envname.IsProduction(e.Name) {
			continue
		}
		policy := d.config.GitOps.PolicyFor(e.Name)
		key := "GitOps.DeploymentPolicies." + e.Name
		off := func(name string, value any, what string) {
			if value == false {
				d.weak(key+"."+name, "is false: %s", what)
			}
		}
		off("RequiresApproval", policy["requiresApproval"], "whoever can push decides what production serves; leave it out for the default")
		off("ForbidAuthorApproval", policy["forbidAuthorApproval"], "the author of a change can approve it alone; leave it out for the default")
		off("AutoRollback", policy["autoRollback"], "a deployment that fails its checks after the activation stays active; leave it out for the default")
	}
}

// hosts returns the other nodes that the configuration names.
func (d *doctor) hosts() []string {
	var hosts []string
	for _, seed := range d.config.Cluster.Join {
		host := seed[:max(0, strings.LastIndex(seed, ":"))]
		if host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
