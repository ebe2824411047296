//go:build system

package captures

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/postgres"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	production = "production"
	live       = "live"
)

// schema has the reader of the PostGIS guide, and fill(table, rows), which loads places along a parallel.
const schema = `
CREATE EXTENSION postgis;
CREATE ROLE honua LOGIN PASSWORD 'pw-of-the-reader';
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO honua;
CREATE PROCEDURE fill(name text, rows integer) LANGUAGE plpgsql AS $$ BEGIN EXECUTE format($f$
  CREATE TABLE IF NOT EXISTS %1$I (id integer PRIMARY KEY, name text, status text, owner text, geom geometry(Point, 4326));
  INSERT INTO %1$I SELECT i, 'place ' || i, 'open', 'owner-' || md5(i::text), ST_Point(10 + i / 1000.0, 50 + i %% 7 / 100.0, 4326)
  FROM generate_series(1, %2$s) i ON CONFLICT DO NOTHING$f$, name, rows);
END $$`

// named lists the columns that most layers publish.
const named = "properties: [{name: name, type: string}]"

// team is a cluster in front of a database, with a webhook for notifications.
type team struct {
	*harness.Cluster

	t      *testing.T
	server *postgres.Server
	secret string

	mu sync.Mutex
	// messages are the notifications by id, because a killed leader may deliver one twice.
	messages map[string]message
}

type message struct {
	Type string `json:"type"`
	Data struct {
		ID        string `json:"id"`
		CaptureID string `json:"captureId"`
		Message   string `json:"message"`
		Reason    string `json:"reason"`
	} `json:"data"`
}

// newTeam starts a cluster whose commits need no approval, unless options has policies.
func newTeam(t *testing.T, options harness.Options) *team {
	m := &team{t: t, server: postgres.ForTest(t), messages: map[string]message{}, secret: filepath.Join(t.TempDir(), "password")}
	m.sql(schema)
	m.must(os.WriteFile(m.secret, []byte("pw-of-the-reader"), 0o600))
	receiver := httptest.NewServer(m)
	t.Cleanup(receiver.Close)
	hook := filepath.Join(t.TempDir(), "hook")
	m.must(os.WriteFile(hook, []byte(receiver.URL), 0o600))
	options.Idle = true
	if options.Policies == nil {
		options.Environments = []string{production}
		options.Policies = map[string]harness.Section{production: unattended()}
	}
	adjust := options.Adjust
	options.Adjust = func(n *harness.Node, settings harness.Section) {
		settings["Notifications"] = harness.Section{"team": harness.Section{"Type": "webhook", "Url": "${file:" + hook + "}"}}
		if adjust != nil {
			adjust(n, settings)
		}
	}
	m.Cluster = harness.Start(t, options)
	for _, environment := range m.Environments {
		m.Repo.Write("environments/"+environment+"/metadata.json", `{"include": ["layers/*.yaml"], "services": []}`)
	}
	m.sources(`"gis"`, `{}`)
	return m
}

