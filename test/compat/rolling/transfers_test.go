//go:build unix

package rolling

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/reconciler/node"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// towns returns a CSV file of several segments, in which one row has the name of the version.
func towns(version string) string {
	var text strings.Builder
	text.WriteString("id,name,lon,lat\n")
	for id := range 8000 {
		name := fmt.Sprint("Town ", id)
		if id == 5000 {
			name = version
		}
		fmt.Fprintf(&text, "%d,%s,7.%04d,47.5\n", id, name, id)
	}
	return text.String()
}

// I20: a changed file reaches a node of each build from a leader of the other one. With two voters, the leader is the only
// possible source.
func TestDataFilesTravelBetweenBuilds(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 2, Idle: true, Program: released.Binary(t, released.Newest)})
	commit := func(version string) string {
		c.Repo.Write("environments/development/data/towns.csv", towns(version))
		return c.Repo.Commit(version)
	}
	c.Repo.Git("rm", "-rq", ".")
	c.Repo.Write("environments/development/metadata.json", `{"datasources": [{"id": "towns", "type": "CSV", "path": "data/towns.csv"}],
"services": [{"id": "data", "title": "Data", "layers": [{"id": "towns", "title": "Towns", "datasource": "towns"}]}]}`)
	first := commit("First")
	c.Nodes[1].Use(harness.Binary(t))
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitServed("development", first)

	for _, leader := range c.Nodes {
		c.TransferLeader(leader)
		version := "From " + leader.ID
		c.AwaitServed("development", commit(version))
		follower := c.Others(leader)[0]
		want := towns(version)
		got, err := os.ReadFile(filepath.Join(follower.Dir, "cluster", node.DataFolder, versioncodec.Digest([]byte(want))))
		if err != nil || string(got) != want {
			t.Errorf("%s: %s has %d of %d bytes: %v", version, follower.ID, len(got), len(want), err)
		}
		if strings.Contains(follower.Log(), logtext.FetchedWhole) {
			t.Errorf("%s needed a second attempt", follower.ID)
		}
	}
}
