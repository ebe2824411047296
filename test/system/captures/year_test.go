//go:build system && slow

package captures

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// held is in every row that nobody approves, so that readers can tell.
const held = "HELD"

// readers poll layers on all nodes. They record every held row, and every error of a node that was not killed.
type readers struct {
	t *testing.T
	// restarting is locked while a node is down.
	restarting sync.RWMutex
	workers    sync.WaitGroup
	stop       context.CancelFunc
}

func (m *scenario) startReaders(layers ...string) *readers {
	ctx, stop := context.WithCancel(m.T.Context())
	r := &readers{t: m.T, stop: stop}
	for _, n := range m.Nodes {
		r.workers.Go(func() {
			for i := 0; harness.Pause(ctx, 20*time.Millisecond); i++ {
				layer := layers[i%len(layers)]
				r.restarting.RLock()
				body, count, err := items(ctx, n, layer)
				r.restarting.RUnlock()
				if ctx.Err() == nil && (err != nil || count < 45 || strings.Contains(body, held)) {
					m.T.Errorf("a reader of %s on %s got %d features (%v): %.300s", layer, n.ID, count, err, body)
					return
				}
			}
		})
	}
	m.T.Cleanup(r.close)
	return r
}

func (r *readers) close() {
	r.stop()
	wait.Done(r.t, r.workers.Wait)
}

// overwrite replaces a table as a nightly job does. It drops the table first, so a file with fewer rows is a load that
// failed halfway.
func (m *scenario) overwrite(table string, rows int, name string) {
	m.T.Helper()
	text := "id,name,status,x,y\n"
	for i := 1; i <= rows; i++ {
		text += fmt.Sprintf("%d,%s %d,open,%g,%g\n", i, name, i, 10+float64(i)/1000, 50+float64(i%7)/100)
	}
	file := filepath.Join(m.T.TempDir(), "load.csv")
	m.Must(os.WriteFile(file, []byte(text), 0o600))
	load := exec.CommandContext(m.T.Context(), "ogr2ogr", "-overwrite", "-f", "PostgreSQL",
		m.OGRConnection(), file, "-nln", table, "-a_srs", "EPSG:4326",
		"-lco", "GEOMETRY_NAME=geom", "-lco", "FID=id", "-nlt", "POINT", "-oo", "AUTODETECT_TYPE=YES",
		"-oo", "X_POSSIBLE_NAMES=x", "-oo", "Y_POSSIBLE_NAMES=y", "-oo", "KEEP_GEOM_COLUMNS=NO")
	if out, err := load.CombinedOutput(); err != nil {
		m.T.Fatalf("ogr2ogr: %v\n%s", err, out)
	}
}

func (m *scenario) killLeader(r *readers) {
	m.T.Helper()
	r.restarting.Lock()
	defer r.restarting.Unlock()
	leader := m.Leader()
	leader.Kill()
	leader.Start()
	leader.AwaitReady()
	m.Leader()
}

// awaitReadAfter waits for a read of a table that begins from now on.
func (m *scenario) awaitReadAfter(table string, at time.Time) view.CapturedTable {
	m.T.Helper()
	return m.awaitTable(table, func(t view.CapturedTable) bool { return t.LastReadAt != nil && t.LastReadAt.After(at) })
}

