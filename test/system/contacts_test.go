//go:build system

package system

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestLayerAddWarnsOfContactDetailsInTables(t *testing.T) {
	t.Parallel()
	server := postgres.ForTest(t)
	// Only a statement that reads the remarks beyond row 4,000 of the view runs into the timeout.
	must(t, server.Run(t.Context(), "postgres", `CREATE EXTENSION postgis;
CREATE TABLE wells (code text PRIMARY KEY, geom geometry(Point, 4326), remark text, "Own""er" jsonb, hidden text);
INSERT INTO wells SELECT 'w' || i, ST_Point(8, 47, 4326), repeat('dry ', 20) FROM generate_series(1, 5000) i;
INSERT INTO wells VALUES ('x', ST_Point(8, 47, 4326), 'key: 030 1234567', '{"to": "a@example.org"}', 'b@example.org');
CREATE FUNCTION slow(code text, remark text) RETURNS text STABLE LANGUAGE plpgsql AS
  $$ BEGIN IF code = 'w4000' THEN PERFORM pg_sleep(600); END IF; RETURN remark; END $$;
CREATE VIEW slow AS SELECT code, geom, slow(code, remark) AS remark FROM wells;
CREATE ROLE reader LOGIN PASSWORD '`+readerPassword+`'; GRANT SELECT ON wells, slow TO reader`))
	dir := t.TempDir()
	run := typeIn(t, dir, "DB="+server.Net("reader", readerPassword, "postgres")+";Command Timeout=3")
	run("honua init .", "")
	const sources = `{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": "${DB}"}]}`
	must(t, os.WriteFile(filepath.Join(dir, "environments/common/shared-config.json"), []byte(sources), 0o600))

	const add = "honua layer add --datasource gis --id-column code --column code --column remark "
	out := run(add+`--column 'Own"er' --table wells`, `"remark" is published, and seems to contain a phone number in 1 row`)
	if !strings.Contains(out, "a@example.org") || strings.Contains(out, "b@example.org") || strings.Contains(out, "not all rows") {
		t.Errorf("want a warning for each published column, and no other:\n%s", out)
	}
	run(add+"--table slow", "not all rows were searched for email addresses and phone numbers")
}
