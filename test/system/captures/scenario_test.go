//go:build system

package captures

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/system/internal/team"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

const (
	production = "production"
	live       = "live"
)

// schema is SQL that creates the procedure fill(table, rows), which loads points along a line of latitude.
const schema = `
CREATE PROCEDURE fill(name text, rows integer) LANGUAGE plpgsql AS $$ BEGIN EXECUTE format($f$
  CREATE TABLE IF NOT EXISTS %1$I (id integer PRIMARY KEY, name text, status text, owner text, geom geometry(Point, 4326));
  INSERT INTO %1$I SELECT i, 'place ' || i, 'open', 'owner-' || md5(i::text), ST_Point(10 + i / 1000.0, 50 + i %% 7 / 100.0, 4326)
  FROM generate_series(1, %2$s) i ON CONFLICT DO NOTHING$f$, name, rows);
END $$`

// named lists the columns that most layers publish.
const named = "properties: [{name: name, type: string}]"

// scenario extends team.Team with steps and checks for captures.
type scenario struct{ *team.Team }

// newScenario returns a test cluster and database, with a data source "gis" whose tables are captured. Unless the
// caller sets options.Policies, commits need no approval.
func newScenario(t *testing.T, options harness.Options) *scenario {
	if options.Policies == nil {
		options.Environments = []string{production}
		options.Policies = map[string]harness.Section{production: unattended()}
	}
	m := &scenario{team.New(t, options)}
	m.SQL(schema)
	m.sources(`"gis"`, `{}`)
	return m
}

func unattended() harness.Section {
	return harness.Section{
		"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "AfterRollback": "auto", "AutoRollback": true,
	}
}

// notified returns the types of the notifications about the captures of a table, sorted.
func (m *scenario) notified(table string) (types []string) {
	for _, one := range m.Notifications() {
		if one.Data.Message == table {
			types = append(types, one.Type)
		}
	}
	slices.Sort(types)
	return types
}

// sources writes the data sources of all environments, given pairs of an id and its capture settings, as JSON.
func (m *scenario) sources(pairs ...string) {
	var list []string
	for pair := range slices.Chunk(pairs, 2) {
		list = append(list, fmt.Sprintf(`{"id": %s, "type": "PostgreSQL", "connectionString": %q, "capture": %s}`,
			pair[0], m.Connection(), pair[1]))
	}
	m.WriteSources(list...)
}

// take captures the table of a layer, and expects an outcome.
func (m *scenario) take(layer, outcome string, more ...string) *view.Capture {
	m.T.Helper()
	var answer struct {
		Tables []struct {
			Outcome, Message string
			Capture          *view.Capture
		}
	}
	code := map[string]int{"Failed": 1, "AwaitingApproval": 2, "Pending": 2}[outcome]
	args := append([]string{"capture", "take", layer, "-e", production, "--exit-code", "-o", "json"}, more...)
	m.CLI(args...).Expect(m.T, code).Decode(m.T, &answer)
	if len(answer.Tables) != 1 || answer.Tables[0].Outcome != outcome {
		m.T.Fatalf("capture take %s: %+v, want %s", layer, answer.Tables, outcome)
	}
	return answer.Tables[0].Capture
}

// awaitTable waits until a condition holds for a captured table of production.
func (m *scenario) awaitTable(name string, holds func(view.CapturedTable) bool) (found view.CapturedTable) {
	m.T.Helper()
	harness.Eventually(m.T, 4*harness.DeployWithin, func() error {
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
func (m *scenario) serves(layer string, features int, text string) {
	m.T.Helper()
	m.Must(m.checkServed(layer, features, text))
}

func (m *scenario) awaitServes(layer string, features int, text string) {
	m.T.Helper()
	harness.Eventually(m.T, harness.DeployWithin, func() error { return m.checkServed(layer, features, text) })
}

func (m *scenario) checkServed(layer string, features int, text string) error {
	for _, n := range m.Nodes {
		if !n.Running() {
			continue
		}
		body, count, err := items(m.T.Context(), n, layer)
		if err != nil {
			return err
		}
		if count != features || !strings.Contains(body, text) {
			return fmt.Errorf("%s serves %d features of %s, want %d with %q: %.300s", n.ID, count, layer, features, text, body)
		}
	}
	return nil
}
