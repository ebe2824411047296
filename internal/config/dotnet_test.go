package config

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// Files use forms that .NET accepts: nested keys with colons, sections in pieces, names that contain colons, and
// switches in Serilog's section.
func TestKeysAsDotNetReadsThem(t *testing.T) {
	c, err := Parse("app.json", []byte(`{
  "GitOps:RepositoryUrl": "https://git.example.com/ops/config.git",
  "GitOps:StateDirectory": "/s/deployments",
  "GitOps": { "Watcher": { "Environment": "staging" } },
  "GitOps:Watcher": { "PollIntervalSeconds": "45" },
  "GitOps:Watcher:Branch": "release",
  "Cluster": { "NodeId": "n1", "DataDirectory": "/s/cluster", "RaftAddress": "127.0.0.1:7701", "GossipAddress": "127.0.0.1:7702" },
  "Api": { "GrpcAddress": "127.0.0.1:7700" },
  "Auth": {
    "Identities": { "repo:org/config:ref:refs/heads/main": { "Roles": ["deployer"] } },
    "Oidc": { "Issuer": "https://login.example.org", "Audience": "honua", "Groups": { "org:team": { "Roles": ["approver@staging"] } } }
  },
  "Auth:Identities:spiffe://example.org/ci": { "Roles": ["viewer"] },
  "Auth:Oidc:Groups:org:others:Roles": ["viewer"],
  "Serilog": {
    "LevelSwitches": { "$main": "Debug", "$ms": "Warning" },
    "MinimumLevel": { "ControlledBy": "$main", "Override": { "Microsoft": "$ms", "System": "Error" } }
  }
}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	if g := c.GitOps; g.StateDirectory != "/s/deployments" || g.Watcher.Branch != "release" || g.Watcher.Environment != "staging" || g.Watcher.PollIntervalSeconds != 45 {
		t.Errorf("%+v", g)
	}
	for name, roles := range map[string][]string{
		"repo:org/config:ref:refs/heads/main": c.Auth.Identities["repo:org/config:ref:refs/heads/main"].Roles,
		"spiffe://example.org/ci":             c.Auth.Identities["spiffe://example.org/ci"].Roles,
		"org:team":                            c.Auth.OIDC.Groups["org:team"].Roles,
		"org:others":                          c.Auth.OIDC.Groups["org:others"].Roles,
	} {
		if len(roles) != 1 {
			t.Errorf("%s has the roles %q: %+v", name, roles, c.Auth)
		}
	}
	if m := c.Serilog.MinimumLevel; m.Default != "Debug" || m.Override["Microsoft"] != "Warning" || m.Override["System"] != "Error" {
		t.Errorf("%+v", m)
	}
}

// A whole section or a value that is there twice is a mistake.
func TestSectionsThatAreThereTwice(t *testing.T) {
	for _, file := range []string{
		`{ "GitOps": { "DryRun": true }, "GitOps": { "Watcher": {} } }`,
		`{ "GitOps": { "DryRun": true }, "GitOps:DryRun": false }`,
		`{ "GitOps:DryRun": false, "gitops": { "DryRun": true } }`,
	} {
		if _, err := Parse("app.json", []byte(file), nil); err == nil || !strings.Contains(err.Error(), "there twice") {
			t.Errorf("%s: %v", file, err)
		}
	}
}

// A byte order mark decides, and any other file must be UTF-8. In a guessed encoding, a password could be wrong.
func TestEncodings(t *testing.T) {
	text := `{ "GitOps": { "Credentials": { "Password": "Grüße" } } }`
	var little, big []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		little = append(little, byte(unit), byte(unit>>8))
		big = append(big, byte(unit>>8), byte(unit))
	}
	want, err := ReadKeys("app.json", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"UTF-8":                 "\xef\xbb\xbf" + text,
		"UTF-16":                "\xff\xfe" + string(little),
		"UTF-16, big end first": "\xfe\xff" + string(big),
	} {
		if got, err := ReadKeys("app.json", []byte(content)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
	for name, content := range map[string]string{
		"code page":             strings.NewReplacer("ü", "\xfc", "ß", "\xdf").Replace(text),
		"UTF-16 without a mark": string(little),
	} {
		_, err := Parse("app.json", []byte(content), nil)
		if err == nil || err.Error() != "app.json: line 1 is not UTF-8; save the file as UTF-8" {
			t.Errorf("%s: %v", name, err)
		}
	}
}
