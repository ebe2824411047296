package config

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Class says how a change of a setting takes effect.
type Class string

// The classes of settings.
const (
	// ClassShared settings are in the replicated state, and change on all nodes at once.
	ClassShared Class = "shared"
	// ClassReload settings are read again on SIGHUP.
	ClassReload Class = "reload"
	// ClassRestart settings are read when a node starts.
	ClassRestart Class = "restart"
	// ClassNode settings identify one node, so a cluster directory's settings.json cannot set them.
	ClassNode Class = "node"
	// ClassUnknown keys are not settings of Honua.
	ClassUnknown Class = "unknown"
)

// classes has the class of each setting. A row covers a key or a whole section, and the most specific row counts.
var classes = map[string]Class{
	"GitOps":                      ClassRestart,
	"GitOps.RepositoryUrl":        ClassShared,
	"GitOps.Directory":            ClassShared,
	"GitOps.Watcher":              ClassShared,
	"GitOps.Environments":         ClassShared,
	"GitOps.DeploymentPolicy":     ClassShared,
	"GitOps.DeploymentPolicies":   ClassShared,
	"GitOps.Identities":           ClassShared,
	"GitOps.HistoryLimit":         ClassShared,
	"GitOps.DryRun":               ClassShared,
	"GitOps.Verification.Mode":    ClassShared,
	"GitOps.Verification.Commits": ClassShared,
	"GitOps.Verifications":        ClassShared,
	"GitOps.Limits":               ClassShared,
	"Notifications":               ClassShared,

	"Cluster":                 ClassRestart,
	"Cluster.NodeId":          ClassNode,
	"Cluster.Voter":           ClassNode,
	"Cluster.DataDirectory":   ClassNode,
	"Cluster.BootstrapExpect": ClassNode,
	"Cluster.Join":            ClassNode,
	"Cluster.GossipKey":       ClassNode,
	"Cluster.Tls":             ClassNode,
	"Cluster.AdvertiseHost":   ClassNode,
	"Cluster.RaftAddress":     ClassNode,
	"Cluster.GossipAddress":   ClassNode,
	"Api":                     ClassRestart,
	"Api.GrpcAddress":         ClassNode,
	"Api.HttpAddress":         ClassNode,

	"Ui":       ClassRestart,
	"Auth":     ClassRestart,
	"Backup":   ClassRestart,
	"Registry": ClassRestart,
	"Logging":  ClassRestart,
	"Serilog":  ClassReload,

	"Auth.Identities":  ClassReload,
	"Auth.Oidc.Groups": ClassReload,
	"Auth.Workloads":   ClassReload,
}

// ClassOf returns the class of a key of the Reference.
func ClassOf(key string) Class {
	path := strings.Split(key, ".")
	for length := len(path); length > 0; length-- {
		if class, found := classes[strings.Join(path[:length], ".")]; found {
			return class
		}
	}
	return ClassUnknown
}

// Key is a key that a settings file sets. A list is one key.
type Key struct {
	// Name is spelled as in the file, with dots between the sections.
	Name  string
	Class Class
	// value may be a secret, so it is only compared.
	value  Secret
	source string // as in Problem
}

// NeedsRestart reports whether a running node has to restart after the key has changed in its file.
func (k Key) NeedsRestart() bool {
	if strings.EqualFold(k.Name, "Cluster.Join") { // a running node learns its peers by gossip
		return false
	}
	return k.Class == ClassRestart || k.Class == ClassNode
}

// Keys are the keys of a settings file, in the order of their names.
type Keys []Key

// ReadKeys returns the keys that a settings file sets, without validating their values. Messages use name for the file.
func ReadKeys(name string, data []byte) (Keys, error) {
	root, problems := readTree(name, data)
	if err := problems.orNil(); err != nil {
		return nil, err
	}
	var patterns [][]string
	for _, entry := range Reference() {
		patterns = append(patterns, strings.Split(entry.Key, "."))
	}
	keys := collectKeys(root, nil, patterns)
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.id(), b.id()) })
	return keys, nil
}

