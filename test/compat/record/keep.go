//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func write(path, content string) error { return os.WriteFile(path, []byte(content), 0o644) }

// keep stops a cluster, and writes to its folder: its nodes' directories and its repository, the answers of the command
// line, the served features, and the state of each node as the released program reads it.
func keep(t testing.TB, name, release string, c *harness.Cluster) {
	to := filepath.Join(recordings, name)
	must(t, os.RemoveAll(to))
	must(t, os.MkdirAll(to, 0o755))
	answers := map[string]json.RawMessage{}
	for _, question := range data.Questions(name, c) {
		var answer json.RawMessage
		c.CLI(append(question, "-o", "json")...).Expect(t, 0).Decode(t, &answer)
		answers[strings.Join(question, " ")] = answer
	}
	content, err := json.MarshalIndent(answers, "", " ")
	must(t, err)
	must(t, write(filepath.Join(to, "answers.json"), string(content)+"\n"))
	c.CLI("cluster", "snapshot", "save", filepath.Join(to, "backup.snap")).Expect(t, 0)
	keepFeatures(t, name, c)
	if name == data.Tails {
		killInTurn(t, c)
	}
	for _, n := range c.Nodes {
		if n.Running() {
			n.Stop()
		}
		must(t, os.Remove(n.LogFile()))
		settings, err := os.ReadFile(n.SettingsFile())
		must(t, err)
		keepState(t, release, n, filepath.Join(to, n.ID+".snap"))
		must(t, write(n.SettingsFile(), strings.ReplaceAll(string(settings), c.Dir, data.Placeholder)))
	}
	archive, err := filepath.Abs(filepath.Join(to, "cluster.tar.gz"))
	must(t, err)
	run(t, c.Dir, "tar", "--sort=name", "--owner=0", "--group=0", "--exclude=*/.git/hooks", "-I", "gzip -9n", "-cf", archive, ".")
}

// keepFeatures writes what the first node of a cluster serves to the public.
func keepFeatures(t testing.TB, name string, c *harness.Cluster) {
	var features map[string]data.Served
	harness.Eventually(t, harness.StartWithin, func() (err error) {
		features, err = data.Features(t.Context(), c.Nodes[0], c.Environments)
		return err
	})
	// One line for each layer keeps the file short and its differences readable.
	var lines []string
	for _, layer := range slices.Sorted(maps.Keys(features)) {
		served, err := json.Marshal(features[layer])
		must(t, err)
		lines = append(lines, fmt.Sprintf("%q: %s", layer, served))
	}
	must(t, write(filepath.Join(recordings, name, "features.json"), "{\n"+strings.Join(lines, ",\n")+"\n}\n"))
}

// keepState lets the released program recover a copy of a node's directory. The recovery leaves the whole state in a
// snapshot.
func keepState(t testing.TB, release string, n *harness.Node, to string) {
	copied := filepath.Join(t.TempDir(), "cluster")
	run(t, n.Dir, "cp", "-a", "cluster", copied)
	args := []string{"cluster", "recover", "--config", n.SettingsFile(), "--yes"}
	if release != released.First {
		args = append(args, "--force") // the cluster has its majority
	}
	command := exec.Command(harness.Binary(t), args...)
	command.Env = append(os.Environ(), "Cluster__DataDirectory="+copied)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", n.ID, err, out)
	}
	state, err := data.NewestSnapshot(copied)
	must(t, err)
	must(t, write(to, string(state)))
}

func run(t testing.TB, dir, name string, args ...string) {
	t.Helper()
	command := exec.Command(name, args...)
	command.Dir = dir
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}
