//go:build system && slow

package captures

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// These let TestRandomDamage use real data: files that ogr2ogr reads, separated as in PATH, and the number of loads.
const (
	filesVariable  = "HONUA_TEST_TABLES"
	roundsVariable = "HONUA_TEST_LOADS"
)

// madeUpSource stands in for a real table. It has a unique column, two that repeat, and gaps.
const madeUpSource = `CREATE TABLE source0 AS SELECT i AS fid, 'tree ' || md5(i::text) AS name, 'kind ' || i % 3 AS kind, nullif(i % 17, 0) * 1.5 AS height,
  CASE WHEN i % 97 > 0 THEN ST_Point(10 + i * 37 % 101 / 500.0, 50 + i * 53 % 103 / 500.0, 4326) END AS geom FROM generate_series(1, 600) i`

// damagedTable is a copy of a source that one layer publishes. Its column truth, which no layer reads, identifies each row. The
// table with the suffix _served has the rows of its published capture.
type damagedTable struct {
	name                 string
	renumbered, filtered bool
	columns              []string
	// limits has removed, added, moved and changed, as the layer states them or by default.
	limits map[string]string
	// bounds is nil unless the layer sets changeLimits.bounds.
	bounds *tableBounds
	// damage is what the last load did.
	damage []string
}

// tableBounds are a layer's changeLimits.bounds: the minimum and maximum number of features, and the box in which the
// features must lie. The test sets them close to the size and extent of the table's first load, so that some of the
// damaged loads violate them.
type tableBounds struct {
	least, most              int
	west, south, east, north float64
}

// damageRun loads damaged rows into tables, and compares the verdicts with what its own SQL finds.
type damageRun struct {
	*scenario

	db     *pgx.Conn
	random *rand.Rand
	tables []*damagedTable
	// verdicts counts the loads by what happened to them.
	verdicts map[string]int
}

