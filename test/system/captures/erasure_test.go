//go:build system

package captures

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/test/harness"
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
func (m *team) copies() (paths []string) {
	m.t.Helper()
	folders := []string{m.t.TempDir()}
	m.honua(0, "", "cluster", "snapshot", "save", filepath.Join(folders[0], "backup"))
	for _, n := range m.Nodes {
		folders = append(folders, n.Dir)
	}
	for _, folder := range folders {
		m.must(filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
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
	m := newTeam(t, harness.Options{
		Environments: []string{production, "staging"},
		Policies:     map[string]harness.Section{production: unattended(), "staging": unattended()},
	})
	m.sql("CALL fill('places', 100); UPDATE places SET name = '" + forgotten + "' WHERE id = 17")
	m.define("places", "gis:places", named)
	m.start()
	old := filepath.Join(t.TempDir(), "backup")
	m.honua(0, "", "cluster", "snapshot", "save", old)
	m.sql("CALL fill('places', 101)")
	second := m.take("places", "Published")
	m.sql("DELETE FROM places WHERE id > 50")
	m.honua(0, "", "capture", "reject", m.take("places", "AwaitingApproval").ID, "--reason", "half is missing", "--approver", "ann")
	m.honua(0, "table gis:places is behind its database", "status")
	if len(m.copies()) < 2*len(m.Nodes)+1 {
		t.Fatalf("the search misses captures, indexes or the backup: %q", m.copies())
	}

	erase := []string{"capture", "erase", "places", "-e", production, "--reason", "a request", "--approver", "ann"}
	m.honua(0, "staging: gis:places", append(erase, "--dry-run")...)
	m.must(m.server.Stop())
	m.honua(3, "production still serves capture "+second.ID, erase...)
	m.honua(2, "before an erasure", "status", "--exit-code")
	m.define("places", "gis:places", named+`, filter: "id <> 17"`)
	m.deploy("Withdraw one place without the database")
	m.serves("places", 100, "place 101")

	m.must(m.server.Start(t.Context()))
	m.sql("CALL fill('places', 101); DELETE FROM places WHERE id = 17")
	m.honua(0, second.SHA256, erase...)
	if left := m.copies(); len(left) > 0 {
		t.Errorf("the name is still in %q", left)
	}

	m.must(m.server.Stop())
	m.honua(1, "no earlier capture", "capture", "rollback", "places", "-e", production, "--reason", "a bad load")
	m.honua(0, "has no capture that serves", "cluster", "snapshot", "restore", old, "--yes", "--reason", "a drill")
	m.honua(0, "", "data", "remove", second.SHA256, "--reason", "it waits for the nodes")
	if left := m.copies(); len(left) > 0 {
		t.Errorf("after a restore, the name is in %q", left)
	}
	m.AwaitEqualStates()
}
