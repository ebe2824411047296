//go:build system

package captures

import (
	"bytes"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const forgotten = "a-name-to-be-forgotten"

// holds searches some bytes, and every Zstandard stream in them.
func holds(content []byte, text string) bool {
	found := bytes.Contains(content, []byte(text))
	for !found {
		at := bytes.Index(content, []byte("\x28\xb5\x2f\xfd"))
		if at < 0 {
			break
		}
		if decoder, err := zstd.NewReader(bytes.NewReader(content[at:]), zstd.WithDecoderConcurrency(1)); err == nil {
			plain, _ := io.ReadAll(decoder) // other bytes may follow the stream
			decoder.Close()
			found = bytes.Contains(plain, []byte(text))
		}
		content = content[at+1:]
	}
	return found
}

// copies returns the files of the nodes, and a new backup, that have the name.
func (m *scenario) copies() (paths []string) {
	m.T.Helper()
	folders := []string{m.T.TempDir()}
	m.Honua(0, "", "cluster", "snapshot", "save", filepath.Join(folders[0], "backup"))
	for _, n := range m.Nodes {
		folders = append(folders, n.Dir)
	}
	for _, folder := range folders {
		m.Must(filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
			if content, _ := os.ReadFile(path); holds(content, forgotten) { // nodes delete files meanwhile
				paths = append(paths, path)
			}
			return nil
		}))
	}
	return paths
}

// I30: after a finished erasure, the value is on no disk and in no new backup, and neither a rollback nor a restore serves it.
func TestErasureReachesEveryEnvironmentAndDisk(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{
		Environments: []string{production, "staging"},
		Policies:     map[string]harness.Section{production: unattended(), "staging": unattended()},
	})
	m.SQL("CALL fill('places', 100); UPDATE places SET name = '" + forgotten + "' WHERE id = 17")
	m.Define("places", "gis:places", named)
	m.Start()
	old := filepath.Join(t.TempDir(), "backup")
	m.Honua(0, "", "cluster", "snapshot", "save", old)
	m.SQL("CALL fill('places', 101)")
	second := m.take("places", "Published")
	m.SQL("DELETE FROM places WHERE id > 50")
	m.Honua(0, "", "capture", "reject", m.take("places", "AwaitingApproval").ID, "--reason", "half is missing", "--approver", "ann")
	m.Honua(0, "table gis:places is behind its database", "status")
	if len(m.copies()) < 2*len(m.Nodes)+1 {
		t.Fatalf("the search misses captures, indexes or the backup: %q", m.copies())
	}

	erase := []string{"capture", "erase", "places", "-e", production, "--reason", "a request", "--approver", "ann", "--all-environments"}
	m.Honua(0, "staging: gis:places", append(erase, "--dry-run")...)
	m.Must(m.Database.Stop())
	m.Honua(3, "production still serves capture "+second.ID, erase...)
	m.Honua(2, "before an erasure", "status", "--exit-code")
	m.Define("places", "gis:places", named+`, filter: "id <> 17"`)
	m.Deploy("Withdraw one place without the database")
	m.serves("places", 100, "place 101")

	m.Must(m.Database.Start(t.Context()))
	m.SQL("CALL fill('places', 101); DELETE FROM places WHERE id = 17")
	m.Honua(0, second.SHA256, erase...)
	if left := m.copies(); len(left) > 0 {
		t.Errorf("the name is still in %q", left)
	}

	m.Must(m.Database.Stop())
	m.Honua(1, "no earlier capture", "capture", "rollback", "places", "-e", production, "--reason", "a bad load")
	m.StopReader("the restored version has no capture")
	m.Honua(0, "has no capture that serves", "cluster", "snapshot", "restore", old, "--yes", "--reason", "a drill")
	m.Honua(0, "", "data", "remove", second.SHA256, "--reason", "it waits for the nodes")
	if left := m.copies(); len(left) > 0 {
		t.Errorf("after a restore, the name is in %q", left)
	}
	m.AwaitEqualStates()
}

