package nodearchive

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/jsonc"
)

// Section is an object in a settings file.
type Section = map[string]any

// Layout has the paths of an installed node below a root directory.
type Layout struct{ Root string }

// Etc returns a path below /etc/honua, which belongs to root.
func (l Layout) Etc(name string) string { return path.Join("/", l.Root, "etc/honua", name) }

// Var returns a path below /var/honua, which belongs to the node.
func (l Layout) Var(name string) string { return path.Join("/", l.Root, "var/honua", name) }

// Settings returns the path of the settings file.
func (l Layout) Settings() string { return l.Etc("appsettings.Production.json") }

// ReceivedSettings returns the path of the last settings.json, from which an update learns which keys were deleted since.
func (l Layout) ReceivedSettings() string { return l.Etc(".received-settings.json") }

// ReceivedNode returns the path of the node's last entry in nodes.json.
func (l Layout) ReceivedNode() string { return l.Etc(".received-node.json") }

// ReceivedDigests returns the path of the Digests of the last archive.
func (l Layout) ReceivedDigests() string { return l.Etc(".received-digests.json") }

// ReceivedUnit returns the path of a copy of the systemd unit as it was installed, which reveals later edits.
func (l Layout) ReceivedUnit() string { return l.Etc(".received-unit") }

// File returns where a file of an archive is installed.
func (l Layout) File(name string) string {
	if IsExtra(name) {
		return l.Etc(name)
	}
	if slices.Contains(GitFiles(), name) {
		return l.Etc("git/" + name)
	}
	return l.Etc("tls/" + name)
}

// Settings returns the node's validated settings file. The shared settings override the defaults, but never the node's
// identity, so they may be a copy of another node's file.
func (a *Archive) Settings(layout Layout) ([]byte, error) {
	shared, err := parseSettings(a.Files[SharedSettings])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", SharedSettings, err)
	}
	settings := a.defaults(layout)
	merge(settings, shared)
	merge(settings, a.identity(layout))
	return a.encode(settings)
}

// IgnoredKeys returns a warning for each key of settings.json that has no effect on a node with this settings file,
// and with environment variables of these names.
func (a *Archive) IgnoredKeys(settings []byte, variables []string) ([]string, error) {
	wanted, wantedErr := config.ReadKeys(SharedSettings, a.Files[SharedSettings])
	actual, actualErr := config.ReadKeys("the settings of "+a.Node.Name, settings)
	if err := errors.Join(wantedErr, actualErr); err != nil {
		return nil, err
	}
	var warnings []string
	for _, key := range wanted.Of(config.ClassNode).NotIn(actual) {
		warnings = append(warnings, fmt.Sprintf("%s in %s is not applied, because it belongs to one node: %s",
			key.Name, SharedSettings, nodeKeyRemedy(key.Name)))
	}
	for _, key := range wanted.Of(config.ClassUnknown) {
		warnings = append(warnings, fmt.Sprintf("%s in %s is not a setting, and has no effect", key.Name, SharedSettings))
	}
	for _, key := range wanted.OverriddenBy(variables) {
		warnings = append(warnings, fmt.Sprintf("%s in %s is overridden by a variable in honua.env on %s",
			key.Name, SharedSettings, a.Node.Name))
	}
	return warnings, nil
}

func nodeKeyRemedy(key string) string {
	switch strings.ToLower(key) {
	case "api.httpaddress":
		return `set "httpPort" in nodes.json instead`
	case "api.grpcaddress", "cluster.raftaddress", "cluster.gossipaddress":
		return `set "port" in nodes.json instead`
	}
	return "remove it there"
}

// encode completes and validates a settings file.
func (a *Archive) encode(settings Section) ([]byte, error) {
	if _, configured := settings[spelling(settings, "Ui")]; !configured {
		settings["Ui"] = a.Node.defaultConsole()
	}
	content, err := json.MarshalIndent(settings, "", "  ")
	if err != nil {
		return nil, err
	}
	if _, err := config.Parse("the settings of "+a.Node.Name, content, nil); err != nil {
		written, _ := config.ReadKeys(SharedSettings, a.Files[SharedSettings]) // without them, the places stay as they are
		return nil, written.Locate(err)
	}
	return append(content, '\n'), nil
}

