//go:build linux

package main

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// extended starts a cluster in the state that data.Extended describes.
func extended(t testing.TB) *harness.Cluster {
	environmentsOf := func(settings harness.Section) harness.Section {
		return settings["GitOps"].(harness.Section)["Environments"].(harness.Section)
	}
	options := data.Options(data.Extended)
	options.Idle = false
	options.PollSeconds = hourly
	options.RepositoryOf = func(dir string) string { return data.LinkRepository(t, data.Extended, dir) }
	options.Adjust = func(_ *harness.Node, settings harness.Section) { delete(environmentsOf(settings), development) }
	c := harness.Start(t, options)
	first := c.Repo.Commits()[0]
	c.AwaitServed(staging, first)

	for _, n := range c.Nodes {
		content, err := os.ReadFile(n.SettingsFile())
		must(t, err)
		var settings harness.Section
		must(t, json.Unmarshal(content, &settings))
		environmentsOf(settings)[development] = harness.Section{}
		content, err = json.MarshalIndent(settings, "", "  ")
		must(t, err)
		must(t, write(n.SettingsFile(), string(content)))
	}
	c.CLI("settings", "apply", c.Nodes[0].SettingsFile(), "--reason", "another environment").Expect(t, 0)
	c.AwaitServed(development, first)

	restarted := c.Node("node2")
	restarted.Stop()
	restarted.Start()
	c.AwaitReady()
	c.AwaitEqualStates()
	return c
}
