package config

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// GitOps says which repository is followed and how. Each node has its own paths
// and credentials, and the rest is the same in the whole cluster.
type GitOps struct {
	// RepositoryURL is the address of the repository. If it is "", the node uses the origin of the clone in
	// RepositoryPath.
	RepositoryURL string
	// RepositoryPath is the folder of the mirror, or of an operator's clone. It is absolute or "".
	RepositoryPath string
	// Directory is the folder of the repository that has the configuration: a clean path, or "" for the root.
	Directory string
	// StateDirectory is the absolute path of the folder for {environment}.json.
	StateDirectory string
	// ApprovalDirectory is the absolute path of the folder for {deploymentId}.json.
	ApprovalDirectory string
	Credentials       Credentials
	Watcher           Watcher
	// Environments has the environments by name, without Watcher.Environment; see EnvironmentList.
	Environments map[string]Environment
	// DeploymentPolicy applies to every environment; see PolicyFor.
	DeploymentPolicy DeploymentPolicy
	// DeploymentPolicies override DeploymentPolicy for single environments.
	DeploymentPolicies map[string]DeploymentPolicy
	// Identities maps the name or email of a person in Git to the identity of
	// their credential, so that ForbidAuthorApproval recognises them.
	Identities map[string]string
	// HistoryLimit is the number of deployment records kept for each environment, at least 1.
	HistoryLimit int
	// StartPaused means that a cluster which this node creates deploys nothing until it is restored or resumed.
	StartPaused bool
	// DryRun means that deployments are planned and staged, but never activated.
	DryRun        bool
	EnableMetrics bool
	EnableTracing bool
	Webhook       Webhook
	// Verification applies to every environment, and Verifications override it for single ones; see VerificationFor.
	Verification  Verification
	Verifications map[string]VerificationRule
	Limits        Limits
}

// Credentials identify the node to the Git server. All may be empty.
type Credentials struct {
	Username          Secret
	Password          Secret
	SSHKeyFile        string
	SSHKnownHostsFile string
	CAFile            string
}

// Watcher says what is polled and how often.
type Watcher struct {
	// Branch is the branch of every environment that names no other.
	Branch string
	// Environment is the name of the only environment, or "" if Environments lists them.
	Environment string
	// PollIntervalSeconds is from 1 to 86400.
	PollIntervalSeconds int
}

// PollInterval is PollIntervalSeconds as a duration.
func (w Watcher) PollInterval() time.Duration {
	return time.Duration(w.PollIntervalSeconds) * time.Second
}

// Environment is one of several environments.
type Environment struct {
	// Name is set by EnvironmentList.
	Name string
	// Branch is Watcher.Branch if it is not configured. EnvironmentList puts a Tag here too: see tagrange.AsBranch.
	Branch string
	// Tag is followed instead of a branch: a name, or a range of versions.
	Tag string
}

// Webhook lets Git hosts report pushes. It is off if Secret is empty.
type Webhook struct {
	Secret   Secret
	Provider string
}

// Limits has the largest sizes and times that are accepted for the repository.
type Limits struct {
	MaxFileBytes     int64
	MaxBundleBytes   int64
	MaxDataBytes     int64
	MaxFiles         int
	FetchTimeout     time.Duration
	FetchMemoryBytes int64
	// These are 0 unless they are configured, so that the settings of earlier releases keep their digest.
	MaxDataFileBytes, MaxMirrorBytes, MaxHistoryBytes int64
}

// EnvironmentList returns every environment with its branch, sorted by name.
func (g *GitOps) EnvironmentList() []Environment {
	var found []Environment
	if g.Watcher.Environment != "" {
		found = append(found, Environment{Name: g.Watcher.Environment, Branch: g.Watcher.Branch})
	}
	for _, name := range slices.Sorted(maps.Keys(g.Environments)) {
		branch := g.Environments[name].Branch
		if tag := g.Environments[name].Tag; tag != "" {
			branch = tagrange.AsBranch(tag)
		} else if branch == "" {
			branch = g.Watcher.Branch
		}
		if strings.EqualFold(name, g.Watcher.Environment) {
			found[0].Branch = branch
			continue
		}
		found = append(found, Environment{Name: name, Branch: branch})
	}
	slices.SortFunc(found, func(a, b Environment) int { return strings.Compare(a.Name, b.Name) })
	return found
}

const (
	mib      = 1 << 20
	maxBytes = 1 << 40
)