// I29: a load that exceeds a change limit needs approval. The limits hold back no other load, unless its ids appear to be
// renumbered.
func TestRandomDamage(t *testing.T) {
	t.Parallel()
	r := &damageRun{scenario: newScenario(t, harness.Options{Nodes: 1}), random: rand.New(rand.NewPCG(seed.Get(t), 29)), verdicts: map[string]int{}}
	var err error
	r.db, err = pgx.Connect(t.Context(), r.Database.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	r.Must(err)
	defer r.db.Close(t.Context())
	for source := range r.loadSources() {
		for variant := range 8 {
			table := &damagedTable{name: fmt.Sprintf("t%d_%d", source, variant), renumbered: variant >= 4 && variant < 7, filtered: variant%2 == 1}
			if variant >= 6 {
				table.bounds = &tableBounds{}
			}
			r.addTable(source, table)
		}
	}
	r.Start()
	rounds, _ := strconv.Atoi(os.Getenv(roundsVariable))
	for range max(rounds, 20) {
		r.round()
	}
	t.Log(r.verdicts)
	if r.verdicts["exceeds"] < 10 || r.verdicts["published"] < 10 {
		t.Errorf("the loads do not try both sides of the limits: %v", r.verdicts)
	}
}

// loadSources creates the tables source0, source1 and so on, and returns their number.
func (r *damageRun) loadSources() int {
	files := filepath.SplitList(os.Getenv(filesVariable))
	if len(files) == 0 {
		r.SQL(madeUpSource)
		return 1
	}
	for i, file := range files {
		args := []string{"-f", "PostgreSQL", r.OGRConnection(), file, "-nln", fmt.Sprint("source", i), "-nlt", "GEOMETRY", "-dim", "XY",
			"-t_srs", "EPSG:4326", "-lco", "GEOMETRY_NAME=geom", "-lco", "FID=fid", "-lco", "PRECISION=NO"}
		if strings.HasSuffix(file, ".csv") {
			args = append(args, "-s_srs", "EPSG:4326", "-oo", "X_POSSIBLE_NAMES=lon*", "-oo", "Y_POSSIBLE_NAMES=lat*", "-oo", "EMPTY_STRING_AS_NULL=YES")
		}
		if out, err := exec.CommandContext(r.T.Context(), "ogr2ogr", args...).CombinedOutput(); err != nil {
			r.T.Fatalf("ogr2ogr: %v\n%s", err, out)
		}
	}
	return len(files)
}

// addTable copies a source with up to three of its columns, and publishes that with random limits.
func (r *damageRun) addTable(source int, table *damagedTable) {
	rows, _ := r.db.Query(r.T.Context(), `SELECT quote_ident(column_name) FROM information_schema.columns
		WHERE table_name = $1 AND column_name NOT IN ('fid', 'geom') ORDER BY ordinal_position`, fmt.Sprint("source", source))
	available, err := pgx.CollectRows(rows, pgx.RowTo[string])
	r.Must(err)
	selected := ""
	properties := "{name: loaded_at, type: datetime}"
	for i, at := range r.random.Perm(len(available))[:min(len(available), 1+r.random.IntN(3))] {
		name := fmt.Sprint("c", i)
		table.columns = append(table.columns, name)
		selected += fmt.Sprintf(", %s::text AS %s", available[at], name)
		properties += ", {name: " + name + ", type: string}"
	}
	r.SQL(fmt.Sprintf(`CREATE TABLE %[1]s_served AS SELECT fid::bigint AS truth, fid::bigint AS id, fid %% 4 = 0 AS secret,
		timestamptz '2026-01-01 02:00Z' AS loaded_at, geom::geometry(Geometry, 4326)%[2]s FROM source%[3]d;
		CREATE TABLE %[1]s AS TABLE %[1]s_served`, table.name, selected, source))

	table.limits = map[string]string{"removed": "5%", "added": "20%", "moved": "20%", "changed": "20%"}
	var stated []string
	for _, key := range slices.Sorted(maps.Keys(table.limits)) {
		if table.bounds != nil {
			table.limits[key] = "any"
		}
		if r.random.IntN(3) == 0 {
			table.limits[key] = seed.Pick(r.random, "10%", "30%", "25", "any")
			stated = append(stated, key+": "+table.limits[key])
		}
	}
	if b := table.bounds; b != nil {
		r.Must(r.db.QueryRow(r.T.Context(), `SELECT count(geom) * 3 / 4, count(*) * 5 / 4, greatest(min(ST_XMin(geom)) - 0.03, -180),
			greatest(min(ST_YMin(geom)) - 0.03, -90), least(max(ST_XMax(geom)) + 0.03, 180), least(max(ST_YMax(geom)) + 0.03, 90)
			FROM `+table.name+` WHERE NOT (secret AND $1)`, table.filtered).Scan(&b.least, &b.most, &b.west, &b.south, &b.east, &b.north))
		stated = append(stated, fmt.Sprintf("bounds: {min: %d, max: %d, bbox: [%v, %v, %v, %v]}", b.least, b.most, b.west, b.south, b.east, b.north))
	}
	if table.renumbered {
		stated = append(stated, "columns: {id: any}")
	}
	filter := ""
	if table.filtered {
		filter = `, filter: "secret = false"`
	}
	r.Repo.Write("environments/common/layers/"+table.name+".yaml", fmt.Sprintf(`services:
  - id: data
    layers:
      - { id: %[1]s, title: Layer, datasource: gis, table: %[1]s, geometryColumn: geom, geometryType: Geometry, srid: 4326, idColumn: id,
          properties: [%s], changeLimits: {%s}%s }
`, table.name, properties, strings.Join(stated, ", "), filter))
	r.tables = append(r.tables, table)
}

// someRows returns a condition for a random share of the rows, which is near one of the limits.
func (r *damageRun) someRows() string {
	share := seed.Pick(r.random, 1, 3, 5, 6, 10, 18, 20, 22, 30, 45)
	return fmt.Sprintf("abs(hashint8(truth + %d)::bigint) %% 100 < %d", r.random.IntN(1_000_000), share)
}

// damage returns the statements of one load. TABLE_ stands for the table.
func (r *damageRun) damage(table *damagedTable) (statements []string) {
	column := seed.Pick(r.random, table.columns...)
	for range 1 + r.random.IntN(2) {
		statements = append(statements, seed.Pick(r.random,
			"DELETE FROM TABLE_",
			"UPDATE TABLE_ SET geom = NULL",
			"UPDATE TABLE_ SET geom = ST_Translate(geom, 0, -0.00003)",
			"UPDATE TABLE_ SET geom = ST_Translate(geom, 0, sign(ST_YMin(geom)) * -0.02)",
			"UPDATE TABLE_ SET secret = NOT secret",
			"UPDATE TABLE_ SET "+column+" = NULL",
			"UPDATE TABLE_ SET "+column+" = concat("+column+", '1')",
			"UPDATE TABLE_ t SET "+column+" = (SELECT s."+column+" FROM TABLE__served s WHERE s.truth = t.truth + 1)",
			"UPDATE TABLE_ SET loaded_at = loaded_at - interval '2 days'",
		)+" WHERE "+r.someRows())
	}
	if r.random.IntN(3) == 0 { // new features, with the values of others
		statements = append(statements, fmt.Sprintf(`INSERT INTO TABLE_ SELECT top + n, top + n, secret, loaded_at,
			ST_Translate(geom, 0, sign(ST_YMin(geom)) * -%g), %s
			FROM (SELECT *, row_number() OVER (ORDER BY truth) AS n, (SELECT max(greatest(truth, id)) FROM TABLE__served) AS top FROM TABLE_ WHERE %s) s`,
			0.001+r.random.Float64()/100, strings.Join(table.columns, ", "), r.someRows()))
	}
	statements = append(statements, "UPDATE TABLE_ SET loaded_at = loaded_at + interval '1 day'")
	if table.renumbered {
		order := seed.Pick(r.random, "truth", "md5(concat(truth, loaded_at))")
		statements = append(statements,
			"UPDATE TABLE_ t SET id = n FROM (SELECT truth, row_number() OVER (ORDER BY "+order+") AS n FROM TABLE_) s WHERE s.truth = t.truth")
	}
	return statements
}

// exceeded returns the limits that a table exceeds, by a join on the hidden column.
func (r *damageRun) exceeded(table *damagedTable) (found []string) {
	changed := "count(*) FILTER (WHERE b.loaded_at < a.loaded_at)"
	for _, column := range table.columns {
		changed += fmt.Sprintf(", count(*) FILTER (WHERE a.truth = b.truth AND a.%[1]s IS DISTINCT FROM b.%[1]s)", column)
	}
	var features, removed, added, moved, most int
	r.Must(r.db.QueryRow(r.T.Context(), fmt.Sprintf(`SELECT count(a.truth),
		count(*) FILTER (WHERE b.truth IS NULL OR (a.geom IS NOT NULL AND b.geom IS NULL)),
		count(*) FILTER (WHERE a.truth IS NULL),
		count(*) FILTER (WHERE ST_AsBinary(a.geom) <> ST_AsBinary(b.geom)), greatest(%s)
		FROM (SELECT * FROM %[2]s_served WHERE NOT (secret AND $1)) a FULL JOIN (SELECT * FROM %[2]s WHERE NOT (secret AND $1)) b ON a.truth = b.truth`,
		changed, table.name), table.filtered).Scan(&features, &removed, &added, &moved, &most))
	for key, count := range map[string]int{"removed": removed, "added": added, "moved": moved, "changed": most} {
		if count > allowed(table.limits[key], features) {
			found = append(found, fmt.Sprintf("%s %d of %d, limit %s", key, count, features, table.limits[key]))
		}
	}
	if b := table.bounds; b != nil {
		var located, all, outside int
		r.Must(r.db.QueryRow(r.T.Context(), `SELECT count(geom), count(*), count(*) FILTER (WHERE NOT ST_Intersects(geom, ST_MakeEnvelope($2, $3, $4, $5, 4326)))
			FROM `+table.name+` WHERE NOT (secret AND $1)`, table.filtered, b.west, b.south, b.east, b.north).Scan(&located, &all, &outside))
		if located < b.least || all > b.most || outside > 0 {
			found = append(found, fmt.Sprintf("%d features, %d with a geometry and %d outside, bounds %+v", all, located, outside, *b))
		}
	}
	return found
}

// looksRenumbered reports whether more than four features reappear unchanged under another id. That happens to features
// without a geometry, if a load gives them the values of their neighbours.
func (r *damageRun) looksRenumbered(table *damagedTable) bool {
	content := fmt.Sprintf("truth, row(ST_AsBinary(geom), %s)::text AS content", strings.Join(table.columns, ", "))
	var strays int
	r.Must(r.db.QueryRow(r.T.Context(), fmt.Sprintf(`WITH a AS (SELECT %[1]s FROM %[2]s_served WHERE NOT (secret AND $1)),
		b AS (SELECT %[1]s FROM %[2]s WHERE NOT (secret AND $1))
		SELECT count(*) FROM (TABLE a EXCEPT TABLE b) gone WHERE content IN (SELECT content FROM (TABLE b EXCEPT TABLE a) new)`,
		content, table.name), table.filtered).Scan(&strays))
	return strays > 4
}

// allowed follows the manual.
func allowed(limit string, features int) int {
	number, isPercent := strings.CutSuffix(limit, "%")
	value, err := strconv.Atoi(number)
	switch {
	case err != nil:
		return math.MaxInt
	case isPercent:
		return max(min(max(features/5, 1), 4), features*value/100)
	}
	return value
}

func (r *damageRun) round() {
	for _, table := range r.tables {
		table.damage = r.damage(table)
		load := "BEGIN; TRUNCATE TABLE_; INSERT INTO TABLE_ TABLE TABLE__served; " + strings.Join(table.damage, "; ") + "; COMMIT"
		r.SQL(strings.ReplaceAll("CREATE INDEX IF NOT EXISTS TABLE__truth ON TABLE__served (truth); "+load, "TABLE_", table.name))
	}
	var answer struct {
		Tables []struct{ Capture view.Capture }
	}
	taken := r.CLI("capture", "take", "-e", production, "-o", "json", "--timeout", "10m").Expect(r.T, 0)
	r.Must(json.Unmarshal([]byte(taken.Out), &answer))
	for _, one := range answer.Tables {
		at := slices.IndexFunc(r.tables, func(table *damagedTable) bool { return "gis:"+table.name == one.Capture.Table })
		r.judge(r.tables[at], one.Capture)
	}
}

func (r *damageRun) judge(table *damagedTable, c view.Capture) {
	exceeded := r.exceeded(table)
	atLimit := slices.ContainsFunc(c.Reasons, func(reason string) bool {
		return strings.Contains(reason, "; the limit is ") || strings.Contains(reason, " bounds.")
	})
	published := c.State == "Published"
	verdict := "shows a sign"
	switch {
	case len(exceeded) > 0 && published:
		r.T.Errorf("I29: %+v exceeds %q, and is published: %s", *table, exceeded, c.Summary)
	case len(exceeded) > 0:
		verdict = "exceeds"
	case published:
		verdict = "published"
	case atLimit && (table.renumbered || r.looksRenumbered(table)):
		verdict = "cannot be identified"
	case atLimit || len(c.Reasons) == 0:
		r.T.Errorf("%+v is within its limits, and is %s: %q", *table, c.State, c.Reasons)
	}
	r.verdicts[verdict]++
	if published {
		r.SQL(fmt.Sprintf("TRUNCATE %[1]s_served; INSERT INTO %[1]s_served TABLE %[1]s", table.name))
	}
}
