// Package sharedsettings treats the shared settings as keys, spelled as in appsettings.json. It compares settings, tracks
// which keys changed in a node's file, and copies single keys from a file into the settings in effect.
//
// # Changes in files
//
// Files change shared settings key by key. The state has the last report of each voter's file, and only a difference
// between two reports of one incarnation is a change. So a machine that is replaced from an old archive changes
// nothing. A new value that is no change is recorded as unapplied, so that status can name it.
package sharedsettings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// entry is the value of one key. A key that has no entry has the zero value.
type entry struct {
	// value is only compared. It may hold a secret.
	value string
	// parent is the key of the environment, notification target or rule to which this key belongs, or "".
	parent string
	// whole marks the key of a parent. It differs only if one side lacks it.
	whole bool
	// copy gives the key in dst the value that it has in src.
	copy func(dst, src *pb.SettingsValue)
}

// generalKeys names the fields of SettingsValue that have one value.
var generalKeys = map[protoreflect.Name]string{
	"repository_url":      "GitOps.RepositoryUrl",
	"directory":           "GitOps.Directory",
	"poll_interval_ms":    "GitOps.Watcher.PollIntervalSeconds",
	"history_limit":       "GitOps.HistoryLimit",
	"dry_run":             "GitOps.DryRun",
	"max_file_bytes":      "GitOps.Limits.MaxFileBytes",
	"max_bundle_bytes":    "GitOps.Limits.MaxBundleBytes",
	"max_files":           "GitOps.Limits.MaxFiles",
	"fetch_timeout_ms":    "GitOps.Limits.FetchTimeout",
	"fetch_memory_bytes":  "GitOps.Limits.FetchMemoryBytes",
	"max_data_bytes":      "GitOps.Limits.MaxDataBytes",
	"max_data_file_bytes": "GitOps.Limits.MaxDataFileBytes",
	"max_mirror_bytes":    "GitOps.Limits.MaxMirrorBytes",
	"max_history_bytes":   "GitOps.Limits.MaxHistoryBytes",
}

// entries are settings by key.
type entries map[string]entry

// entriesOf returns settings by key, without the environments in skip.
func entriesOf(s *pb.SettingsValue, skip map[string]bool) entries {
	all := entries{}
	message := s.ProtoReflect()
	for name, key := range generalKeys {
		field := message.Descriptor().Fields().ByName(name)
		all[key] = entry{value: message.Get(field).String(), copy: func(dst, src *pb.SettingsValue) { copyField(dst, src, field) }}
	}
	for name, identity := range s.GetIdentities() {
		all["GitOps.Identities."+name] = entry{value: identity, copy: func(dst, src *pb.SettingsValue) { copyIdentity(dst, src, name) }}
	}
	for _, e := range s.GetEnvironments() {
		if !skip[e.GetName()] {
			all.addEnvironment(e)
		}
	}
	for _, n := range s.GetNotifications() {
		all.addNotification(n)
	}
	return all
}

func (all entries) addEnvironment(e *pb.EnvironmentValue) {
	name := e.GetName()
	parent := "GitOps.Environments." + name
	all[parent] = entry{value: encode(e), whole: true, copy: func(dst, src *pb.SettingsValue) {
		dst.Environments = copyNamed(dst.GetEnvironments(), src.GetEnvironments(), name)
	}}
	add := func(key, value string, copyKey func(dst, src *pb.EnvironmentValue)) {
		all[key] = entry{value: value, parent: parent, copy: func(dst, src *pb.SettingsValue) {
			copyKey(named(dst.GetEnvironments(), name), named(src.GetEnvironments(), name))
		}}
	}
	branch, tag := tagrange.Split(e.GetBranch())
	copyBranch := func(dst, src *pb.EnvironmentValue) { dst.Branch = src.GetBranch() } // each excludes the other
	add(parent+".Branch", branch, copyBranch)
	add(parent+".Tag", tag, copyBranch)
	add("GitOps.Verifications."+name+".Mode", e.GetVerification().GetMode(), func(dst, src *pb.EnvironmentValue) {
		setVerification(dst, src.GetVerification().GetMode(), dst.GetVerification().GetEveryCommit())
	})
	add("GitOps.Verifications."+name+".Commits", fmt.Sprint(e.GetVerification().GetEveryCommit()), func(dst, src *pb.EnvironmentValue) {
		setVerification(dst, dst.GetVerification().GetMode(), src.GetVerification().GetEveryCommit())
	})
	policyKey := "GitOps.DeploymentPolicies." + name
	rules, readable := rulesOf(e)
	if !readable {
		add(policyKey, string(e.GetPolicy().GetCanonical()), func(dst, src *pb.EnvironmentValue) { dst.Policy = proto.CloneOf(src.GetPolicy()) })
	}
	for rule, value := range rules {
		key := policyKey + "." + capitalize(rule)
		add(key, string(value), func(dst, src *pb.EnvironmentValue) { copyRule(dst, src, rule) })
		all.addFields(key, name, rule)
	}
}

