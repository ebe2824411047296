package clusterdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDirectory creates a directory with the nodes a, b and c, and its context prod.
func newDirectory(t *testing.T) (string, connection.Store) {
	t.Helper()
	home := t.TempDir()
	contexts := connection.NewStore(func(string) string { return filepath.Join(home, "contexts.json") })
	spec := Spec{Path: filepath.Join(home, "prod"), Name: "prod", Admin: "alice", Settings: nodearchive.Section{
		"GitOps": nodearchive.Section{"RepositoryUrl": "file:///maps", "Watcher": nodearchive.Section{"Environment": "production"}},
	}}
	for _, node := range []string{"a=192.0.2.1", "b=192.0.2.2", "c=192.0.2.3"} {
		spec.Nodes = append(spec.Nodes, must(nodearchive.ParseNode(node)))
	}
	check(t, Create(spec, contexts, time.Now()))
	return spec.Path, contexts
}

func open(t *testing.T, path string) *Dir {
	t.Helper()
	dir, err := Open(path)
	check(t, err)
	t.Cleanup(dir.Close)
	return dir
}

func addresses(contexts connection.Store) string {
	return strings.Join(slices.Sorted(slices.Values(must(contexts.Load()).ByName["prod"].Addresses)), " ")
}

func TestNodesFileDecidesWhatIsRenewed(t *testing.T) {
	path, contexts := newDirectory(t)
	const edited = `[ // c has left, b has moved, and d is new
		{"name": "a", "host": "192.0.2.1"}, {"name": "b", "host": "192.0.2.9", "port": 7800}, {"name": "d", "host": "192.0.2.4"},
	]`
	check(t, os.WriteFile(filepath.Join(path, nodesFile), []byte(edited), 0o600))
	dir := open(t, path)
	check(t, dir.Sync(contexts))
	if got := addresses(contexts); got != "192.0.2.1:7700 192.0.2.4:7700 192.0.2.9:7800" {
		t.Errorf("the context has %s", got)
	}
	renewed, _, err := dir.Renew(time.Now(), year)
	check(t, err)
	var names []string
	for _, renewal := range renewed {
		names = append(names, renewal.Name)
	}
	if !slices.Equal(names, []string{"a", "admin", "b", "d"}) {
		t.Errorf("renewed %v", names)
	}
	check(t, must(dir.certificate("b")).VerifyHostname("192.0.2.9"))
}

func TestUnlistedNodeIsNotRenewed(t *testing.T) {
	path, _ := newDirectory(t)
	check(t, os.WriteFile(filepath.Join(path, nodesFile), []byte(`[{"name": "a", "host": "192.0.2.1"}]`), 0o600))
	renewed, skipped, err := open(t, path).Renew(time.Now(), year)
	if err != nil || len(renewed) != 2 || len(skipped) != 2 {
		t.Errorf("renewed %v, skipped %v: %v", renewed, skipped, err)
	}
}

func TestNodeThatWasNeverListedIsRenewed(t *testing.T) {
	path, contexts := newDirectory(t)
	dir := open(t, path)
	check(t, dir.writePair("manual", must(dir.readPair("a"))))
	for range 2 { // the first renewal writes an archive
		check(t, dir.Sync(contexts))
		renewed, skipped, err := dir.Renew(time.Now(), year)
		if !slices.ContainsFunc(renewed, func(r Renewal) bool { return r.Name == "manual" }) {
			t.Errorf("renewed %v, skipped %v: %v", renewed, skipped, err)
		}
	}
}

func TestRemovedNodeLeavesAndCanReturnWithItsKey(t *testing.T) {
	path, contexts := newDirectory(t)
	dir := open(t, path)
	node := dir.Node("c")
	key := must(dir.read("c.key"))
	check(t, dir.RemoveNode("c", contexts))
	if left := must(filepath.Glob(filepath.Join(path, "c.*"))); len(left) > 0 || strings.Contains(addresses(contexts), node.Host) {
		t.Errorf("left %v, and the addresses %s", left, addresses(contexts))
	}
	if join := dir.writtenArchive("a").Join; len(join) != 2 {
		t.Errorf("a joins %v", join)
	}
	check(t, dir.AddNode(node, contexts, time.Now()))
	if !slices.Equal(key, must(dir.read("c.key"))) || dir.Joined("c") {
		t.Error("the node has another key, or still counts as removed")
	}
}

func TestInvalidNodesFileIsRefused(t *testing.T) {
	path, _ := newDirectory(t)
	for content, want := range map[string]string{
		`[{"name": "a", "host": "-oProxyCommand=x"}]`:             "is not a host",
		`[{"name": "a", "host": "a.example; true"}]`:              "is not a host",
		`[{"name": "../a", "host": "a.example"}]`:                 "cannot name a node",
		`[{"name": "a", "host": "a.example", "http_port": 8080}]`: "http_port",
		`[{"name": "a", "host": "a.example", "httpPort": 80}]`:    "httpPort must be from 1024",
		`[{"name": "a", "host": "a.example", "httpPort": 7701}]`:  "would both use",
		`[{"name": "a", "host": "a.example", "replica": true}]`:   "at least one node",
	} {
		check(t, os.WriteFile(filepath.Join(path, nodesFile), []byte(content), 0o600))
		if _, err := Open(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("%s: got %v, want %q", content, err, want)
		}
	}
}

func TestOnlyANewDirectoryIsUnused(t *testing.T) {
	path, _ := newDirectory(t)
	dir := open(t, path)
	now := time.Now()
	if !dir.Unused(now) || dir.Unused(now.AddDate(0, 1, 0)) {
		t.Error("the directory is not unused now, or its copy still is in a month")
	}
	check(t, dir.MarkUsed(false))
	if dir.Unused(now) {
		t.Error("a used directory is unused")
	}
}

// A directory of 0.11.0 has no state, and only its archives show what the nodes may have.
func TestDirectoryWithoutStateKnowsItsArchives(t *testing.T) {
	path, contexts := newDirectory(t)
	check(t, os.Remove(filepath.Join(path, stateFile)))
	dir := open(t, path)
	installed := dir.writtenArchive("a").Revision()
	check(t, dir.write(nodearchive.SharedSettings, append(must(dir.read(nodearchive.SharedSettings)), '\n')))
	check(t, dir.Sync(contexts))
	if dir.Unused(time.Now()) || !dir.Joined("a") || !slices.Contains(dir.Revisions("a"), installed) {
		t.Errorf("the state is %+v", dir.state)
	}
	check(t, dir.RecordReceived(dir.writtenArchive("a")))
	if slices.Contains(dir.Revisions("a"), installed) {
		t.Error("settings that the node has left behind still count as this directory's")
	}
}
