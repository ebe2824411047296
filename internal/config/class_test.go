package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestEverySettingHasAClass(t *testing.T) {
	var all strings.Builder
	for _, entry := range Reference() {
		if ClassOf(entry.Key) == ClassUnknown {
			t.Errorf("%s has no row in classes", entry.Key)
		}
		all.WriteString("\n" + entry.Key + ".")
	}
	for row := range classes {
		if !strings.Contains(all.String(), "\n"+row+".") {
			t.Errorf("the row %s covers no setting", row)
		}
	}
}

func readKeys(t *testing.T, content string) Keys {
	t.Helper()
	keys, err := ReadKeys("file", []byte(content))
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func TestKeysAreClassifiedHoweverTheyAreSpelled(t *testing.T) {
	var got []string
	for _, key := range readKeys(t, `{
		"gitops:watcher": {"branch": "main"}, "GitOps": {"Environments": {"staging": {}}, "Credentials": {}},
		"Auth": {"Identities": {"a.b@example.org": {"Roles": []}}}, "Cluster": {"Join": {"0": "a:1"}},
		"Serilog": {"MinimumLevel": {"Default": "Debug"}, "WriteTo": []}, "Kestrel": {"Port": 1}, "Backup": null,
	}`) {
		got = append(got, fmt.Sprint(key.Name, " ", key.Class))
	}
	const want = "Auth.Identities.a.b@example.org.Roles reload, Cluster.Join node, gitops.Environments.staging shared, " +
		"gitops.watcher.branch shared, Kestrel unknown, Serilog.MinimumLevel.Default reload, Serilog.WriteTo unknown"
	if strings.Join(got, ", ") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, ", "), want)
	}
}

func TestChangesNameKeysAndIgnoreSpelling(t *testing.T) {
	before := readKeys(t, `{"Backup": {"Keep": 7, "Directory": "/a"}, "Api": {"TrustedProxies": ["a", "b"]}}`)
	after := readKeys(t, `{"backup:keep": "7", "Api": {"TrustedProxies": ["a"]}, "Auth": {"Identities": {"x": {"Roles": []}}}}`)
	if got := before.Changes(after).String(); got != "Api.TrustedProxies, Auth.Identities.x.Roles, Backup.Directory" {
		t.Errorf("got %s", got)
	}
}