// I23, I30: an erasure is no activation, but a node that has missed one is outdated all the same.
func TestNodeThatMissedAnErasureGetsNoReaders(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{})
	// The table is large enough for its import to be held.
	m.SQL("CALL fill('places', 100000)")
	m.Define("places", "gis:places", named)
	m.Start()
	returning := m.Others(m.Leader())[0]
	returning.Stop()
	m.SQL("DELETE FROM places WHERE id = 1")
	replacement := m.take("places", "Published")
	m.Honua(3, "", "capture", "erase", "places", "-e", production, "--reason", "a request", "--timeout", "5s")

	hold := returning.HoldImports(replacement.SHA256)
	returning.Start()
	harness.Eventually(t, harness.DeployWithin, func() error {
		err := returning.Ready(t.Context())
		if err == nil {
			t.Fatal("the node is ready before it has imported the new capture")
		}
		if len(hold.Held()) == 0 {
			return err
		}
		return nil
	})
	if err := returning.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), `"outdated"`) {
		t.Errorf("with the erasure in its log, and the old capture in use: %v", err)
	}
	hold.Release()
	returning.AwaitReady()
	response, err := returning.Get(t.Context(), "/environments/production/ogc/collections/places/items/1")
	m.Must(err)
	if response.Code != http.StatusNotFound {
		t.Errorf("the ready node responds with %d: %s", response.Code, response.Body)
	}
}

// I30: the layer's former table keeps the row, and a rollback reads that table again.
func TestErasureDoesNotVerifyATableThatItDidNotRead(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{})
	m.SQL("CALL fill('former', 100); CALL fill('present', 100)")
	m.Define("places", "gis:former", named)
	m.Start()
	m.Define("places", "gis:present", named)
	m.Deploy("Swap the table")
	m.Honua(1, "honua deployment rollback -e production", rollbackArgs("places")...)
	m.SQL("DELETE FROM present WHERE id = 17")
	m.Honua(0, "Not verified: gis:former", eraseArgs("places", "--where", "id = 17")...)

	m.StopReader("no capture fits the rollback")
	m.Honua(0, "", "deployment", "rollback", "-e", production, "--reason", "the new table is wrong")
	m.awaitTable("gis:former", awaitsApproval)
	for _, n := range m.Nodes {
		r, err := n.Get(t.Context(), "/environments/production/ogc/collections/places/items")
		m.Must(err)
		if r.Code != http.StatusServiceUnavailable {
			t.Errorf("%s responds with %d before the approval", n.ID, r.Code)
		}
	}
	m.SQL("DELETE FROM former WHERE id = 17")
	m.Honua(0, "", "capture", "approve", m.take("places", "AwaitingApproval").ID, "--approver", "ann")
	m.awaitServes("places", 99, "place 18")
}

// I30.
func TestErasureIsVerifiedAfterItsCapturesAreApproved(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100); CREATE VIEW sights AS TABLE places")
	m.Define("places", "gis:places", named)
	m.Define("sights", "gis:sights", named+", idColumn: id")
	m.Start()
	m.SQL("DELETE FROM places WHERE id > 80")
	m.Honua(3, "Not erased: gis:places", eraseArgs("places", "--where", "id > 80")...)
	for _, table := range []string{"gis:places", "gis:sights"} {
		m.Honua(0, "", "capture", "approve", m.awaitTable(table, awaitsApproval).Waiting.ID, "--approver", "ann")
	}
	m.Honua(3, "check the filter", eraseArgs("places", "--where", "id > 800")...)
	m.Honua(0, "Verified: gis:places", eraseArgs("places", "--where", "id > 80")...)
	m.Honua(0, "Verified: gis:sights", eraseArgs("sights", "--where", "id > 80")...)

	m.SQL("UPDATE places SET name = 'Place 7' WHERE id = 7")
	m.take("places", "Published")
	m.Honua(0, "deleted, and not just changed", eraseArgs("places", "--where", "name = 'place 7'")...)
	m.Must(m.Database.Stop())
	m.Honua(3, "Not verified: gis:places", eraseArgs("places", "--where", "id > 80")...)
}