// I27, I28, I29: a year of a team with 60 tables. Readers never get a held row or an error, and good loads need no person.
func TestYearOfCapturedTables(t *testing.T) {
	t.Parallel()
	const staging = "staging"
	policy := unattended()
	policy["MinimumApprovers"] = 2
	policy["ForbidAuthorApproval"] = true
	policy["After"] = harness.Section{"Environment": staging, "HealthyFor": "00:00:01"}
	m := newScenario(t, harness.Options{
		Environments: []string{staging, production}, Policies: map[string]harness.Section{staging: unattended(), production: policy},
	})
	m.sources(`"gis"`, `{"every": "1h"}`, `"fast"`, `{"every": "1m"}`)
	m.Repo.Write("environments/staging/datasources.json", fmt.Sprintf(
		`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": %q}, {"id": "fast", "type": "PostgreSQL", "connectionString": %[1]q}]}`,
		m.Connection()))
	m.SQL("DO $$ BEGIN FOR n IN 1..61 LOOP CALL fill('t' || n, 50); END LOOP; END $$; UPDATE t5 SET status = 'secret', name = 'HELD' WHERE id > 48")
	for n := 1; n <= 59; n++ {
		m.Define(fmt.Sprint("t", n), fmt.Sprint("gis:t", n), named)
	}
	m.Define("t5", "gis:t5", named+`, filter: "status = 'open'"`)
	m.Define("t60", "fast:t60", named)
	m.defineNightlyTables()
	m.Start()
	readers := m.startReaders("t1", "t2", "t3", "t4", "t5", "t6", "t7", "t60")

	// A scheduled read will meet this load halfway.
	m.SQL("TRUNCATE t60; CALL fill('t60', 20)")
	halfway := time.Now()

	m.overwrite("t1", 52, "place")
	m.SQL("DO $$ BEGIN FOR n IN 10..59 LOOP CALL fill('t' || n, 51); END LOOP; END $$")
	m.Honua(0, "gis:t59: production-", "capture", "take", "-e", production, "--exit-code", "--async=false", "t1", "t10", "t30", "t59")
	m.serves("t1", 52, "place 52")

	m.overwrite("t1", 20, held)
	m.take("t1", "AwaitingApproval")
	m.SQL("TRUNCATE t2")
	m.take("t2", "AwaitingApproval")
	m.StopReader("the live layers of staging lose a column, and then their database")
	m.SQL("ALTER TABLE t3 RENAME name TO title; UPDATE t3 SET title = 'HELD'")
	m.take("t3", "Failed")
	m.take("t11", "Published")

	m.awaitReadAfter("fast:t60", halfway)
	m.SQL("CALL fill('t60', 55)")
	m.killLeader(readers)
	m.awaitTable("gis:t1", awaitsApproval)
	m.overwrite("t1", 53, "place")
	m.take("t1", "Published")
	m.SQL("CALL fill('t2', 50); ALTER TABLE t3 RENAME title TO name; UPDATE t3 SET name = 'place ' || id")
	m.take("t2", "Unchanged")
	m.take("t3", "Unchanged")

	// A load in one transaction never looks empty: the read waits for its lock.
	commit := m.Database.Begin(t, "postgres", "TRUNCATE t4; CALL fill('t4', 51)")
	m.Honua(0, "requested", "capture", "take", "t4", "-e", production, "--async")
	m.take("t12", "Published")
	commit()
	m.awaitServes("t4", 51, "place 51")

	m.spoilNightlyTables()
	m.approveBusyTable(readers)
	m.changeLayersBehindAGate()

	m.Must(m.Database.Stop())
	m.take("t8", "Failed")
	m.awaitTable("gis:t8", func(t view.CapturedTable) bool { return t.Failure != "" })
	m.Honua(2, "table gis:t8 cannot be captured", "status", "--exit-code")
	m.killLeader(readers)
	m.Must(m.Database.Start(t.Context()))
	m.Honua(0, "gis:t59: unchanged", "capture", "take", "-e", production, "--exit-code")
	m.serves("t60", 55, "place 55")
	readers.close()

	for table, want := range map[string][]string{
		"gis:t1": {"approval"}, "gis:t2": {"approval"}, "gis:t3": {"failed"}, "gis:t4": nil, "gis:t10": nil,
		"gis:t6": {"approval", "approved", "completed"}, "gis:t8": {"data-alert", "data-cleared"},
	} {
		harness.Eventually(t, harness.DeployWithin, func() error {
			if got := m.notified(table); !slices.Equal(got, want) {
				return fmt.Errorf("the notifications about %s are %q, want %q", table, got, want)
			}
			return nil
		})
	}
	if slices.Contains(m.notified("fast:t60"), "approval") {
		t.Error("a good load needed a person, because a scheduled read met it halfway")
	}
	m.AwaitEqualStates()
	m.CheckJournals(production)
}

// approveBusyTable has two people approve a capture while its table goes on changing, and the leader dies between them.
func (m *scenario) approveBusyTable(r *readers) {
	m.SQL("DELETE FROM t6 WHERE id > 45")
	c := m.take("t6", "AwaitingApproval", "--approver", "loader")
	m.Honua(4, "forbids approving", "capture", "approve", c.ID, "--approver", "loader")
	m.SQL("UPDATE t6 SET name = 'first edit' WHERE id = 1")
	m.Honua(2, "1 of 2", "capture", "approve", c.ID, "--approver", "ann", "--exit-code")
	m.killLeader(r)
	m.SQL("UPDATE t6 SET name = 'second edit' WHERE id = 2")
	m.serves("t6", 50, `"place 1"`)
	m.Honua(0, "is published", "capture", "approve", c.ID, "--approver", "bob")
	m.awaitServes("t6", 45, "second edit") // the table is read again at once
}

