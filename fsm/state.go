package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// Meta has the parts of a State that exist once, and are not in tables.
type Meta struct {
	Format      uint32
	ClusterID   string
	ClusterName string
	// Epoch counts restores from backups; 1 at first.
	Epoch uint64
	// Index and Term are of the newest applied entry.
	Index uint64
	Term  uint64
	// Now is the newest proposed-at time, never going back, Unix milliseconds.
	Now int64
	// Ordinal numbers deployments, requests and other records by age.
	Ordinal  uint64
	Settings *Settings
	// Freeze pauses every environment.
	Freeze *Pause
	// RequestHorizon is the time up to which requests may have been forgotten. Requests that were issued at or before it
	// are refused.
	RequestHorizon int64
	// AuditSequence is the number of the newest audit record, and AuditHead its
	// hash. AuditAnchor is the hash of the newest record that was dropped.
	AuditSequence uint64
	AuditHead     [32]byte
	AuditAnchor   [32]byte
	// PollGeneration is the newest poll generation. It grows with each request to poll now.
	PollGeneration uint64
	// Events is the number of the newest event.
	Events uint64
	// DefaultEnvironment is empty while it is the first by name; see State.DefaultEnvironment.
	DefaultEnvironment string
	// TermBegan is the time of the first entry of Term. For ShortTerms, see State.ShortTerms. Both are 0 before format 6.
	TermBegan  int64
	ShortTerms uint32
	// SettingsRevision counts the changes of the settings since the nodes' files are followed key by key. While it is 0, a
	// majority of equal files replaces the settings as a whole.
	SettingsRevision uint64
	// LastWithdrawal is the log index of the newest rollback of a deployment or a capture, erasure, removal of data, or
	// restore (I23). It is 0 before format 12.
	LastWithdrawal uint64
	// endedFreezes may be nil. Formats before 12 have none.
	endedFreezes *endedPauses
}

// State is everything that the cluster has decided. It is immutable.
type State struct {
	meta Meta
	// tables is a *tables; use tablesOf. If the type were visible here, or in the signature of a method, Go would compile
	// all generic tables again for each package that imports this one, which takes three seconds each time.
	tables any
}

func newState(meta Meta, records tables) *State { return &State{meta: meta, tables: &records} }

// tablesOf returns the records of a state. If it were inlined, so would be the methods that call it, and their callers in
// other packages would see the type.
//
//go:noinline
func tablesOf(s *State) *tables { return s.tables.(*tables) }

func deploymentAge(d *Deployment) string { return join(d.Environment, number(d.Ordinal)) }

// deploymentVersion returns the key that only one record can have (I12).
// Imported records do not have it, so their commits can be deployed as if the
// records were not there.
func deploymentVersion(d *Deployment) string {
	if d.Imported {
		return deploymentVersionKey(d.Environment, "", d.ID)
	}
	return deploymentVersionKey(d.Environment, d.Commit, d.Digest)
}

// recordOf returns the result of DeploymentByDigest. If a commit that cannot be read has several records, it is the
// newest one.
func recordOf(byVersion view[Deployment], environment, commit, digest string) *Deployment {
	if known := byVersion.get(deploymentVersionKey(environment, commit, digest)); known != nil {
		return known
	}
	if digest != "" {
		return byVersion.get(deploymentVersionKey(environment, commit, ""))
	}
	var newest *Deployment
	for d := range byVersion.all(deploymentVersionKey(environment, commit, "")) {
		if !d.Imported && (newest == nil || d.Ordinal > newest.Ordinal) {
			newest = d
		}
	}
	return newest
}

func deploymentVersionKey(environment, commit, digest string) string {
	return join(environment, commit, digest)
}

// New returns the state before the first entry. It has format 1, whatever the build knows, so that a log leads to the
// same state everywhere (I11).
func New() *State {
	return newState(Meta{Format: format.Initial, Epoch: 1, Ordinal: importedOrdinals}, newTables())
}

// Hash returns the state hash at the applied index. Nodes with equal indexes
// have equal hashes (I11).
func (s *State) Hash() [32]byte {
	sum := tablesOf(s).sum().plus(memberHash(0, "meta", encodeMeta(&s.meta)))
	lanes := make([]byte, 0, sha256.Size)
	for _, lane := range sum {
		lanes = binary.BigEndian.AppendUint64(lanes, lane)
	}
	return sha256.Sum256(lanes)
}

