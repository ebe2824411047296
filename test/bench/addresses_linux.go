package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// districtRows is the average number of addresses in a district, and in a street.
const districtRows = 1000

// addressTable loads the addresses, and indexes each column. COLLATE "C" lets the indexes serve sorts and prefixes too.
const addressTable = `CREATE EXTENSION postgis;
CREATE TEMPORARY TABLE loaded (id integer, lon float8, lat float8, name text, district text, value integer, status text, kind integer);
COPY loaded FROM '%s' (FORMAT csv, HEADER);
CREATE TABLE public.addresses AS SELECT id, ST_SetSRID(ST_Point(lon, lat), 4326)::geometry(Point, 4326) AS geom,
  name COLLATE "C" AS name, district COLLATE "C" AS district, value, status COLLATE "C" AS status, kind FROM loaded;
ALTER TABLE public.addresses ADD PRIMARY KEY (id), ALTER geom SET NOT NULL;
CREATE INDEX ON public.addresses USING gist (geom);
CREATE INDEX ON public.addresses (name); CREATE INDEX ON public.addresses (district); CREATE INDEX ON public.addresses (value);
CREATE INDEX ON public.addresses (status); CREATE INDEX ON public.addresses (kind);
CREATE ROLE %s LOGIN PASSWORD '%s'; GRANT SELECT ON public.addresses TO %[2]s`

func districtName(number int) string { return fmt.Sprintf("D%04d", number) }

func streetName(number int) string { return fmt.Sprintf("Street %04d", number) }

// addressFile returns points with random values as CSV.
func addressFile(rows int) []byte {
	r := rand.New(rand.NewPCG(1, 2))
	text := []byte("id,lon,lat,name,district,value,status,kind\n")
	for id := range rows {
		status := []string{"open", "open", "open", "closed", "planned"}[r.IntN(5)]
		text = fmt.Appendf(text, "%d,%.6f,%.6f,%s no. %d,%s,%d,%s,%d\n", id+1, 5+10*r.Float64(), 45+10*r.Float64(),
			streetName(r.IntN(rows/districtRows)), r.IntN(5000), districtName(r.IntN(rows/districtRows)), r.IntN(rows), status, r.IntN(10))
	}
	return text
}

// publishAddresses commits the layers file, table and tenth, and each of them again with a filter and the suffix -open. It
// starts the database; end stops it and deletes its files.
func publishAddresses(ctx context.Context, repo *parcelRepository, rows int) (server *postgres.Server, end func() error, err error) {
	const properties = `"geometryType": "Point", "srid": 4326, "idColumn": "id", "properties": [{"name": "id", "type": "integer"}, {"name": "name", "type": "string"},
		{"name": "district", "type": "string"}, {"name": "value", "type": "integer"}, {"name": "status", "type": "string"}, {"name": "kind", "type": "integer"}]`
	var layers []string
	for _, source := range []string{"file", "table", "tenth"} {
		common := fmt.Sprintf(`"title": "Addresses", "datasource": %q, %s`, source, properties)
		if source == "table" {
			common += `, "table": "public.addresses", "geometryColumn": "geom"`
		}
		layers = append(layers, fmt.Sprintf(`{"id": %q, %s}, {"id": "%[1]s-open", "filter": "status = 'open'", %[2]s}`, source, common))
	}
	sources := `{"id": "file", "type": "CSV", "path": "data/file.csv"}, {"id": "tenth", "type": "CSV", "path": "data/tenth.csv"},
		{"id": "table", "type": "PostgreSQL", "connectionString": "${` + scaffold.ConnectionVariable + `}"}`
	content := addressFile(rows)
	err = errors.Join(
		os.WriteFile(repo.path("data/file.csv"), content, 0o600),
		os.WriteFile(repo.path("data/tenth.csv"), addressFile(rows/10), 0o600),
		os.WriteFile(repo.path("datasources.json"), []byte(`{"datasources": [`+sources+`]}`), 0o600),
		os.WriteFile(repo.path("metadata.json"), []byte(`{"services": [{"id": "city", "title": "City", "layers": [`+strings.Join(layers, ",")+`]}]}`), 0o600),
		repo.git(ctx, "add", "-A"), repo.git(ctx, "commit", "-m", "Publish the addresses"), repo.git(ctx, "repack", "-d", "--window=0"))
	if err != nil {
		return nil, nil, err
	}
	server, end, err = startDatabase(ctx)
	if err != nil {
		return nil, nil, err
	}
	copied := filepath.Join(server.Dir, "addresses.csv")
	err = errors.Join(
		os.WriteFile(copied, content, 0o644), // the database runs as another user
		server.Run(ctx, "postgres", fmt.Sprintf(addressTable, copied, readerName, readerPassword)),
		server.Run(ctx, "postgres", "VACUUM ANALYZE public.addresses"))
	if err != nil {
		return nil, nil, errors.Join(err, end())
	}
	return server, end, nil
}
