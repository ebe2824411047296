package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DifferingSettings returns the keys in which a node's file differs from the
// settings in force, sorted and spelled as in the file. It never returns
// values. If no settings are in force, it returns none.
func DifferingSettings(inForce *fsm.Settings, file *pb.SettingsValue) []string {
	if inForce == nil || file == nil {
		return nil
	}
	wanted := fsm.SettingsOf(file)
	if inForce.MaxDataBytes == 0 { // the limit of the file counts from the third format on
		wanted.MaxDataBytes = 0
	} else if wanted.MaxDataBytes == 0 {
		wanted.MaxDataBytes = fsm.InitialMaxDataBytes
	}
	was, is := keysOf(inForce, wanted)
	keys := differingKeys(was.all, is.all)
	for _, name := range union(was.environments, is.environments) {
		before, after := was.environments[name], is.environments[name]
		if before == nil || after == nil {
			keys = append(keys, "GitOps.Environments."+name)
			continue
		}
		keys = append(keys, differingKeys(before, after)...)
	}
	slices.Sort(keys)
	return keys
}

// keyed has settings by key: the general ones, and those of each environment by its name.
type keyed struct {
	all          map[string]any
	environments map[string]map[string]any
}

func differingKeys(a, b map[string]any) (keys []string) {
	for _, key := range union(a, b) {
		was, before := a[key]
		is, after := b[key]
		if before != after || was != is {
			keys = append(keys, key)
		}
	}
	return keys
}

// union returns the keys of two maps.
func union[V any](a, b map[string]V) []string {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return slices.Sorted(maps.Keys(both))
}

// keysOf returns two settings by key. It leaves out environments that are the same in both, because there may be a
// thousand.
func keysOf(inForce, file *fsm.Settings) (was, is keyed) {
	was, is = commonKeys(inForce), commonKeys(file)
	others := map[string]fsm.EnvironmentSettings{}
	for _, e := range file.Environments {
		others[e.Name] = e
	}
	for _, e := range inForce.Environments {
		other, known := others[e.Name]
		delete(others, e.Name)
		if known && reflect.DeepEqual(e, other) {
			continue
		}
		was.environments[e.Name] = environmentKeys(e)
		if known {
			is.environments[e.Name] = environmentKeys(other)
		}
	}
	for name, e := range others {
		is.environments[name] = environmentKeys(e)
	}
	return was, is
}

func commonKeys(s *fsm.Settings) keyed {
	k := keyed{environments: map[string]map[string]any{}, all: map[string]any{
		"GitOps.RepositoryUrl": s.RepositoryURL, "GitOps.Watcher.PollIntervalSeconds": s.PollInterval,
		"GitOps.HistoryLimit": s.HistoryLimit, "GitOps.DryRun": s.DryRun,
		"GitOps.Limits.MaxFileBytes": s.MaxFileBytes, "GitOps.Limits.MaxBundleBytes": s.MaxBundleBytes,
		"GitOps.Limits.MaxFiles": s.MaxFiles, "GitOps.Limits.FetchTimeout": s.FetchTimeout,
		"GitOps.Limits.FetchMemoryBytes": s.FetchMemoryBytes, "GitOps.Limits.MaxDataBytes": s.MaxDataBytes,
		"GitOps.Directory": s.Directory, "GitOps.Limits.MaxDataFileBytes": s.MaxDataFileBytes,
		"GitOps.Limits.MaxMirrorBytes":  s.MaxMirrorBytes,
		"GitOps.Limits.MaxHistoryBytes": s.MaxHistoryBytes,
	}}
	for name, identity := range s.Identities {
		k.all["GitOps.Identities."+name] = identity
	}
	for _, n := range s.Notifications {
		k.all["Notifications."+n.Name] = fmt.Sprintf("%q", n) // this value is only compared and never shown
	}
	return k
}

func environmentKeys(e fsm.EnvironmentSettings) map[string]any {
	branch, tag := tagrange.Split(e.Branch)
	keys := map[string]any{"GitOps.Environments." + e.Name + ".Branch": branch, "GitOps.Environments." + e.Name + ".Tag": tag}
	if e.Verification.Mode != "" {
		keys["GitOps.Verifications."+e.Name+".Mode"] = e.Verification.Mode
		keys["GitOps.Verifications."+e.Name+".Commits"] = e.Verification.EveryCommit
	}
	rules := "GitOps.DeploymentPolicies." + e.Name
	var policy []byte
	if e.Policy != nil {
		policy = e.Policy.Canonical
	}
	var byName map[string]json.RawMessage
	if json.Unmarshal(policy, &byName) != nil {
		keys[rules] = string(policy)
	}
	for rule, value := range byName {
		if rule != "" {
			keys[rules+"."+strings.ToUpper(rule[:1])+rule[1:]] = string(value)
		}
	}
	return keys
}

// shownKeys is the most keys that a notice names.
const shownKeys = 6
