//go:build system && slow

package year

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/system/internal/team"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	staging    = "staging"
	production = "production"
	// announcedWithin covers the minute after which a lock is a fault, the minute until its notification, and a busy machine.
	announcedWithin = 5 * time.Minute
)

const schema = `
DO $$ BEGIN FOR n IN 1..60 LOOP EXECUTE format($f$
  CREATE TABLE %1$s (id integer PRIMARY KEY, name text, geom geometry(Point, 4326));
  INSERT INTO %1$s SELECT i, 'place ' || i, ST_Point(10 + i / 1000.0, 50, 4326) FROM generate_series(1, 50) i;
  CREATE INDEX ON %1$s USING gist (geom)$f$, 't' || n);
END LOOP; END $$;
CREATE TABLE delay AS SELECT 0 AS seconds;
CREATE VIEW report AS WITH w AS MATERIALIZED (SELECT pg_sleep(seconds) FROM delay) SELECT id, name, geom FROM t60, w`

// scenario is a three-node test cluster with a database and a standby of that database. A promotion gate lets a change
// into production only after staging has served it.
type scenario struct {
	*team.Team

	standby *postgres.Server
}

func newScenario(t *testing.T) *scenario {
	m := &scenario{Team: team.New(t, harness.Options{
		Environments: []string{staging, production},
		Policies: map[string]harness.Section{
			staging: {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"},
			production: {
				"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical",
				"After": harness.Section{"Environment": staging, "HealthyFor": "00:00:03"},
			},
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:10"
		},
	})}
	m.SQL(schema)
	m.standby = m.Database.Standby(t)
	connection := fmt.Sprintf(
		"Host=127.0.0.1:%d,127.0.0.1:%d;Target Session Attributes=Primary;Database=postgres;Username=honua;Password=%s",
		m.Database.Port, m.standby.Port, m.Password)
	m.WriteSources(`{"id": "gis", "type": "PostgreSQL", "connectionString": "` + connection + `"}`)
	return m
}

// prints runs a CLI command that must succeed, and must print the text `want` on stdout.
func (m *scenario) prints(want string, args ...string) {
	m.T.Helper()
	if out := m.CLI(args...).Expect(m.T, 0).Out; !strings.Contains(out, want) {
		m.T.Errorf("honua %q: no %q in\n%s", args, want, out)
	}
}

// publish defines a layer on the given table. The layer lists no properties, so it publishes the columns that the table has now.
func (m *scenario) publish(id, table, more string) {
	m.Define(id, "gis:"+table, "idColumn: id, "+more)
}

// deployUnrelated changes the filter of a layer whose table is never broken.
func (m *scenario) deployUnrelated() {
	m.T.Helper()
	m.publish("t50", "t50", fmt.Sprintf("filter: id > %d", len(m.Repo.Commits())))
	m.Deploy("Change an unrelated layer")
}

// overwrite loads a table as a nightly job does.
func (m *scenario) overwrite(table, rows string) error {
	export := filepath.Join(m.T.TempDir(), "export.csv")
	m.Must(os.WriteFile(export, []byte("name,WKT\n"+rows), 0o600))
	out, err := exec.CommandContext(m.T.Context(), "ogr2ogr", "-overwrite", "-nln", table, "-nlt", "POINT", "-a_srs", "EPSG:4326",
		"-lco", "FID=id", "-lco", "GEOMETRY_NAME=geom", "-oo", "KEEP_GEOM_COLUMNS=NO",
		m.OGRConnection(), export).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (m *scenario) killLeader() {
	leader := m.Leader()
	leader.Kill()
	m.Leader()
	leader.Start()
	leader.AwaitReady()
}

// received returns the messages of one type about an environment.
func (m *scenario) received(environment, kind string) (found []team.Notification) {
	for _, one := range m.Notifications() {
		if one.Type == kind && one.Data.Environment == environment {
			found = append(found, one)
		}
	}
	return found
}

// awaitAnnounced waits until, in each environment, the messages of one type have named exactly these layers, each once.
// "-" stands for a message without layers.
func (m *scenario) awaitAnnounced(kind string, want ...string) {
	m.T.Helper()
	for _, environment := range m.Environments {
		var named []string
		harness.Eventually(m.T, announcedWithin, func() error {
			named = nil
			for _, one := range m.received(environment, kind) {
				named = append(named, one.Data.Layers...)
				if len(one.Data.Layers) == 0 {
					named = append(named, "-")
				}
			}
			if len(named) < len(want) {
				return fmt.Errorf("%s in %s names only %q of %q", kind, environment, named, want)
			}
			return nil
		})
		slices.Sort(named)
		if !slices.Equal(named, want) {
			m.T.Fatalf("%s in %s names %q, want %q", kind, environment, named, want)
		}
	}
}
