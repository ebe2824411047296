//go:build system && slow

package system

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/system/internal/team"
)

// The manual's rolling restart upgrades the latest release, and undoes that.
func TestDocumentedHAProxyFailsNoReadDuringAnUpgrade(t *testing.T) {
	old := released.Binary(t, released.Newest)
	c := harness.Start(t, harness.Options{Program: old, Adjust: behindHAProxy})
	c.AwaitSettled(development)
	stop := startDocumentedHAProxy(t, c).read(t)
	defer stop()
	for _, program := range []string{harness.Binary(t), old} {
		c.RollingRestart(func(n *harness.Node) {
			n.Stop()
			n.Use(program)
			n.Start()
		})
	}
}

// I23: one voter cannot serve a rollback, because its disk is read-only. It gets no readers while the others restart.
func TestDocumentedHAProxyAvoidsAnOutdatedVoterDuringRestarts(t *testing.T) {
	disk, err := faults.NewDisk(t.TempDir(), "node3", 256)
	must(t, err)
	t.Cleanup(func() { must(t, disk.Close()) })
	c := harness.Start(t, harness.Options{Adjust: func(n *harness.Node, settings harness.Section) {
		behindHAProxy(n, settings)
		if n.ID == "node3" {
			settings["Cluster"].(harness.Section)["DataDirectory"] = filepath.Join(disk.Path, "cluster")
		}
	}})
	outdated := c.Node("node3")
	c.TransferLeader(c.Node("node1"))
	c.AwaitSettled(development)
	c.Repo.WriteCities(development, "Wrong", 10)
	withdrawn := c.AwaitServed(development, c.Repo.Commit("Publish wrong data")).GetActiveDigest()
	c.AwaitSettled(development)
	proxy := startDocumentedHAProxy(t, c)

	must(t, disk.MakeReadOnly())
	c.CLI("deployment", "rollback", "-e", development, "--reason", "wrong data").Expect(t, 0)
	outdated.AwaitReadiness(t, harness.DeployWithin, http.StatusServiceUnavailable, `"outdated"`)
	must(t, outdated.Serves(development, withdrawn))
	harness.Pause(t.Context(), 3*time.Second) // the proxy needs two failed checks, a second apart

	stop := proxy.read(t, withdrawn)
	defer stop()
	for _, n := range c.Others(outdated) {
		n.Stop()
		// The node stays away for longer than its last report counts.
		harness.Pause(t.Context(), 2*peerreport.Expiry)
		if outdated.Ready(t.Context()) == nil {
			t.Errorf("the outdated voter is ready while %s is down", n.ID)
		}
		n.Start()
		n.AwaitReady()
		harness.Pause(t.Context(), 3*time.Second) // and two successful ones
	}
}

// I23: one voter misses the rollback of a capture, because its disk hangs. The command names it, and it gets no readers.
func TestDocumentedHAProxyAvoidsAVoterThatMissedACaptureRollback(t *testing.T) {
	const wrong = "a-wrong-name"
	m := team.New(t, harness.Options{Adjust: behindHAProxy})
	m.SQL(`CREATE TABLE cities AS SELECT i AS id, 'city ' || i AS name, ST_Point(10 + i / 100.0, 50, 4326) AS geom
		FROM generate_series(1, 100) i; ALTER TABLE cities ADD PRIMARY KEY (id)`)
	m.WriteSources(fmt.Sprintf(`{"id": "gis", "type": "PostgreSQL", "connectionString": %q, "capture": {}}`, m.Connection()))
	m.Define("cities", "gis:cities", "properties: [{name: name, type: string}]")
	m.Start()
	leader := m.Leader()
	outdated := m.Others(leader)[0]
	hasWrongRows := func() error {
		r, err := outdated.Get(t.Context(), strings.TrimPrefix(proxiedItems, "/geo"))
		if err == nil && !strings.Contains(string(r.Body), wrong) {
			err = fmt.Errorf("%s responds with %d: %.300s", outdated.ID, r.Code, r.Body)
		}
		return err
	}
	m.SQL("UPDATE cities SET name = '" + wrong + "' WHERE id = 1")
	m.CLI("capture", "take", "cities", "-e", development).Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, hasWrongRows)
	proxy := startDocumentedHAProxy(t, m.Cluster)

	fault, err := faults.Inject(outdated.PID(), faults.HangSync("", time.Hour), t.TempDir())
	must(t, err)
	defer func() { must(t, fault.Stop()) }()
	rollback := leader.CLI("capture", "rollback", "cities", "-e", development, "--reason", "a bad load").Expect(t, 0)
	if want := outdated.ID + " may still serve the earlier data"; !strings.Contains(rollback.Err, want) {
		t.Errorf("the rollback does not say %q:\n%s", want, rollback.Err)
	}
	outdated.AwaitReadiness(t, harness.DeployWithin, http.StatusServiceUnavailable, `"outdated"`)
	harness.Pause(t.Context(), 3*time.Second) // the proxy needs two failed checks, a second apart

	stop := proxy.read(t, wrong)
	defer stop()
	harness.Pause(t.Context(), 2*peerreport.Expiry)
	must(t, hasWrongRows()) // so only the proxy has kept them from readers
}
