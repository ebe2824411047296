package view

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/duration"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Settings are the shared settings, with the keys of a node's file.
type Settings struct {
	GitOps        GitOps                          `json:"gitOps"`
	Notifications map[string]NotificationSettings `json:"notifications"`
	// OverruledBy has the repository's policies that are in effect instead of GitOps.DeploymentPolicies, by environment.
	OverruledBy  map[string]*EffectivePolicy `json:"overruledBy,omitempty"`
	FileDigest   string                      `json:"fileDigest"`
	AppliedIndex uint64                      `json:"appliedIndex"`
}

// NotificationSettings are the settings of one target. URL, Secret and Token only refer to secrets.
type NotificationSettings struct {
	Type         string   `json:"type"`
	URL          string   `json:"url,omitempty"`
	Secret       string   `json:"secret,omitempty"`
	Token        string   `json:"token,omitempty"`
	Channel      string   `json:"channel,omitempty"`
	Provider     string   `json:"provider,omitempty"`
	Server       string   `json:"server,omitempty"`
	Username     string   `json:"username,omitempty"`
	From         string   `json:"from,omitempty"`
	To           []string `json:"to,omitempty"`
	Environments []string `json:"environments,omitempty"`
	Events       []string `json:"events,omitempty"`
	OnUnknown    string   `json:"onUnknown,omitempty"`
}

// GitOps has the shared part of the section GitOps.
type GitOps struct {
	RepositoryURL      string                         `json:"repositoryUrl"`
	Directory          string                         `json:"directory,omitempty"`
	Watcher            Watcher                        `json:"watcher"`
	Environments       map[string]EnvironmentSettings `json:"environments"`
	DeploymentPolicies map[string]json.RawMessage     `json:"deploymentPolicies"`
	Verifications      map[string]Verification        `json:"verifications"`
	Identities         map[string]string              `json:"identities"`
	HistoryLimit       uint32                         `json:"historyLimit"`
	DryRun             bool                           `json:"dryRun"`
	Limits             Limits                         `json:"limits"`
}

// Watcher says how often the repository is polled.
type Watcher struct {
	PollIntervalSeconds int64 `json:"pollIntervalSeconds"`
}

// EnvironmentSettings name the branch of an environment.
type EnvironmentSettings struct {
	Branch string `json:"branch"`
	Tag    string `json:"tag,omitempty"`
}

// Verification says which commits of an environment have to be signed.
type Verification struct {
	Mode    string `json:"mode"`
	Commits string `json:"commits"`
}

// Limits are the limits for what is read from the repository.
type Limits struct {
	MaxFileBytes     int64  `json:"maxFileBytes"`
	MaxBundleBytes   int64  `json:"maxBundleBytes"`
	MaxDataBytes     int64  `json:"maxDataBytes,omitempty"` // 0 is the default
	MaxFiles         uint32 `json:"maxFiles"`
	FetchTimeout     string `json:"fetchTimeout"`
	FetchMemoryBytes int64  `json:"fetchMemoryBytes"`
	MaxDataFileBytes int64  `json:"maxDataFileBytes,omitempty"`
	MaxMirrorBytes   int64  `json:"maxMirrorBytes,omitempty"`
	MaxHistoryBytes  int64  `json:"maxHistoryBytes,omitempty"`
}

// NewSettings converts settings.
func NewSettings(m *pb.Settings) Settings {
	g := GitOps{
		RepositoryURL:      m.GetRepositoryUrl(),
		Watcher:            Watcher{PollIntervalSeconds: int64(m.GetPollInterval().AsDuration() / time.Second)},
		Environments:       map[string]EnvironmentSettings{},
		DeploymentPolicies: map[string]json.RawMessage{},
		Verifications:      map[string]Verification{},
		Identities:         map[string]string{},
		HistoryLimit:       m.GetHistoryLimit(), DryRun: m.GetDryRun(), Directory: m.GetDirectory(),
		Limits: Limits{
			MaxFileBytes: m.GetMaxFileBytes(), MaxBundleBytes: m.GetMaxBundleBytes(), MaxFiles: m.GetMaxFiles(), MaxDataBytes: m.GetMaxDataBytes(),
			MaxDataFileBytes: m.GetMaxDataFileBytes(), MaxMirrorBytes: m.GetMaxMirrorBytes(), MaxHistoryBytes: m.GetMaxHistoryBytes(),
			FetchTimeout: duration.Format(m.GetFetchTimeout().AsDuration()), FetchMemoryBytes: m.GetFetchMemoryBytes(),
		},
	}
	maps.Copy(g.Identities, m.GetIdentities())
	for _, e := range m.GetEnvironments() {
		g.Environments[e.GetName()] = EnvironmentSettings{Branch: e.GetBranch(), Tag: e.GetTag()}
		g.DeploymentPolicies[e.GetName()] = json.RawMessage(e.GetPolicyJson())
		commits := "head"
		if e.GetVerifyEveryCommit() {
			commits = "all"
		}
		g.Verifications[e.GetName()] = Verification{Mode: e.GetVerificationMode(), Commits: commits}
	}
	targets := map[string]NotificationSettings{}
	for _, n := range m.GetNotifications() {
		targets[n.GetName()] = NotificationSettings{
			Type: n.GetType(), URL: n.GetUrl(), Secret: n.GetSecret(), Token: n.GetToken(), Channel: n.GetChannel(), Provider: n.GetProvider(),
			Server: n.GetServer(), Username: n.GetUsername(), From: n.GetFrom(), To: n.GetTo(),
			Environments: n.GetEnvironments(), Events: n.GetEvents(), OnUnknown: n.GetOnUnknown(),
		}
	}
	return Settings{GitOps: g, Notifications: targets}
}

// Setting is one key of the settings, with its value as JSON.
type Setting struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Flat returns all keys with their values, in the order of the keys.
func (s Settings) Flat() ([]Setting, error) {
	var list []Setting
	for _, part := range []struct {
		name  string
		value any
	}{{"gitOps", s.GitOps}, {"notifications", s.Notifications}} {
		encoded, err := json.Marshal(part.value)
		if err != nil {
			return nil, fmt.Errorf("write the settings: %w", err)
		}
		var tree map[string]any
		if err := json.Unmarshal(encoded, &tree); err != nil {
			return nil, fmt.Errorf("read the settings: %w", err)
		}
		list, err = flatten(part.name, tree, list)
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}

func flatten(path string, value any, to []Setting) (_ []Setting, err error) {
	if object, nested := value.(map[string]any); nested {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			to, err = flatten(path+"."+key, object[key], to)
			if err != nil {
				return nil, err
			}
		}
		return to, nil
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return append(to, Setting{Key: path, Value: string(encoded)}), nil
}

// SettingChange is one key with a different value. A value is empty if the key
// is missing.
type SettingChange struct {
	Key    string `json:"key"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// Changes returns the keys that differ between two settings, in their order.
func (s Settings) Changes(after Settings) ([]SettingChange, error) {
	was, err := s.Flat()
	if err != nil {
		return nil, err
	}
	is, err := after.Flat()
	if err != nil {
		return nil, err
	}
	pairs := map[string]SettingChange{}
	for _, e := range was {
		pairs[e.Key] = SettingChange{Key: e.Key, Before: e.Value}
	}
	for _, e := range is {
		pairs[e.Key] = SettingChange{Key: e.Key, Before: pairs[e.Key].Before, After: e.Value}
	}
	changes := []SettingChange{}
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		if pair := pairs[key]; pair.Before != pair.After {
			changes = append(changes, pair)
		}
	}
	return changes, nil
}