// Locate gives the problems of a file that was generated from these keys the places at which a person wrote the keys. It
// returns any other error as it is.
func (k Keys) Locate(err error) error {
	problems, ok := errors.AsType[Problems](err)
	if !ok {
		return err
	}
	for i, problem := range problems {
		for _, key := range k {
			if strings.HasPrefix(strings.ToLower(problem.Key)+".", strings.ToLower(key.Name)+".") {
				problems[i].Source = key.source
			}
		}
	}
	return problems
}

// collectKeys returns the keys at or below a path. patterns has the keys of the Reference that begin with the path.
func collectKeys(n *node, path []string, patterns [][]string) (keys Keys) {
	if n.kind == null {
		return nil
	}
	key := Key{Name: strings.Join(path, "."), Class: ClassUnknown, source: n.source, value: Secret(n.canonical())}
	if len(patterns) == 0 {
		return Keys{key}
	}
	pattern := patterns[0]
	key.Class = ClassOf(strings.Join(pattern[:len(path)], "."))
	// An environment without keys of its own exists all the same.
	emptyNamedSection := len(path) > 0 && len(n.fields) == 0 && isPlaceholder(pattern[len(path)-1])
	if n.kind != object || len(pattern) == len(path) || emptyNamedSection {
		return Keys{key}
	}
	for _, f := range n.fields {
		matching := slices.DeleteFunc(slices.Clone(patterns), func(pattern []string) bool {
			part := pattern[len(path)]
			return !isPlaceholder(part) && !strings.EqualFold(part, f.name)
		})
		keys = append(keys, collectKeys(f.value, append(slices.Clone(path), f.name), matching)...)
	}
	return keys
}

func isPlaceholder(part string) bool { return strings.HasPrefix(part, "<") }

// canonical returns a text that is equal for equal values.
func (n *node) canonical() string {
	if n.kind != array && n.kind != object {
		return strconv.Quote(n.value)
	}
	var parts []string
	for _, f := range n.fields {
		parts = append(parts, strconv.Quote(strings.ToLower(f.name))+":"+f.value.canonical())
	}
	slices.Sort(parts)
	return "{" + strings.Join(parts, ",") + "}"
}

func (k Key) id() string { return strings.ToLower(k.Name) }

func (k Keys) byID() map[string]Key {
	keys := make(map[string]Key, len(k))
	for _, key := range k {
		keys[key.id()] = key
	}
	return keys
}

// Changes returns the keys that another file adds, removes or gives another value.
func (k Keys) Changes(next Keys) (changed Keys) {
	before := k.byID()
	after := next.byID()
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if before[id].value != after[id].value {
			changed = append(changed, all[id])
		}
	}
	return changed
}

// NotIn returns the keys that another file lacks, or gives another value.
func (k Keys) NotIn(other Keys) Keys {
	values := other.byID()
	return k.Where(func(key Key) bool { return values[key.id()].value != key.value })
}

// Where returns the keys that meet a condition.
func (k Keys) Where(condition func(Key) bool) Keys {
	return slices.DeleteFunc(slices.Clone(k), func(key Key) bool { return !condition(key) })
}

// Of returns the keys of some classes.
func (k Keys) Of(classes ...Class) Keys {
	return k.Where(func(key Key) bool { return slices.Contains(classes, key.Class) })
}

// OverriddenBy returns the keys that environment variables of these names override.
func (k Keys) OverriddenBy(variables []string) Keys {
	return k.Where(func(key Key) bool {
		own := variable(key.id())
		return slices.ContainsFunc(variables, func(name string) bool {
			return strings.HasPrefix(strings.ToLower(name)+"__", own+"__") // an item of a list has its index appended
		})
	})
}

// Names returns the names of the keys.
func (k Keys) Names() []string {
	names := make([]string, len(k))
	for i, key := range k {
		names[i] = key.Name
	}
	return names
}

// String returns the names of the keys, separated by commas.
func (k Keys) String() string { return strings.Join(k.Names(), ", ") }