// Meta returns the parts that are not in tables. The caller must not change Settings and Freeze.
func (s *State) Meta() Meta { return s.meta }

// Index returns the raft index of the newest applied entry.
func (s *State) Index() uint64 { return s.meta.Index }

// Now returns the replicated clock, Unix milliseconds.
func (s *State) Now() int64 { return s.meta.Now }

// Settings returns the cluster-wide settings; nil before the cluster is initialised.
func (s *State) Settings() *Settings { return s.meta.Settings }

// Environment returns one environment, or nil.
func (s *State) Environment(name string) *Environment { return tablesOf(s).environments.get(name) }

// Environments yields all environments by name.
func (s *State) Environments() iter.Seq[*Environment] { return tablesOf(s).environments.all("") }

// Deployment returns one deployment, or nil.
func (s *State) Deployment(id string) *Deployment { return tablesOf(s).deployments.get(id) }

// DeploymentByDigest returns the deployment of a commit and digest, or nil (I12). A commit that could not be read has
// no digest, and then its only record is returned.
func (s *State) DeploymentByDigest(environment, commit, digest string) *Deployment {
	return recordOf(tablesOf(s).deployments.by(byVersion), environment, commit, digest)
}

// Deployments yields an environment's deployments, the newest first.
func (s *State) Deployments(environment string) iter.Seq[*Deployment] {
	return s.DeploymentsBefore(environment, ^uint64(0))
}

// DeploymentsBefore yields those with a lower ordinal, the newest first.
func (s *State) DeploymentsBefore(environment string, ordinal uint64) iter.Seq[*Deployment] {
	if ordinal == 0 {
		return func(func(*Deployment) bool) {}
	}
	return tablesOf(s).deployments.by(byAge).back(environment+"\x00", join(environment, number(ordinal-1)))
}

// Activations yields what an environment served, the newest first.
func (s *State) Activations(environment string) iter.Seq[*Activation] {
	return s.ActivationsBefore(environment, ^uint64(0))
}

// ActivationsBefore yields those with a lower index, the newest first.
func (s *State) ActivationsBefore(environment string, index uint64) iter.Seq[*Activation] {
	if index == 0 {
		return func(func(*Activation) bool) {}
	}
	return tablesOf(s).activations.back(environment+"\x00", join(environment, number(index-1)))
}

// Activation returns one activation, or nil.
func (s *State) Activation(environment string, index uint64) *Activation {
	return tablesOf(s).activations.get(join(environment, number(index)))
}

// Version returns a stored version, or nil.
func (s *State) Version(digest string) *Version { return tablesOf(s).versions.get(digest) }

// Versions yields all stored versions.
func (s *State) Versions() iter.Seq[*Version] { return tablesOf(s).versions.all("") }

// Upload returns an unfinished upload, or nil.
func (s *State) Upload(id string) *Upload { return tablesOf(s).uploads.get(id) }

// Node returns a member's replicated status, or nil.
func (s *State) Node(id string) *Node { return tablesOf(s).nodes.get(id) }

// Nodes yields the members by id.
func (s *State) Nodes() iter.Seq[*Node] { return tablesOf(s).nodes.all("") }

// Hold returns what keeps a digest from being deployed, or nil.
func (s *State) Hold(environment, digest string) *Hold {
	return tablesOf(s).holds.get(join(environment, digest))
}

// Holds yields an environment's holds.
func (s *State) Holds(environment string) iter.Seq[*Hold] {
	return tablesOf(s).holds.all(environment + "\x00")
}

// Audit yields audit records from a sequence on, the oldest first.
func (s *State) Audit(from uint64) iter.Seq[*AuditRecord] {
	return tablesOf(s).audits.from("", number(from))
}

// AuditBack yields audit records up to a sequence, the newest first.
func (s *State) AuditBack(to uint64) iter.Seq[*AuditRecord] {
	return tablesOf(s).audits.back("", number(to))
}

// FirstAudit returns the sequence of the oldest record that is retained; 0 if there is none.
func (s *State) FirstAudit() uint64 {
	for r := range tablesOf(s).audits.all("") {
		return r.Sequence
	}
	return 0
}

// Request returns the remembered result of a request, or nil.
func (s *State) Request(id string) *Request { return tablesOf(s).requests.get(id) }

// Counts returns the number of deployments, versions and remembered requests.
func (s *State) Counts() (deployments, versions, requests int) {
	return tablesOf(s).deployments.len(), tablesOf(s).versions.len(), tablesOf(s).requests.len()
}