// changeLayersBehindAGate removes a filter and swaps a table, in a commit that waits at a gate while loads are published.
func (m *scenario) changeLayersBehindAGate() {
	m.Honua(0, "", "environment", "pause", "staging", "--reason", "the gate stays closed")
	m.SQL("DELETE FROM t5 WHERE status = 'secret'; CALL fill('t61', 51)")
	m.Define("t5", "gis:t5", named)
	m.Define("t7", "gis:t61", named)
	commit := m.Repo.Commit("Remove a filter, and swap a table")
	m.Honua(2, "staging", "environment", "sync", production, "--exit-code")
	m.SQL("UPDATE t7 SET name = 'at the gate' WHERE id = 1")
	m.take("t7", "Published")
	m.Honua(1, "no captured layer", "capture", "take", "gis:t61", "-e", production)
	m.Honua(0, "", "environment", "resume", "staging")
	m.AwaitDeployed(commit)
	m.serves("t5", 48, "place 48")
	m.serves("t7", 51, `"place 1"`)
}

// brokenLoad is a load that showed no sign, and the reason for which it waits. TABLE_ stands for its table.
type brokenLoad struct{ table, load, reason string }

func brokenLoads() []brokenLoad {
	return []brokenLoad{
		{"doubled", "INSERT INTO TABLE_ SELECT id + 100, name, status, owner, geom, height, loaded_at + interval '1 day' FROM TABLE_", "and gains 100"},
		{"unlocated", "UPDATE TABLE_ SET geom = NULL WHERE id <= 45", "the layer loses 45 of 100 features"},
		{"exchanged", "UPDATE TABLE_ SET id = id + 100, name = name || 'b', geom = ST_Translate(geom, 0.0005, 0.001) WHERE id <= 45", "the layer loses 45 of"},
		{"in_feet", "UPDATE TABLE_ SET height = height * 3.28", "height changes in 100 of 100 features"},
		{"owners", "UPDATE TABLE_ SET name = owner, owner = name", "name changes in 100 of 100 features"},
	}
}

// defineNightlyTables publishes a table for each broken load, and a view that hides half of its rows.
func (m *scenario) defineNightlyTables() {
	for _, broken := range brokenLoads() {
		m.SQL(fmt.Sprintf(`CALL fill('%[1]s', 100); ALTER TABLE %[1]s ADD height float8, ADD loaded_at timestamptz DEFAULT '2026-01-01 02:00Z';
			UPDATE %[1]s SET height = 3 + id %% 20; CREATE TABLE %[1]s_source AS TABLE %[1]s`, broken.table))
		m.Define(broken.table, "gis:"+broken.table, "properties: [{name: name, type: string}, {name: height, type: number}, {name: loaded_at, type: datetime}]")
	}
	m.SQL("CALL fill('homes', 100); CREATE VIEW open_homes AS SELECT * FROM homes WHERE id % 2 = 0")
	m.Define("open_homes", "gis:open_homes", named+", idColumn: id")
}

// spoilNightlyTables follows each broken load with a good one, which needs a person only if the broken one was rejected.
func (m *scenario) spoilNightlyTables() {
	goodLoad := func(table string) {
		m.SQL(fmt.Sprintf(`UPDATE %[1]s_source SET loaded_at = loaded_at + interval '1 day', height = height + (id < 9)::integer;
			TRUNCATE %[1]s; INSERT INTO %[1]s TABLE %[1]s_source`, table))
	}
	for i, broken := range brokenLoads() {
		m.SQL(strings.ReplaceAll(broken.load, "TABLE_", broken.table))
		c := m.wantReason(broken.table, broken.reason)
		if i == 0 {
			m.Honua(0, "", "capture", "reject", c.ID, "--reason", "loaded twice", "--approver", "ann")
			goodLoad(broken.table)
			c = m.take(broken.table, "AwaitingApproval", "--approver", "loader")
			m.Honua(0, "", "capture", "approve", c.ID, "--approver", "ann")
			beforeApproval := time.Now()
			m.Honua(0, "is published", "capture", "approve", c.ID, "--approver", "bob")
			// The leader reads a table again after an approval. That read must not be the one that publishes the next load.
			m.awaitReadAfter("gis:"+broken.table, beforeApproval)
		}
		goodLoad(broken.table)
		m.take(broken.table, "Published")
	}
	m.SQL("CREATE OR REPLACE VIEW open_homes AS SELECT * FROM homes")
	m.wantReason("open_homes", "and gains 50")
	m.SQL("CREATE OR REPLACE VIEW open_homes AS SELECT * FROM homes WHERE id % 2 = 0")
	m.take("open_homes", "Unchanged")
}
