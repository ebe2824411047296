package nodearchive

import (
	"bytes"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/config"
)

func packed(t testing.TB, changes map[string][]byte) []byte {
	t.Helper()
	files := map[string][]byte{
		manifestFile:   []byte(`{"version": 1, "node": {"name": "b", "host": "b.example", "port": 7700, "bootstrapExpect": 1}, "join": ["a.example:7702"]}`),
		CA:             []byte("ca"),
		Certificate:    []byte("certificate"),
		Key:            []byte("key"),
		GossipKey:      []byte("gossip"),
		SharedSettings: []byte("{}"),
	}
	maps.Copy(files, changes)
	var buffer bytes.Buffer
	if err := pack(&buffer, files); err != nil {
		t.Fatal(err)
	}
	return buffer.Bytes()
}

func TestDamageNeverChangesTheContent(t *testing.T) {
	intact := packed(t, nil)
	want, err := Decode(bytes.NewReader(intact))
	if err != nil {
		t.Fatal(err)
	}
	for i := range intact {
		if _, err := Decode(bytes.NewReader(intact[:i])); err == nil {
			t.Errorf("the first %d bytes are accepted", i)
		}
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		if got, err := Decode(bytes.NewReader(flipped)); err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("damage in byte %d is accepted", i)
		}
	}
}

func TestInvalidArchivesAreRefused(t *testing.T) {
	for want, changes := range map[string]map[string][]byte{
		"unexpected file":     {"../node.key": []byte("key")},
		"node.key is missing": {Key: nil},
		"larger than 8 MiB":   {GitCA: make([]byte, 8<<20)},
		"has version 2":       {manifestFile: []byte(`{"version": 2}`)},
		"no nodes to join":    {manifestFile: []byte(`{"version": 1, "node": {"host": "b.example"}}`)},
	} {
		if _, err := Decode(bytes.NewReader(packed(t, changes))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSharedSettingsNeverOverrideTheIdentity(t *testing.T) {
	const copied = "\ufeff// from node a\r\n" + `{
		"gitops": {"RepositoryUrl": "file:///maps", "Watcher": {"Environment": "production"}, "Limits": {"MaxDataBytes": 8589934592}},
		"cluster": {"nodeId": "a", "BootstrapExpect": 3, "Join": [], "RaftMultiplier": 2},
		"Backup": {"Directory": "/srv/backups"},
	}`
	archive, err := Decode(bytes.NewReader(packed(t, map[string][]byte{SharedSettings: []byte(copied)})))
	if err != nil {
		t.Fatal(err)
	}
	if err := archive.StartPaused(); err != nil {
		t.Fatal(err)
	}
	content, err := archive.Settings(Layout{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := config.Parse("settings", content, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c.Cluster.NodeID != "b" || c.Cluster.BootstrapExpect != 1 || len(c.Cluster.Join) != 1 {
		t.Errorf("the identity was overridden:\n%s", content)
	}
	if c.Cluster.RaftMultiplier != 2 || c.Backup.Directory != "/srv/backups" || c.GitOps.Limits.MaxDataBytes != 8<<30 || !c.GitOps.StartPaused {
		t.Errorf("shared settings were lost:\n%s", content)
	}
}

func TestParseNodeDerivesTheHTTPEndpoint(t *testing.T) {
	for text, want := range map[string]string{
		"a=GIS.example":        "gis.example:5000",
		"a=gis.example:8000":   "gis.example:8003",
		"a=2001:db8::1":        "[2001:db8::1]:5000",
		"a=[2001:db8::1]:8000": "[2001:db8::1]:8003",
	} {
		node, err := ParseNode(text)
		if got := node.Endpoint(node.Ports().HTTP); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(packed(f, nil))
	f.Fuzz(func(t *testing.T, content []byte) {
		if archive, err := Decode(bytes.NewReader(content)); err == nil && len(archive.Files[Certificate]) == 0 {
			t.Error("an archive without a certificate is accepted")
		}
	})
}
