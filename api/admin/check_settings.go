package admin

import (
	"fmt"
	"io/fs"
	"net/url"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Bounds of settings.
const (
	maxPollInterval   = 24 * time.Hour
	maxHistoryLimit   = 1_000_000
	maxSettingsFiles  = 1_000_000
	maxSettingsBytes  = 1 << 40
	leastFetchMemory  = 16 << 20
	maxFetchTimeout   = 24 * time.Hour
	maxPolicyDocument = 64 << 10
)

// settings checks settings and converts them to their replicated form.
func (c *check) settings(m *pb.Settings) *pb.SettingsValue {
	if m == nil {
		c.add("settings", "is required")
		return nil
	}
	c.repository(m.GetRepositoryUrl())
	v := &pb.SettingsValue{
		RepositoryUrl: m.GetRepositoryUrl(), DryRun: m.GetDryRun(), Identities: m.GetIdentities(),
		PollIntervalMs: c.duration("settings.poll_interval", m.GetPollInterval(), maxPollInterval),
		FetchTimeoutMs: c.duration("settings.fetch_timeout", m.GetFetchTimeout(), maxFetchTimeout),
		HistoryLimit:   uint32(c.number("settings.history_limit", int64(m.GetHistoryLimit()), 1, maxHistoryLimit)),
		MaxFiles:       uint32(c.number("settings.max_files", int64(m.GetMaxFiles()), 1, maxSettingsFiles)),
		MaxFileBytes:   c.number("settings.max_file_bytes", m.GetMaxFileBytes(), 1, maxSettingsBytes),
		MaxBundleBytes: c.number("settings.max_bundle_bytes", m.GetMaxBundleBytes(), 1, maxSettingsBytes),
		FetchMemoryBytes: c.number("settings.fetch_memory_bytes", m.GetFetchMemoryBytes(),
			leastFetchMemory, maxSettingsBytes),
	}
	if m.GetMaxDataBytes() != 0 {
		v.MaxDataBytes = c.number("settings.max_data_bytes", m.GetMaxDataBytes(), 1, maxSettingsBytes)
	}
	v.MaxDataFileBytes = c.number("settings.max_data_file_bytes", m.GetMaxDataFileBytes(), 0, maxSettingsBytes)
	v.MaxMirrorBytes = c.number("settings.max_mirror_bytes", m.GetMaxMirrorBytes(), 0, maxSettingsBytes)
	v.MaxHistoryBytes = c.number("settings.max_history_bytes", m.GetMaxHistoryBytes(), 0, maxSettingsBytes)
	c.optionalName("settings.directory", m.GetDirectory())
	v.Directory = m.GetDirectory()
	if v.Directory == "." || (v.Directory != "" && !fs.ValidPath(v.Directory)) {
		c.add("settings.directory", "must be a folder within the repository, such as gis/config")
	}
	for name, identity := range m.GetIdentities() {
		c.name("settings.identities", name)
		c.name("settings.identities["+name+"]", identity)
	}
	for i, e := range m.GetEnvironments() {
		v.Environments = append(v.Environments, c.environmentSettings(fmt.Sprintf("settings.environments[%d]", i), e))
	}
	c.gatesWithTags(v)
	for i, n := range m.GetNotifications() {
		v.Notifications = append(v.Notifications, c.notification(fmt.Sprintf("settings.notifications[%d]", i), n))
	}
	return v
}

// notification checks a target. A plain secret must be refused here, because even a refused command would write it into
// the log.
func (c *check) notification(field string, n *pb.NotificationSettings) *pb.NotificationValue {
	c.name(field+".name", n.GetName())
	for name, text := range map[string]string{"url": n.GetUrl(), "secret": n.GetSecret(), "token": n.GetToken()} {
		if text != "" && !fsm.IsReference(text) {
			c.add(field+"."+name, "takes only ${NAME} or ${file:PATH}")
		}
	}
	for _, text := range append([]string{n.GetChannel(), n.GetServer(), n.GetUsername(), n.GetFrom()}, n.GetTo()...) {
		c.optionalName(field, text)
	}
	return &pb.NotificationValue{
		Name: n.GetName(), Type: n.GetType(), Url: n.GetUrl(), Secret: n.GetSecret(), Token: n.GetToken(), Channel: n.GetChannel(),
		Provider: n.GetProvider(), Server: n.GetServer(), Username: n.GetUsername(), From: n.GetFrom(), To: n.GetTo(),
		Environments: n.GetEnvironments(), Events: n.GetEvents(), OnUnknown: n.GetOnUnknown(),
	}
}

func (c *check) repository(address string) {
	c.name("settings.repository_url", address)
	u, err := url.Parse(address)
	if err != nil || u.User == nil {
		return
	}
	// The user name is a normal part of an SSH URL. In other URLs it may be a token.
	if _, set := u.User.Password(); set || !strings.Contains(u.Scheme, "ssh") {
		c.add("settings.repository_url", "holds a login: credentials are each node's own, in GitOps.Credentials")
	}
}

func (c *check) environmentSettings(field string, e *pb.EnvironmentSettings) *pb.EnvironmentValue {
	c.name(field+".name", e.GetName())
	return &pb.EnvironmentValue{
		Name: e.GetName(), Branch: c.branchOrTag(field, e), Policy: c.policy(field+".policy_json", e),
		Verification: &pb.VerificationValue{Mode: e.GetVerificationMode(), EveryCommit: e.GetVerifyEveryCommit()},
	}
}

// policy reads a policy with the parser for the repository's policy file, so
// that the same rules apply to both.
func (c *check) policy(field string, e *pb.EnvironmentSettings) *pb.PolicyValue {
	text := e.GetPolicyJson()
	if len(text) > maxPolicyDocument {
		c.add(field, "has %d bytes, at most %d are allowed", len(text), maxPolicyDocument)
		return nil
	}
	if text == "" {
		text = "{}"
	}
	override, problems := policy.ParseEnvironment(field, e.GetName(), []byte(text))
	for _, p := range problems {
		c.add(field, "%s", p.Error())
	}
	if len(problems) > 0 {
		return nil
	}
	resolved, err := policy.Resolve(e.GetName(), nil, &override)
	if err != nil {
		c.add(field, "%s", err)
		return nil
	}
	value, err := resolved.Value()
	if err != nil {
		c.add(field, "%s", err)
	}
	return value
}

// number checks an integer.
func (c *check) number(field string, value, least, limit int64) int64 {
	if value < least || value > limit {
		c.add(field, "is %d: from %d to %d", value, least, limit)
	}
	return value
}

// duration checks a duration of at least a second, and returns it in milliseconds.
func (c *check) duration(field string, d *durationpb.Duration, limit time.Duration) int64 {
	value := d.AsDuration()
	if d.CheckValid() != nil || value < time.Second || value > limit {
		c.add(field, "is %s: from %s to %s", value, time.Second, limit)
	}
	return value.Milliseconds()
}

// durationMessage returns a number of milliseconds as a duration.
func durationMessage(ms int64) *durationpb.Duration {
	return durationpb.New(time.Duration(ms) * time.Millisecond)
}

// branchOrTag checks the branch or the tag of an environment, and returns it in its replicated form.
func (c *check) branchOrTag(field string, e *pb.EnvironmentSettings) string {
	if e.GetTag() == "" {
		c.name(field+".branch", e.GetBranch())
		return e.GetBranch()
	}
	c.name(field+".tag", e.GetTag())
	if _, err := tagrange.Parse(e.GetTag()); err != nil {
		c.add(field+".tag", "must be the name of a tag, or a range of versions")
	} else if e.GetBranch() != "" {
		c.add(field+".tag", "is set together with branch")
	}
	return tagrange.AsBranch(e.GetTag())
}

// gatesWithTags refuses a gate from or to an environment that follows tags.
func (c *check) gatesWithTags(v *pb.SettingsValue) {
	tagged := map[string]bool{}
	for _, e := range v.GetEnvironments() {
		tagged[e.GetName()] = followsTags(e)
	}
	for i, e := range v.GetEnvironments() {
		if after := e.GetPolicy().GetAfter(); after != nil && (tagged[e.GetName()] || tagged[after.GetEnvironment()]) {
			c.add(fmt.Sprintf("settings.environments[%d].policy_json", i), "after does not work with tags: a gate needs both environments on one branch")
		}
	}
}

func followsTags(e *pb.EnvironmentValue) bool {
	_, tags := tagrange.Split(e.GetBranch())
	return tags != ""
}
