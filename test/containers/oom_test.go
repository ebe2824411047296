//go:build docker

// Package containers runs nodes under the real limits of Docker containers. It needs no registry.
package containers

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	development = "development"
	// killsPerRestart counts the node itself, and the three attempts at an import that a new process makes before it backs off.
	killsPerRestart = 4
)

// The kernel kills a voter's imports. The others deploy, status names the cause, further deployments do not repeat the
// import each, and the voter catches up once it has memory.
func TestVoterWhoseImportsAreOOMKilled(t *testing.T) {
	c, container := startWithContainer(t, "node3")
	if c.Leader().ID == "node3" {
		c.CLI("cluster", "transfer-leader").Expect(t, 0)
	}
	c.StopReader("a node runs out of memory, and cannot serve the new version of the layer")
	docker(t, "update", "--memory", "60m", "--memory-swap", "60m", container)

	c.Repo.WriteCities(development, "Aosta", 1)
	c.Repo.Write(harness.CitiesPath(development), `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,`+
		`"properties":{"name":"Aosta","population":7},"geometry":{"type":"LineString","coordinates":[`+
		strings.Repeat("[7.12345,45.12345],", 2_000_000)+`[7,45]]}}]}`)
	commitTitle(c, "One huge feature")
	harness.Eventually(t, 3*harness.DeployWithin, func() error {
		if out := c.CLI("status", "-o", "json").Out; !strings.Contains(out, `"node_memory"`) {
			return fmt.Errorf("status does not name the lack of memory:\n%s", c.CLI("status").Out)
		}
		return nil
	})
	before := oomKills(t, container)

	const deployments = 8
	var commit string
	for i := range deployments {
		commit = commitTitle(c, fmt.Sprint("Cities ", i))
		c.CLI("environment", "sync", development).Expect(t, 0)
	}
	after := oomKills(t, container)
	restarts := strings.Count(c.Node("node3").Log(), restartMessage)
	if before == 0 || after-before-restarts*killsPerRestart >= deployments {
		t.Errorf("%d OOM kills at first, and %d after %d more deployments and %d restarts", before, after, deployments, restarts)
	}

	docker(t, "update", "--memory", "1g", "--memory-swap", "1g", container)
	harness.Eventually(t, 3*harness.DeployWithin, func() error {
		if r := c.CLI("environment", "wait", development, "--commit", commit, "--timeout", "5s"); r.Code != 0 {
			return fmt.Errorf("with more memory: %s", r.Err)
		}
		return nil
	})
	c.AwaitServed(development, commit)
}

func commitTitle(c *harness.Cluster, title string) string {
	c.Repo.Write("environments/development/metadata.json", fmt.Sprintf(`{"services": [{"id": "gis-service", "title": "GIS", "layers": [
		{"id": "cities", "title": %q, "datasource": "files", "geometryType": "LineString", "srid": 4326}]}]}`, title))
	return c.Repo.Commit(title)
}

// startWithContainer starts three nodes on loopback, one of them in a container of an empty image. That node cannot see
// its cgroup: if it knew the limit, it would refuse a large import before the kernel kills it.
func startWithContainer(t *testing.T, id string) (c *harness.Cluster, container string) {
	container = fmt.Sprint("honua-oom-test-", os.Getpid())
	emptyTar := filepath.Join(t.TempDir(), "empty.tar")
	if err := os.WriteFile(emptyTar, make([]byte, 1024), 0o600); err != nil {
		t.Fatal(err)
	}
	docker(t, "import", emptyTar, container)
	t.Cleanup(func() { docker(t, "rmi", container) })
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var git *gitserver.Server
	c = harness.Start(t, harness.Options{
		Idle:     true,
		Policies: map[string]harness.Section{development: {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"}},
		RepositoryOf: func(dir string) string {
			if git == nil {
				git = gitserver.New(t, filepath.Dir(dir))
			}
			return git.URL + "/" + filepath.Base(dir)
		},
		Launch: func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
			if n.ID != id {
				return command
			}
			return exec.Command("docker", "run", "--name", container, "--network", "host", "--memory", "1g", "--memory-swap", "1g",
				"--user", strconv.Itoa(os.Getuid()), "--tmpfs", "/tmp", "-v", command.Path+":/honua:ro", "-v", c.Dir+":"+c.Dir,
				"--tmpfs", "/sys/fs/cgroup", "-v", self+":/test:ro",
				container, "/test", superviseCommand, "/honua", "server", "--config", n.SettingsFile())
		},
	})
	t.Cleanup(func() { docker(t, "rm", "--force", container) })
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitReady()
	return c, container
}

func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("docker %v: %v\n%s", args, err, out)
	}
	return string(bytes.TrimSpace(out))
}

// oomKills returns the kernel's count for a container, with cgroups v1 or v2.
func oomKills(t *testing.T, container string) int {
	t.Helper()
	cgroups, err := os.ReadFile("/proc/" + docker(t, "inspect", "--format", "{{.State.Pid}}", container) + "/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	counters := map[string]string{"memory": "memory.oom_control", "": "memory.events"}
	for _, cgroup := range regexp.MustCompile(`(?m)^\d+:(memory|):(.*)$`).FindAllStringSubmatch(string(cgroups), -1) {
		controller := cgroup[1]
		path := cgroup[2]
		content, _ := os.ReadFile(filepath.Join("/sys/fs/cgroup", controller, path, counters[controller])) // only one of them exists
		if match := regexp.MustCompile(`oom_kill (\d+)`).FindSubmatch(content); match != nil {
			kills, _ := strconv.Atoi(string(match[1])) // these are digits
			return kills
		}
	}
	t.Fatal("the container has no counter of OOM kills")
	return 0
}