func unattended() harness.Section {
	return harness.Section{
		"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "AfterRollback": "auto", "AutoRollback": true,
	}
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

// notified returns the types of the notifications about the captures of a table, sorted.
func (m *team) notified(table string) (types []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.messages {
		if one.Data.Message == table {
			types = append(types, one.Type)
		}
	}
	slices.Sort(types)
	return types
}

func (m *team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *team) sql(text string) {
	m.t.Helper()
	m.must(m.server.Run(m.t.Context(), "postgres", text))
}

// sources writes the data sources of all environments, given pairs of an id and its capture settings, as JSON.
func (m *team) sources(pairs ...string) {
	var list []string
	for pair := range slices.Chunk(pairs, 2) {
		list = append(list, fmt.Sprintf(`{"id": %s, "type": "PostgreSQL", "connectionString": %q, "capture": %s}`,
			pair[0], m.server.Net("honua", "${file:"+m.secret+"}", "postgres"), pair[1]))
	}
	for _, environment := range m.Environments {
		m.Repo.Write("environments/"+environment+"/datasources.json", `{"datasources": [`+strings.Join(list, ", ")+`]}`)
	}
}

// define writes a layer of points. from is a data source, a colon and a table.
func (m *team) define(id, from, more string) {
	source, table, _ := strings.Cut(from, ":")
	m.Repo.Write("environments/common/layers/"+id+".yaml", fmt.Sprintf(`services:
  - id: data
    layers:
      - { id: %s, title: Layer, datasource: %s, table: %s, geometryColumn: geom, geometryType: Point, srid: 4326, %s }
`, id, source, table, more))
}

// start makes the first commit, and starts the nodes.
func (m *team) start() {
	m.t.Helper()
	commit := m.Repo.Commit("Publish the tables")
	for _, n := range m.Nodes {
		n.Start()
	}
	m.awaitDeployed(commit)
}

func (m *team) deploy(message string) {
	m.t.Helper()
	m.awaitDeployed(m.Repo.Commit(message))
}

func (m *team) awaitDeployed(commit string) {
	m.t.Helper()
	for _, environment := range m.Environments {
		m.AwaitServed(environment, commit)
		m.AwaitSettled(environment)
	}
}

// honua runs a command that must exit with a code, and print some text.
func (m *team) honua(code int, want string, args ...string) {
	m.t.Helper()
	if r := m.CLI(args...).Expect(m.t, code); !strings.Contains(r.Out+r.Err, want) {
		m.t.Fatalf("honua %q: no %q in\n%s%s", args, want, r.Out, r.Err)
	}
}

// take captures the table of a layer, and expects an outcome.
func (m *team) take(layer, outcome string, more ...string) *view.Capture {
	m.t.Helper()
	var answer struct {
		Tables []struct {
			Outcome, Message string
			Capture          *view.Capture
		}
	}
	code := map[string]int{"Failed": 1, "AwaitingApproval": 2, "Pending": 2}[outcome]
	args := append([]string{"capture", "take", layer, "-e", production, "--exit-code", "-o", "json"}, more...)
	m.CLI(args...).Expect(m.t, code).Decode(m.t, &answer)
	if len(answer.Tables) != 1 || answer.Tables[0].Outcome != outcome {
		m.t.Fatalf("capture take %s: %+v, want %s", layer, answer.Tables, outcome)
	}
	return answer.Tables[0].Capture
}

// awaitTable waits until a condition holds for a captured table of production.
func (m *team) awaitTable(name string, holds func(view.CapturedTable) bool) (found view.CapturedTable) {
	m.t.Helper()
	harness.Eventually(m.t, 4*harness.DeployWithin, func() error {
		var answer struct{ Tables []view.CapturedTable }
		r := m.CLI("capture", "list", "-e", production, "-o", "json")
		if err := json.Unmarshal([]byte(r.Out), &answer); err != nil {
			return fmt.Errorf("%w: %s", err, r.Err)
		}
		for _, found = range answer.Tables {
			if found.Table == name && holds(found) {
				return nil
			}
		}
		return fmt.Errorf("table %s is not as expected: %s", name, r.Out)
	})
	return found
}

func awaitsApproval(t view.CapturedTable) bool {
	return t.Waiting != nil && t.Waiting.State == "AwaitingApproval"
}

// items returns all features of a layer of production, as one node serves them.
func items(ctx context.Context, n *harness.Node, layer string) (body string, count int, err error) {
	r, err := n.Get(ctx, "/environments/production/ogc/collections/"+layer+"/items?limit=1000")
	if err != nil {
		return "", 0, err
	}
	var page struct{ Features []json.RawMessage }
	if err := r.Decode(&page); err != nil || r.Code != http.StatusOK {
		return "", 0, fmt.Errorf("%s answers %d for %s: %s", n.ID, r.Code, layer, r.Body)
	}
	return string(r.Body), len(page.Features), nil
}

// serves checks, without waiting, that every running node has a number of features in a layer, and some text in them.
func (m *team) serves(layer string, features int, text string) {
	m.t.Helper()
	m.must(m.checkServed(layer, features, text))
}

func (m *team) awaitServes(layer string, features int, text string) {
	m.t.Helper()
	harness.Eventually(m.t, harness.DeployWithin, func() error { return m.checkServed(layer, features, text) })
}

func (m *team) checkServed(layer string, features int, text string) error {
	for _, n := range m.Nodes {
		if !n.Running() {
			continue
		}
		body, count, err := items(m.t.Context(), n, layer)
		if err != nil {
			return err
		}
		if count != features || !strings.Contains(body, text) {
			return fmt.Errorf("%s serves %d features of %s, want %d with %q: %.300s", n.ID, count, layer, features, text, body)
		}
	}
	return nil
}