// gitCredentials returns the keys of GitOps.Credentials that refer to the Git files among some files.
func gitCredentials(layout Layout, files []string) Section {
	credentials := Section{}
	for name, key := range map[string]string{DeployKey: "SshKeyFile", KnownHosts: "SshKnownHostsFile", GitCA: "CaFile"} {
		if slices.Contains(files, name) {
			credentials[key] = layout.File(name)
		}
	}
	if slices.Contains(files, GitPassword) {
		credentials["Password"] = "${file:" + layout.File(GitPassword) + "}"
	}
	return credentials
}

func (a *Archive) defaults(layout Layout) Section {
	settings := Section{
		"GitOps": Section{
			"RepositoryPath":    layout.Var("gitops-repo"),
			"StateDirectory":    layout.Var("deployments"),
			"ApprovalDirectory": layout.Var("approvals"),
			"Credentials":       gitCredentials(layout, slices.Collect(maps.Keys(a.Digests()))),
		},
		"Registry": Section{"DataDirectory": layout.Var("data")},
		"Serilog":  Section{"MinimumLevel": Section{"Default": "Information"}},
	}
	if !a.Node.Replica {
		settings["Backup"] = Section{"Directory": layout.Var("backups")}
	}
	return settings
}

func (a *Archive) identity(layout Layout) Section {
	identity := a.Node.addresses()
	merge(identity, Section{"Cluster": Section{
		"NodeId":          a.Node.Name,
		"Voter":           !a.Node.Replica,
		"DataDirectory":   layout.Var("cluster"),
		"BootstrapExpect": a.Node.BootstrapExpect,
		"Join":            a.Join,
		"GossipKey":       "${file:" + layout.File(GossipKey) + "}",
		"Tls":             Section{"CaFile": layout.File(CA), "CertFile": layout.File(Certificate), "KeyFile": layout.File(Key)},
	}})
	return identity
}

func (n Node) addresses() Section {
	ports := n.Ports()
	return Section{
		"Api": Section{"GrpcAddress": n.listen("", ports.GRPC), "HttpAddress": n.listen("", ports.HTTP)},
		"Cluster": Section{
			"AdvertiseHost": n.Host,
			"RaftAddress":   n.listen("", ports.Raft),
			"GossipAddress": n.listen("", ports.Gossip),
		},
	}
}

func (n Node) defaultConsole() Section {
	return Section{"Address": n.listen("127.0.0.1", n.Ports().Console)}
}

// StartPaused makes a new cluster deploy nothing until it is restored or resumed.
func (a *Archive) StartPaused() error {
	shared, err := parseSettings(a.Files[SharedSettings])
	if err != nil {
		return err
	}
	merge(shared, Section{"GitOps": Section{"StartPaused": true}})
	a.Files[SharedSettings], err = json.Marshal(shared)
	return err
}

// listen returns host:port for a listener. A node on a loopback address listens nowhere else.
func (n Node) listen(host string, port int) string {
	switch {
	case n.Host == "localhost":
		host = "127.0.0.1"
	case n.Loopback():
		host = n.Host
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// parseSettings accepts a BOM, comments and trailing commas, as nodes do.
func parseSettings(content []byte) (Section, error) {
	tree, err := jsonc.ParseFile(content)
	if err != nil {
		return nil, err
	}
	tree.Standardize()
	var parsed Section
	if err := json.Unmarshal(tree.Pack(), &parsed); err != nil {
		return nil, err
	}
	if parsed == nil {
		return Section{}, nil
	}
	return parsed, nil
}

func merge(into, overrides Section) {
	for key, value := range overrides {
		key = spelling(into, key)
		existing, wasSection := into[key].(Section)
		section, isSection := value.(Section)
		if wasSection && isSection {
			merge(existing, section)
		} else {
			into[key] = value
		}
	}
}

// spelling returns a key as a section already spells it, because keys are case-insensitive.
func spelling(section Section, key string) string {
	for existing := range section {
		if strings.EqualFold(existing, key) {
			return existing
		}
	}
	return key
}
