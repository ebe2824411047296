//go:build system

package captures

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func eraseArgs(layer string, more ...string) []string {
	return append([]string{"capture", "erase", layer, "-e", production, "--reason", "a request", "--approver", "ann"}, more...)
}

func rollbackArgs(layer string, more ...string) []string {
	return append([]string{"capture", "rollback", layer, "-e", production, "--reason", "a bad load", "--approver", "ann"}, more...)
}

// traceSink collects the bodies of OTLP requests.
type traceSink struct {
	mu     sync.Mutex
	bodies []byte
}

func (s *traceSink) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bodies = append(s.bodies, body...)
}

func (s *traceSink) has(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return bytes.Contains(s.bodies, []byte(text))
}

// I30: staging reads a copy of the database, and the layer hides the person.
func TestErasureSearchesEveryEnvironmentAndRecordsNoFilter(t *testing.T) {
	t.Parallel()
	traces := &traceSink{}
	collector := httptest.NewServer(traces)
	t.Cleanup(collector.Close)
	m := newScenario(t, harness.Options{
		Environments: []string{production, "staging"},
		Policies:     map[string]harness.Section{production: unattended(), "staging": unattended()},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["GitOps"].(harness.Section)["EnableTracing"] = true
			settings["Serilog"] = harness.Section{"MinimumLevel": harness.Section{"Default": "Verbose"}}
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(command.Environ(), "OTEL_EXPORTER_OTLP_ENDPOINT="+collector.URL, "OTEL_BSP_SCHEDULE_DELAY=100")
			return command
		},
	})
	m.SQL("CALL fill('places', 100); UPDATE places SET name = '" + forgotten + "', status = 'hidden' WHERE id = 17")
	stale := m.Database.Standby(t)
	m.Must(stale.Run(t.Context(), "postgres", "SELECT pg_promote()"))
	m.Repo.Write("environments/staging/datasources.json", fmt.Sprintf(
		`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": %q, "capture": {}}]}`, stale.Net("honua", m.Password, "postgres")))
	m.Define("places", "gis:places", named+`, filter: "status = 'open'"`)
	m.Start()

	var printed strings.Builder
	erase := func(code int, where string, wants ...string) {
		t.Helper()
		r := m.CLI(eraseArgs("places", "--where", where, "--all-environments")...).Expect(t, code)
		printed.WriteString(r.Out + r.Err)
		for _, want := range wants {
			if !strings.Contains(r.Out+r.Err, want) {
				t.Errorf("no %q in\n%s%s", want, r.Out, r.Err)
			}
		}
	}
	erase(1, "", "--where is empty")
	erase(1, `name = "`+forgotten+`"`, "id (integer), name (string), status (string)")
	if audit := m.CLI("audit", "export").Expect(t, 0).Out; strings.Contains(audit, "capture.erase") {
		t.Error("the captures were erased although the filter cannot be tested")
	}
	where := "name = '" + forgotten + "'"
	commit := m.Database.Begin(t, "postgres", "DELETE FROM places WHERE id = 17")
	m.Honua(3, "Not verified: gis:places in production has the same rows as before", eraseArgs("places", "--all-environments")...)
	erase(3, where, "still captured in production, staging", "read a database of the same name")
	commit()
	erase(3, where, "Verified: gis:places in production", "still captured in staging, so the erasure must be repeated")
	m.Must(stale.Run(t.Context(), "postgres", "DELETE FROM places WHERE id = 17"))
	erase(0, where, "Verified: gis:places in staging", "Verified: gis:places in production")

	audit := m.CLI("audit", "export").Expect(t, 0).Out
	if left := m.copies(); len(left) > 0 { // these include the logs, the Raft log and the state
		t.Errorf("the filter's value is in %q", left)
	}
	wait.Until(t, "the traces of the erasures", func() bool { return traces.has("EraseCaptures") })
	for _, n := range m.Nodes {
		n.Stop() // it sends its last spans
	}
	if !strings.Contains(audit, "capture.erase") || strings.Contains(audit+printed.String(), forgotten) || traces.has(forgotten) {
		t.Errorf("the filter's value is in a trace, or in\n%s%s", audit, printed.String())
	}
}

// A view follows its table when that is renamed, and so keeps the old rows.
func TestErasureAndRollbackSayWhatTheyLeaveInViews(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100); CREATE VIEW sights AS TABLE places")
	m.Define("places", "gis:places", named+`, filter: "id <= 90"`)
	m.Define("sights", "gis:sights", named+", idColumn: id")
	m.Start()

	m.SQL("UPDATE places SET name = 'place 0' WHERE id = 99")
	m.take("places", "Published")
	m.Honua(1, "gives readers other features", rollbackArgs("places")...)
	for _, id := range []string{"1", "98"} {
		m.SQL("DELETE FROM places WHERE id = " + id)
		m.take("places", "Published")
	}
	for range 2 { // I3: the second request is a retry
		m.Honua(0, "Roll them back separately:\n  gis:sights", rollbackArgs("places", "--request-id", "one-rollback")...)
		m.serves("places", 90, `"place 1"`)
	}

	m.SQL("ALTER TABLE places RENAME TO places_old; CALL fill('places', 100); DELETE FROM places WHERE id = 100")
	held := m.take("sights", "AwaitingApproval")
	m.Honua(0, "now reads public.places_old", "capture", "show", held.ID)
	m.Honua(0, "", "capture", "approve", held.ID, "--approver", "ann")
	out := m.CLI(eraseArgs("places", "--where", "id = 100")...).Expect(t, 0).Out
	if strings.Contains(out, "Not covered") || !strings.Contains(out, "Not verified: gis:sights in production has the same rows") {
		t.Errorf("the view still has the row, and the erasure says:\n%s", out)
	}
}