func (g *GitOps) describe(t *table) {
	one(t, "RepositoryUrl", plain(), &g.RepositoryURL, derived("origin of the clone in RepositoryPath"),
		"The repository: https://, ssh://, git@host:path or file:///. One of RepositoryUrl and RepositoryPath is required.")
	one(t, "RepositoryPath", plain(), &g.RepositoryPath, preset{},
		"Folder for the clone of the repository. If somebody else has made a clone there, the node reads only its origin, and changes nothing.")
	one(t, "Directory", plain(), &g.Directory, derived("the root"), "The folder of the repository that has environments/ and .gitops/.")
	one(t, "StateDirectory", plain(), &g.StateDirectory, derived("required"), "Folder of the state files, {environment}.json.")
	one(t, "ApprovalDirectory", plain(), &g.ApprovalDirectory, derived("<StateDirectory>/../approvals"),
		"Folder of the approval files, {deploymentId}.json.")
	t.section("Credentials", g.Credentials.describe)
	t.section("Watcher", g.Watcher.describe)
	each(t, "Environments", "<name>", &g.Environments, (*Environment).describe)
	t.section("DeploymentPolicy", g.DeploymentPolicy.describe)
	each(t, "DeploymentPolicies", "<environment>", &g.DeploymentPolicies, (*DeploymentPolicy).describe)
	eachOne(t, "Identities", "<name or email in Git>", plain(), &g.Identities,
		"The identity of this person's credential, so that ForbidAuthorApproval knows who committed. Case-insensitive.")
	one(t, "HistoryLimit", count(1_000_000), &g.HistoryLimit, defaultsTo("200"), "Deployment records retained for each environment.")
	one(t, "StartPaused", flag(), &g.StartPaused, defaultsTo("false"), "A new cluster deploys nothing until it is restored or resumed. Set it on all nodes.")
	one(t, "DryRun", flag(), &g.DryRun, defaultsTo("false"), "Deployments are planned and staged, and never activated.")
	one(t, "EnableMetrics", flag(), &g.EnableMetrics, defaultsTo("true"), "Serve Prometheus metrics.")
	one(t, "EnableTracing", flag(), &g.EnableTracing, defaultsTo("false"), "Send traces over OTLP. OTEL_EXPORTER_OTLP_ENDPOINT names the receiver.")
	t.section("Webhook", g.Webhook.describe)
	t.section("Verification", g.Verification.describe)
	each(t, "Verifications", "<environment>", &g.Verifications, (*VerificationRule).describe)
	t.section("Limits", g.Limits.describe)
}

func (c *Credentials) describe(t *table) {
	one(t, "Username", secret(), &c.Username, derived("the user in the URL, or else the host's user name for tokens"), "User for https. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "Password", secret(), &c.Password, preset{}, "Password or token for https, or the passphrase of the key file. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "SshKeyFile", plain(), &c.SSHKeyFile, derived("the agent, then ~/.ssh"), "Private key for ssh. ~/ is the home of the user that runs the node.")
	one(t, "SshKnownHostsFile", plain(), &c.SSHKnownHostsFile, derived("~/.ssh/known_hosts"), "Host keys to trust; unknown ones are refused.")
	one(t, "CaFile", plain(), &c.CAFile, derived("the system's CAs"), "CA certificates to trust for HTTPS, PEM; read at each use.")
}

func (w *Watcher) describe(t *table) {
	one(t, "Branch", plain(), &w.Branch, defaultsTo("main"), "The branch to follow.")
	one(t, "Environment", plain(), &w.Environment, derived("required, unless GitOps.Environments is set"), "The environment to deploy.")
	one(t, "PollIntervalSeconds", count(86400), &w.PollIntervalSeconds, defaultsTo("30"),
		"Seconds between polls, with up to 10% jitter. After errors, polling backs off to at most 5 minutes.")
}

func (e *Environment) describe(t *table) {
	one(t, "Branch", plain(), &e.Branch, derived("GitOps.Watcher.Branch"), "The branch that this environment follows.")
	one(t, "Tag", plain(), &e.Tag, preset{}, "Instead of Branch: the name of a tag, or a semver range such as 1.x.")
}

func (w *Webhook) describe(t *table) {
	one(t, "Secret", secret(), &w.Secret, derived("off"), "Shared secret of the Git host's webhook. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "Provider", oneOf("github", "gitlab", "bitbucket", "gitea", "forgejo", "generic"), &w.Provider, derived("by the request's headers"),
		"The Git host that sends the webhook.")
}

func (l *Limits) describe(t *table) {
	one(t, "MaxFileBytes", whole(1, maxBytes), &l.MaxFileBytes, preset{"16777216", "16777216 (16 MiB)"}, "Maximum size of a configuration file, in bytes.")
	one(t, "MaxBundleBytes", whole(1, maxBytes), &l.MaxBundleBytes, preset{"67108864", "67108864 (64 MiB)"}, "Maximum total size of an environment's configuration files, in bytes.")
	one(t, "MaxDataBytes", whole(1, maxBytes), &l.MaxDataBytes, derived("4 GiB; 512 MiB in upgraded clusters"),
		"Maximum total size of the retained data files, without duplicates, in bytes.")
	one(t, "MaxFiles", count(1_000_000), &l.MaxFiles, defaultsTo("10000"), "Maximum number of files in an environment.")
	one(t, "FetchTimeout", span(), &l.FetchTimeout, defaultsTo("00:01:00"), "Timeout for a fetch that makes no progress. One that does is limited to 30 times as long.")
	one(t, "FetchMemoryBytes", whole(16*mib, maxBytes), &l.FetchMemoryBytes, preset{"536870912", "536870912 (512 MiB)"},
		"Memory for a fetch, in bytes. The fetch process is limited to three quarters of it.")
	one(t, "MaxDataFileBytes", whole(1, maxBytes), &l.MaxDataFileBytes, derived("536870912 (512 MiB), or a changed MaxFileBytes"), "Maximum size of a data file, in bytes.")
	one(t, "MaxMirrorBytes", whole(1, maxBytes), &l.MaxMirrorBytes, derived("4294967296 (4 GiB)"), "Maximum disk space for the clone of one branch, in bytes.")
	one(t, "MaxHistoryBytes", whole(1, maxBytes), &l.MaxHistoryBytes, derived("34359738368 (32 GiB)"), "Maximum unpacked size of one fetch, in bytes.")
}
