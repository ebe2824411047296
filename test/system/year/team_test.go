//go:build system

package year

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/postgres"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	staging, production = "staging", "production"
	// announcedWithin covers the minute after which a lock is a fault, the minute until its notification, and a busy machine.
	announcedWithin = 5 * time.Minute
)

const schema = `
CREATE EXTENSION postgis;
CREATE ROLE honua LOGIN PASSWORD 'pw-of-the-reader';
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO honua;
DO $$ BEGIN FOR n IN 1..60 LOOP EXECUTE format($f$
  CREATE TABLE %1$s (id integer PRIMARY KEY, name text, geom geometry(Point, 4326));
  INSERT INTO %1$s SELECT i, 'place ' || i, ST_Point(10 + i / 1000.0, 50, 4326) FROM generate_series(1, 50) i;
  CREATE INDEX ON %1$s USING gist (geom)$f$, 't' || n);
END LOOP; END $$;
CREATE TABLE delay AS SELECT 0 AS seconds;
CREATE VIEW report AS WITH w AS MATERIALIZED (SELECT pg_sleep(seconds) FROM delay) SELECT id, name, geom FROM t60, w`

// team runs three nodes in front of a primary and a standby. Production follows staging through a gate.
type team struct {
	*harness.Cluster

	t                *testing.T
	primary, standby *postgres.Server

	mu sync.Mutex
	// messages are the notifications by id, because a killed leader may deliver one twice.
	messages map[string]message
}

type message struct {
	Type string `json:"type"`
	Data struct {
		ID          string   `json:"id"`
		Environment string   `json:"environment"`
		Layers      []string `json:"layers"`
		Features    string   `json:"features"`
	} `json:"data"`
}

func newTeam(t *testing.T) *team {
	m := &team{t: t, primary: postgres.ForTest(t), messages: map[string]message{}}
	m.sql(schema)
	m.standby = m.primary.Standby(t)
	receiver := httptest.NewServer(m)
	t.Cleanup(receiver.Close)
	t.Setenv("HOOK", receiver.URL)
	secret := filepath.Join(t.TempDir(), "password")
	m.must(os.WriteFile(secret, []byte("pw-of-the-reader"), 0o600))
	m.Cluster = harness.Start(t, harness.Options{
		Idle: true, Environments: []string{staging, production},
		Policies: map[string]harness.Section{
			staging: {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"},
			production: {
				"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical",
				"After": harness.Section{"Environment": staging, "HealthyFor": "00:00:03"},
			},
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:10"
			settings["Notifications"] = harness.Section{"team": harness.Section{"Type": "webhook", "Url": "${HOOK}"}}
		},
	})
	connection := fmt.Sprintf("Host=127.0.0.1:%d,127.0.0.1:%d;Target Session Attributes=Primary;Database=postgres;Username=honua;Password=${file:%s}",
		m.primary.Port, m.standby.Port, secret)
	for _, environment := range m.Environments {
		m.Repo.Write("environments/"+environment+"/metadata.json", `{"include": ["layers/*.yaml"], "services": []}`)
		m.Repo.Write("environments/"+environment+"/datasources.json",
			`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": "`+connection+`"}]}`)
	}
	return m
}

func (m *team) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var received message
	if json.NewDecoder(r.Body).Decode(&received) != nil {
		return // its sender was killed
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.messages[received.Data.ID] = received
}

func (m *team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *team) sql(text string) {
	m.t.Helper()
	m.must(m.primary.Run(m.t.Context(), "postgres", text))
}

// honua runs a command that must succeed and print some text.
func (m *team) honua(want string, args ...string) {
	m.t.Helper()
	if out := m.CLI(args...).Expect(m.t, 0).Out; !strings.Contains(out, want) {
		m.t.Errorf("honua %q: no %q in\n%s", args, want, out)
	}
}

// define writes a layer that lists no properties.
func (m *team) define(id, table, more string) {
	m.Repo.Write("environments/common/layers/"+id+".yaml", fmt.Sprintf(`services:
  - id: data
    layers:
      - { id: %s, title: Layer, datasource: gis, table: %s, geometryColumn: geom, geometryType: Point, srid: 4326, idColumn: id, %s }
`, id, table, more))
}

// deploy commits, and waits until production serves the commit.
func (m *team) deploy(message string) {
	m.t.Helper()
	m.awaitProduction(m.Repo.Commit(message))
}

func (m *team) awaitProduction(commit string) {
	m.t.Helper()
	for _, environment := range m.Environments {
		m.AwaitServed(environment, commit)
		m.AwaitSettled(environment)
	}
}

// deployUnrelated changes the filter of a layer whose table is never broken.
func (m *team) deployUnrelated() {
	m.t.Helper()
	m.define("t50", "t50", fmt.Sprintf("filter: id > %d", len(m.Repo.Commits())))
	m.deploy("Change an unrelated layer")
}

// overwrite loads a table as a nightly job does.
func (m *team) overwrite(table, rows string) error {
	export := filepath.Join(m.t.TempDir(), "export.csv")
	m.must(os.WriteFile(export, []byte("name,WKT\n"+rows), 0o600))
	out, err := exec.CommandContext(m.t.Context(), "ogr2ogr", "-overwrite", "-nln", table, "-nlt", "POINT", "-a_srs", "EPSG:4326",
		"-lco", "FID=id", "-lco", "GEOMETRY_NAME=geom", "-oo", "KEEP_GEOM_COLUMNS=NO",
		"PG:"+strings.Replace(m.primary.URL(postgres.Admin, postgres.AdminPassword, "postgres"), "postgres://", "postgresql://", 1), export).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (m *team) killLeader() {
	leader := m.Leader()
	leader.Kill()
	m.Leader()
	leader.Start()
	leader.AwaitReady()
}

// received returns the messages of one type about an environment.
func (m *team) received(environment, kind string) (found []message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.messages {
		if one.Type == kind && one.Data.Environment == environment {
			found = append(found, one)
		}
	}
	return found
}

// awaitAnnounced waits until, in each environment, the messages of one type have named exactly these layers, each once.
// "-" stands for a message without layers.
func (m *team) awaitAnnounced(kind string, want ...string) {
	m.t.Helper()
	for _, environment := range m.Environments {
		var named []string
		harness.Eventually(m.t, announcedWithin, func() error {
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
			m.t.Fatalf("%s in %s names %q, want %q", kind, environment, named, want)
		}
	}
}
