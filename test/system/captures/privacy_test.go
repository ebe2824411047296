//go:build system

package captures

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// filesWith returns the files below a folder that have a text, as they are or unpacked.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil //nolint:nilerr // a running node deletes files
		}
		content, _ := os.ReadFile(path)
		unpacked, _ := decoder.DecodeAll(content, nil)
		if bytes.Contains(content, []byte(text)) || bytes.Contains(unpacked, []byte(text)) {
			found = append(found, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// A commit that nobody has approved causes no read, and what it is told does not depend on hidden values. A column that no
// layer needs reaches no disk.
func TestUnapprovedCommitLearnsNothingAboutHiddenValues(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{
		Nodes: 1, Environments: []string{production},
		Policies: map[string]harness.Section{production: {"RequiresApproval": true, "MinimumRiskLevelForApproval": "High"}},
	})
	m.SQL("CALL fill('places', 100); UPDATE places SET status = 'secret', name = 'hideout ' || id WHERE id > 83")
	const filtered = `, filter: "status = 'open'"`
	m.Define("places", "gis:places", named+filtered)
	first := m.Repo.Commit("Publish the open places")
	m.Nodes[0].Start()
	m.Leader()
	m.Honua(0, "", "environment", "sync", production)
	m.Honua(0, "", "deployment", "approve", "-e", production, "--commit", first, "--approver", "ann")
	published := m.take("places", "Unchanged")
	dir := m.Nodes[0].Dir
	if len(filesWith(t, dir, "hideout 99")) < 2 {
		t.Fatal("the search finds no filtered row in the capture and its index, so it proves nothing")
	}

	for name, probe := range map[string]string{
		"a hidden column":         "properties: [{name: name, type: string}, {name: owner, type: string}]" + filtered,
		"hidden rows":             named + `, filter: "status = 'secret'"`,
		"a filter on their value": named + `, filter: "status = 'open' OR name LIKE 'hideout 9%'"`,
		"a check of their values": named + `, checks: [{every: "name NOT LIKE 'hideout%'"}, {every: "owner LIKE 'owner-a%'"}]`,
	} {
		m.Define("places", "gis:places", probe)
		m.Repo.Commit("Probe " + name)
		m.Honua(2, "approv", "environment", "sync", production, "--exit-code")
		plan := m.CLI("deployment", "plan", "-e", production).Expect(t, 0).Out
		for _, hidden := range []string{" 17 ", " 10 ", " 93 ", "hideout 8", "owner-c"} {
			if strings.Contains(plan, hidden) {
				t.Errorf("%s: the plan has %q:\n%s", name, hidden, plan)
			}
		}
		if now := m.take("places", "Unchanged"); now.ID != published.ID {
			t.Errorf("%s: capture %s was taken for an unapproved commit", name, now.ID)
		}
	}

	m.SQL("UPDATE places SET name = 'moved out' WHERE id = 99")
	if c := m.take("places", "Published"); !strings.Contains(c.Summary, "no feature changes") {
		t.Errorf("the change of a hidden row is described as %q", c.Summary)
	}
	m.Honua(0, "", "cluster", "snapshot", "save", filepath.Join(dir, "backup"))
	owner := fmt.Sprintf("%x", md5.Sum([]byte("1")))
	if files := filesWith(t, dir, owner); len(files) > 0 {
		t.Errorf("a column that no layer needs is in %q", files)
	}
}

// A migration must not publish anything by itself: neither a new key, nor a new column, nor the rows behind a dropped policy.
func TestMigrationsRevealNothingUnreviewed(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CALL fill('keyed', 20); CALL fill('wide', 20); CALL fill('guarded', 100);
		ALTER TABLE guarded ENABLE ROW LEVEL SECURITY; CREATE POLICY most ON guarded USING (id < 100)`)
	m.sources(`"gis"`, `null`)
	m.Define("keyed", "gis:keyed", named)
	m.Define("wide", "gis:wide", "description: All columns")
	m.Define("guarded", "gis:guarded", named)
	m.Start()
	harness.Eventually(t, harness.DeployWithin, func() error {
		_, err := os.Stat(filepath.Join(m.Nodes[0].Dir, "cluster", "layer-keys.json"))
		return err
	})

	m.SQL("ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD PRIMARY KEY (owner)")
	for _, capture := range []string{`{}`, `null`, `{}`} {
		m.sources(`"gis"`, capture)
		m.Deploy("Set capture to " + capture)
		m.serves("keyed", 20, `"id":20,`)
	}

	m.SQL("ALTER TABLE wide ADD salary integer DEFAULT 4711; ALTER TABLE guarded DISABLE ROW LEVEL SECURITY")
	m.Honua(0, "salary", "capture", "show", m.take("wide", "AwaitingApproval").ID)
	m.Honua(0, "row-level security", "capture", "show", m.take("guarded", "AwaitingApproval").ID)
	m.serves("guarded", 99, "place 99")
}
