package nodearchive

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Installed describes a node that an archive updates.
type Installed struct {
	// Node has its present host, port and role.
	Node Node
	// Settings is its settings file.
	Settings []byte
	// Shared is the settings.json that it last received, or an empty object if that is unknown.
	Shared []byte
	// Digests are those of the archive that it last received, or nil if they are unknown.
	Digests map[string]string
	// Pause adds GitOps.StartPaused to its own settings.
	Pause bool
}

// Received has the files in which a node records its last archive. Those that an earlier release did not write are nil.
type Received struct{ Settings, Node, Digests []byte }

// NewInstalled describes a node by its settings file, parsed and as it is, and by what it last received.
func NewInstalled(parsed *config.Config, settings []byte, received Received) (Installed, error) {
	installed := Installed{Settings: settings, Shared: received.Settings}
	if received.Settings == nil {
		installed.Shared = []byte("{}")
	}
	if received.Node != nil {
		if err := json.Unmarshal(received.Node, &installed.Node); err != nil {
			return Installed{}, fmt.Errorf("%s: %w", Layout{}.ReceivedNode(), err)
		}
	}
	if received.Digests != nil {
		if err := json.Unmarshal(received.Digests, &installed.Digests); err != nil {
			return Installed{}, fmt.Errorf("%s: %w", Layout{}.ReceivedDigests(), err)
		}
	}
	_, port, _ := net.SplitHostPort(parsed.API.GRPCAddress) // the settings are valid
	installed.Node.Port, _ = strconv.Atoi(port)
	installed.Node.Name = parsed.Cluster.NodeID
	installed.Node.Host = parsed.Cluster.AdvertiseHost
	installed.Node.Replica = !parsed.Cluster.Voter
	return installed, nil
}

// Has reports whether the node last received the archive with this Revision. If it has no record of the digests, only
// its settings and addresses count.
func (i Installed) Has(revision string) bool {
	if i.Digests == nil {
		return strings.HasPrefix(revision, settingsRevision(i.Node, i.Shared))
	}
	// A cluster directory records revisions, so this one may be from an earlier release.
	return pinned.VariantsOf(func(tables pinned.Tables) string {
		return settingsRevision(i.Node, i.Shared) + filesRevision(tables, i.Digests)
	}).Has(revision)
}

// Revision identifies the settings, addresses, Git files and extra files that the archive gives its node.
func (a *Archive) Revision() string {
	return Installed{Node: a.Node, Shared: a.Files[SharedSettings], Digests: a.Digests()}.Revision()
}

const revisionDigits = 24

func settingsRevision(node Node, shared []byte) string {
	return Digest(fmt.Appendf(nil, "%s %d %d %s", node.Host, node.Port, node.HTTPPort, shared))[:revisionDigits]
}

// filesRevision hashes the text that the verb %q gives for the map.
func filesRevision(tables pinned.Tables, digests map[string]string) string {
	var entries []string
	for _, name := range slices.Sorted(maps.Keys(digests)) {
		entries = append(entries, tables.Quote(name)+":"+tables.Quote(digests[name]))
	}
	return "-" + Digest([]byte("map[" + strings.Join(entries, " ") + "]"))[:revisionDigits]
}

// HasState reports whether a data directory belongs to a cluster, from whether it has a Raft log and from its file
// "incarnation". A node that still waits for a cluster has a log too. In doubt, the answer is yes.
func HasState(hasLog bool, incarnation []byte) bool {
	var stored struct {
		Incarnation string `json:"incarnation"`
		Started     bool   `json:"started"`
	}
	waits := json.Unmarshal(incarnation, &stored) == nil && stored.Incarnation != "" && !stored.Started
	return hasLog && !waits
}

// Newer reports whether certificate a replaces b. It compares the times of issue, because a renewal may shorten the
// lifetime.
func Newer(a, b *x509.Certificate) bool {
	if a.NotBefore.Equal(b.NotBefore) {
		return a.NotAfter.After(b.NotAfter)
	}
	return a.NotBefore.After(b.NotBefore)
}

// UpdateSettings returns an installed node's next settings file, and the keys that change. The cluster directory decides
// the node's host, its peers, and each key that settings.json has or had. Other keys keep the machine's values.
func (a *Archive) UpdateSettings(layout Layout, installed Installed) (content []byte, changed config.Keys, err error) {
	local, localErr := parseSettings(installed.Settings)
	previous, previousErr := parseSettings(installed.Shared)
	shared, sharedErr := parseSettings(a.Files[SharedSettings])
	if err := errors.Join(localErr, previousErr, sharedErr); err != nil {
		return nil, nil, err
	}
	// settings.json may be a copy of another node's file.
	remove(previous, a.identity(layout))
	remove(shared, a.identity(layout))

	remove(local, previous)
	removeCredentials(local, gitCredentials(layout, a.Deletes(installed)))
	if reflect.DeepEqual(local["Ui"], installed.Node.defaultConsole()) {
		delete(local, "Ui") // encode adds it again if it is still needed
	}
	settings := a.defaults(layout)
	merge(settings, local)
	merge(settings, shared)
	merge(settings, Section{"Cluster": Section{"Join": a.Join}})
	if a.Node.Host != installed.Node.Host || a.Node.Port != installed.Node.Port {
		merge(settings, a.Node.addresses())
	}
	if a.Node.HTTPPort != 0 || installed.Node.HTTPPort != 0 {
		merge(settings, Section{"Api": Section{"HttpAddress": a.Node.listen("", a.Node.Ports().HTTP)}})
	}
	if installed.Pause {
		merge(settings, Section{"GitOps": Section{"StartPaused": true}})
	}
	content, err = a.encode(settings)
	if err != nil {
		return nil, nil, err
	}
	before, beforeErr := config.ReadKeys(layout.Settings(), installed.Settings)
	after, afterErr := config.ReadKeys(layout.Settings(), content)
	return content, before.Changes(after), errors.Join(beforeErr, afterErr)
}

// removeCredentials deletes the keys of GitOps.Credentials that have these values.
func removeCredentials(settings, values Section) {
	gitOps, _ := settings[spelling(settings, "GitOps")].(Section)
	credentials, _ := gitOps[spelling(gitOps, "Credentials")].(Section)
	for key, value := range values {
		key = spelling(credentials, key)
		if credentials[key] == value {
			delete(credentials, key)
		}
	}
}

// SameRepository reports whether two settings follow the same branches of the same repository.
func SameRepository(a, b *config.Config) bool {
	sameBranches := slices.Equal(a.GitOps.EnvironmentList(), b.GitOps.EnvironmentList())
	return sameBranches && a.GitOps.RepositoryURL == b.GitOps.RepositoryURL && a.GitOps.Directory == b.GitOps.Directory
}

// remove deletes the keys that another section has, and the sections that this leaves empty.
func remove(from, keys Section) {
	for key, value := range keys {
		key = spelling(from, key)
		existing, wasSection := from[key].(Section)
		section, isSection := value.(Section)
		if wasSection && isSection {
			remove(existing, section)
		}
		if !isSection || len(existing) == 0 {
			delete(from, key)
		}
	}
}