func TestRollbackToAnotherConnectionNamesThatCause(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	m.Start()
	first := m.awaitTable("gis:places", func(view.CapturedTable) bool { return true }).Published
	m.SQL("CREATE ROLE other LOGIN IN ROLE honua; UPDATE pg_authid SET rolpassword = " +
		"(SELECT rolpassword FROM pg_authid WHERE rolname = 'honua') WHERE rolname = 'other'; DELETE FROM places WHERE id = 1")
	m.WriteSources(fmt.Sprintf(`{"id": "gis", "type": "PostgreSQL", "connectionString": %q, "capture": {}}`,
		m.Database.Net("other", m.Password, "postgres")))
	m.Deploy("Read with another role")
	m.Honua(1, "was read from another database, or with another role", rollbackArgs("places", "--to", first.ID)...)
}

// recipe returns the first code block in a language below the heading of the recipe for related tables.
func recipe(t *testing.T, language string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/guides/recipes.md")
	block := regexp.MustCompile("(?s)## Publish related tables.*?```" + language + "\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("the recipe has no %s: %v", language, err)
	}
	return string(block[1])
}

func TestRecipePublishesAndRollsBackRelatedTablesTogether(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	load := func(from, to, addresses int) {
		m.SQL(fmt.Sprintf(`INSERT INTO parcels SELECT i, 'parcel ' || i, ST_Expand(ST_Point(10 + i / 1000.0, 50, 4326), 0.0004) FROM generate_series(%d, %d) i;
INSERT INTO addresses SELECT i, 'address ' || i, i, ST_Point(10 + i / 1000.0, 50, 4326) FROM generate_series(%[1]d, %[3]d) i`, from, to, addresses))
	}
	m.SQL(`CREATE TABLE parcels (id integer PRIMARY KEY, name text, geom geometry(Polygon, 4326));
CREATE TABLE addresses (id integer PRIMARY KEY, name text, parcel_id integer REFERENCES parcels, geom geometry(Point, 4326))`)
	load(1, 100, 100)
	m.SQL(recipe(t, "sql"))
	m.Repo.Write("environments/common/layers/cadastre.yaml", "services:\n- id: data\n  layers:\n  "+strings.ReplaceAll(recipe(t, "yaml"), "\n", "\n  "))
	m.Start()
	serves := func(parcels, addresses int) {
		t.Helper()
		m.serves("parcels", parcels, `"Polygon"`)
		m.serves("addresses", addresses, `"parcel_id":100`)
	}
	for layer, want := range map[string]string{"parcels": `"parcel 7"`, "addresses": `"address 7"`} { // a hidden row takes no id
		r, err := m.Nodes[0].Get(t.Context(), "/ogc/collections/"+layer+"/items/7")
		if err != nil || !strings.Contains(string(r.Body), want) {
			t.Errorf("feature 7 of %s is %s: %v", layer, r.Body, err)
		}
	}
	load(101, 102, 102)
	m.take("addresses", "Published")
	load(103, 150, 110) // only the parcels exceed their limit
	held := m.take("addresses", "AwaitingApproval")
	serves(102, 102)
	m.Honua(0, "", "capture", "approve", held.ID, "--approver", "ann")
	serves(150, 110)
	m.Honua(0, "", rollbackArgs("parcels")...)
	serves(102, 102)
}

func TestReviewsWarnOfForeignKeysAndOfFiltersThatWereNotRun(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100); CALL fill('shops', 50); ALTER TABLE shops ADD FOREIGN KEY (id) REFERENCES places")
	m.Define("places", "gis:places", named+`, filter: "status = 'open'"`)
	m.Define("shops", "gis:shops", named)
	m.Start()
	first := m.awaitTable("gis:shops", func(view.CapturedTable) bool { return true }).Published
	m.Honua(0, "has a foreign key to that of places", "capture", "show", first.ID)

	m.Define("places", "gis:places", named+`, filter: "status = 'planned'"`)
	m.Deploy("Show next year's places")
	state, err := m.Nodes[0].State(production)
	m.Must(err)
	m.Honua(0, "it may become empty", "deployment", "plan", state.LastSuccessfulDeployment.ID)
}

func TestEmptyFeedIsServedAndDataRemoveNamesItsOtherVersions(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	const outage = `{"type":"Feature","geometry":{"type":"Point","coordinates":[10,50]},"properties":{"name":"a","size":2}}`
	write := func(features ...string) (hash string) {
		text := `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + "]}"
		m.Repo.Write("outages.geojson", text)
		return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	}
	m.WriteSources(`{"id": "feed", "type": "GeoJSON", "path": "/outages.geojson"}`)
	m.Define("outages", "feed:outages", named+`, filter: "size > 1"`)
	oldest := write(outage)
	m.Start()
	previous := write(outage, outage)
	m.Deploy("Another outage")
	served := write()
	m.Deploy("A quiet day")
	m.serves("outages", 0, "")

	out := m.CLI("data", "remove", previous, "--reason", "personal data").Expect(t, 0).Out
	if !strings.Contains(out, "honua data remove "+oldest+" --reason WHY  # commit") || !strings.Contains(out, served+" --reason WHY  # served now") {
		t.Errorf("the other versions are not named:\n%s", out)
	}
}
