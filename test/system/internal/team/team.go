//go:build system

package team

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// readerPassword is the password of the database role honua, which the nodes use to connect.
const readerPassword = "pw-of-the-reader"

// schema is SQL that creates a read-only role, as the PostGIS guide does. The role may select from every table that
// is created later.
const schema = `
CREATE EXTENSION postgis;
CREATE ROLE honua LOGIN PASSWORD '` + readerPassword + `';
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO honua`

// Team is a test cluster together with the PostGIS database that it reads. Its methods fail the test on any error.
type Team struct {
	*harness.Cluster

	T *testing.T
	// Database is the server on which Team.SQL runs statements. A test that promotes a standby sets this field to the new
	// primary.
	Database *postgres.Server
	// Password is a placeholder of the form ${file:PATH} for a connection string. Nodes expand it to readerPassword.
	Password string

	webhook *webhook
}

// New starts a database without tables, and prepares a cluster without starting its nodes. The caller writes the data
// sources and the layers, and then calls Start.
func New(t *testing.T, options harness.Options) *Team {
	t.Helper()
	m := &Team{T: t, Database: postgres.ForTest(t), webhook: newWebhook()}
	m.SQL(schema)
	secrets := t.TempDir()
	m.Password = m.secret(secrets, readerPassword)

	receiver := httptest.NewServer(m.webhook)
	t.Cleanup(receiver.Close)
	url := m.secret(t.TempDir(), receiver.URL)
	adjust := options.Adjust
	options.Adjust = func(n *harness.Node, settings harness.Section) {
		settings["Notifications"] = harness.Section{"team": harness.Section{"Type": "webhook", "Url": url}}
		settings["Registry"].(harness.Section)["SecretDirectories"] = []string{secrets}
		if adjust != nil {
			adjust(n, settings)
		}
	}
	options.Idle = true
	m.Cluster = harness.Start(t, options)
	for _, environment := range m.Environments {
		m.Repo.Write("environments/"+environment+"/metadata.json", `{"include": ["layers/*.yaml"], "services": []}`)
	}
	return m
}

// secret writes `value` to a file in a folder, and returns the placeholder ${file:PATH}, which a node expands to that value.
func (m *Team) secret(folder, value string) string {
	m.T.Helper()
	file := filepath.Join(folder, "secret")
	m.Must(os.WriteFile(file, []byte(value), 0o600))
	return "${file:" + file + "}"
}

// Must fails the test if there is an error.
func (m *Team) Must(err error) {
	m.T.Helper()
	if err != nil {
		m.T.Fatal(err)
	}
}

// SQL runs statements as the database's administrator.
func (m *Team) SQL(text string) {
	m.T.Helper()
	m.Must(m.Database.Run(m.T.Context(), "postgres", text))
}

// Connection returns the connection string with which nodes read the database.
func (m *Team) Connection() string { return m.Database.Net("honua", m.Password, "postgres") }

// OGRConnection returns the dataset name with which ogr2ogr writes to the database.
func (m *Team) OGRConnection() string {
	return fmt.Sprintf("PG:host=127.0.0.1 port=%d dbname=postgres user=%s password=%s",
		m.Database.Port, postgres.Admin, postgres.AdminPassword)
}

// WriteSources replaces the data sources of every environment. Each source is a JSON object.
func (m *Team) WriteSources(sources ...string) {
	for _, environment := range m.Environments {
		m.Repo.Write("environments/"+environment+"/datasources.json", `{"datasources": [`+strings.Join(sources, ", ")+`]}`)
	}
}

// Define writes a layer of points for every environment. `from` has the form source:table, and `more` holds any further
// YAML fields.
func (m *Team) Define(id, from, more string) {
	source, table, _ := strings.Cut(from, ":")
	m.Repo.Write("environments/common/layers/"+id+".yaml", fmt.Sprintf(`services:
  - id: data
    layers:
      - { id: %s, title: Layer, datasource: %s, table: %s, geometryColumn: geom, geometryType: Point, srid: 4326, %s }
`, id, source, table, more))
}

// Start commits the files written so far, starts the nodes, and waits until the commit is deployed.
func (m *Team) Start() {
	m.T.Helper()
	commit := m.Repo.Commit("Publish the tables")
	for _, n := range m.Nodes {
		n.Start()
	}
	m.AwaitDeployed(commit)
}

// Deploy commits the files written so far, and waits until the commit is deployed.
func (m *Team) Deploy(message string) {
	m.T.Helper()
	m.AwaitDeployed(m.Repo.Commit(message))
}

// DeployApproved is Deploy for a commit that needs an approval in one environment.
func (m *Team) DeployApproved(environment, message string) {
	m.T.Helper()
	commit := m.Repo.Commit(message)
	m.Honua(0, "", "environment", "sync", environment)
	id := m.AwaitSettled(environment).GetCurrentDeployment().GetId()
	m.Accept(id, "--commit", commit, "--approver", "ann", "--async").Expect(m.T, 0)
	m.AwaitDeployed(commit)
}

// AwaitDeployed waits until every environment serves the given commit, and has no deployment in progress.
func (m *Team) AwaitDeployed(commit string) {
	m.T.Helper()
	for _, environment := range m.Environments {
		m.AwaitServed(environment, commit)
		m.AwaitSettled(environment)
	}
}

// Honua runs a CLI command that must exit with the given code, and must print the text `want` on stdout or stderr.
func (m *Team) Honua(code int, want string, args ...string) {
	m.T.Helper()
	if r := m.CLI(args...).Expect(m.T, code); !strings.Contains(r.Out+r.Err, want) {
		m.T.Fatalf("honua %q: no %q in\n%s%s", args, want, r.Out, r.Err)
	}
}

// Notifications returns what the webhook has received so far, each notification once, in no particular order.
func (m *Team) Notifications() []Notification { return m.webhook.received() }