// addFields gives each field of a rule that is an object, such as After, a key of its own.
func (all entries) addFields(key, environment, rule string) {
	whole := all[key]
	fields, isObject := membersOf([]byte(whole.value))
	if !isObject {
		return
	}
	whole.whole = true
	all[key] = whole
	for field, value := range fields {
		all[key+"."+capitalize(field)] = entry{value: string(value), parent: key, copy: func(dst, src *pb.SettingsValue) {
			copyRuleField(named(dst.GetEnvironments(), environment), named(src.GetEnvironments(), environment), rule, field)
		}}
	}
}

func (all entries) addNotification(n *pb.NotificationValue) {
	name := n.GetName()
	parent := "Notifications." + name
	all[parent] = entry{value: encode(n), whole: true, copy: func(dst, src *pb.SettingsValue) {
		dst.Notifications = copyNamed(dst.GetNotifications(), src.GetNotifications(), name)
	}}
	n.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		alone := &pb.NotificationValue{}
		copyField(alone, n, field)
		all[parent+"."+capitalize(field.JSONName())] = entry{value: encode(alone), parent: parent, copy: func(dst, src *pb.SettingsValue) {
			copyField(named(dst.GetNotifications(), name), named(src.GetNotifications(), name), field)
		}}
		return true
	})
}

// Diff returns the keys in which two settings differ, sorted. An environment, a notification target or a rule that only one
// side has is one key.
func Diff(a, b *pb.SettingsValue) []string {
	equal := equalEnvironments(a, b) // there may be a thousand
	return diff(entriesOf(a, equal), entriesOf(b, equal))
}

func diff(a, b entries) (keys []string) {
	both := maps.Clone(a)
	maps.Copy(both, b)
	onBothSides := func(key string) bool { return a[key].whole && b[key].whole }
	for key, e := range both {
		switch {
		case e.parent != "" && !onBothSides(e.parent):
		case a[key].value != b[key].value && !onBothSides(key):
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func equalEnvironments(a, b *pb.SettingsValue) map[string]bool {
	first := map[string]*pb.EnvironmentValue{}
	for _, e := range a.GetEnvironments() {
		first[e.GetName()] = e
	}
	equal := map[string]bool{}
	for _, e := range b.GetEnvironments() {
		equal[e.GetName()] = proto.Equal(e, first[e.GetName()])
	}
	return equal
}

// rulesOf returns the keys of an environment's policy, and false if that is no JSON object.
func rulesOf(e *pb.EnvironmentValue) (map[string]json.RawMessage, bool) {
	return membersOf(e.GetPolicy().GetCanonical())
}

// membersOf returns the members of a JSON object, and false for any other text.
func membersOf(text []byte) (map[string]json.RawMessage, bool) {
	members := map[string]json.RawMessage{}
	isObject := bytes.HasPrefix(text, []byte("{")) && json.Unmarshal(text, &members) == nil
	return members, isObject
}

func capitalize(name string) string {
	first := min(1, len(name))
	return strings.ToUpper(name[:first]) + name[first:]
}

func encode(m proto.Message) string {
	encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(m) // it was decoded from the same form
	return string(encoded)
}
