package postgis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// lockRetry is the pause before a locked table is checked again.
const lockRetry = 200 * time.Millisecond

// Check is like Probe, but reads a larger sample. It waits for a locked table, because a nightly load must not fail a
// deployment: until the context's deadline, or else for as long as a statement may take.
func (s *source) Check(ctx context.Context, layer *model.Layer) ([]geo.Finding, error) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(defaultStatementTimeout)
	}
	for {
		findings, err := s.examine(ctx, layer, checkBytes)
		if !isLocked(err) || time.Now().After(deadline) || !clock.Sleep(ctx, lockRetry) {
			return findings, err
		}
	}
}

// Probe compares a layer with the live table, and returns all differences at once. Only if there is no error, it also
// tries to read features.
func (s *source) Probe(ctx context.Context, layer *model.Layer) ([]geo.Finding, error) {
	return s.examine(ctx, layer, probeBytes)
}

// examine does the work of Check and Probe. Each of its statements unpacks rows of at most budget bytes.
func (s *source) examine(ctx context.Context, layer *model.Layer, budget int) ([]geo.Finding, error) {
	var findings []geo.Finding
	err := s.inBackground(ctx, func(conn *session) error {
		return s.readOnly(ctx, conn, func() (err error) {
			findings, err = s.checkTable(ctx, conn, layer, budget)
			return err
		})
	})
	if err != nil || slices.ContainsFunc(findings, isError) {
		return findings, err
	}
	err = s.tryQuery(ctx, layer, budget)
	if finding, refused := unreadable(layer, err); refused {
		findings = append(findings, finding)
		err = nil
	}
	return slices.Concat(s.warnings, findings, s.damaged.Findings(layer), s.altered.Findings(layer)), err
}

// checkTable compares the layer with the database's system catalog.
func (s *source) checkTable(ctx context.Context, conn *session, layer *model.Layer, budget int) ([]geo.Finding, error) {
	t, err := s.tables.load(ctx, conn, layer.Table)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return s.missingTable(ctx, conn, layer)
	}
	findings := t.check(layer)
	sampled, err := s.checkSample(ctx, conn, t, layer, budget)
	if finding, refused := unreadable(layer, err); refused {
		return append(findings, finding), nil
	}
	return append(findings, sampled...), err
}

// unreadable returns the finding for a statement that the database refused, unless the cause is likely to pass.
func unreadable(layer *model.Layer, err error) (geo.Finding, bool) {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || isAboutSession(answer) || isRecoveryConflict(err) || hasCode(err, codeQueryCanceled, codeLocked) {
		return geo.Finding{}, false
	}
	const format = "reading %q fails: %s (SQLSTATE %s); expected a table that can be queried"
	finding := geo.Finding{
		Code: geo.CodeTable, Message: fmt.Sprintf(format, layer.Table, answer.Message, answer.Code),
		Redacted: fmt.Sprintf(format, layer.Table, messageWithoutValues(answer), answer.Code),
	}
	if isForeign(answer) {
		finding.Message = finding.Redacted
	}
	return finding, true
}

func isError(f geo.Finding) bool { return !f.Warning }

// missingTable reports that the table does not exist, and suggests a similar name.
func (s *source) missingTable(ctx context.Context, conn *session, layer *model.Layer) ([]geo.Finding, error) {
	const selectNames = `SELECT n.nspname || '.' || c.relname FROM pg_catalog.pg_class c
JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
ORDER BY 1 LIMIT 200`
	rows, err := conn.Query(ctx, selectNames)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var names []string
	for rows.Next() {
		var name string
		if err := rows.Scan(&name); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return []geo.Finding{{Field: "table", Code: geo.CodeTable, Message: fmt.Sprintf(
		"found no table or view %q in the database%s", layer.Table, suggestTable(layer.Table, names))}}, nil
}

// suggestTable suggests a table of the same name in another schema, or else one with a similar name.
func suggestTable(wanted string, names []string) string {
	plain := model.TableNames(wanted)[0].Table
	for _, name := range names {
		if _, table, _ := strings.Cut(name, "."); strings.EqualFold(table, plain) {
			return fmt.Sprintf("; did you mean %q?", name)
		}
	}
	if !strings.Contains(wanted, ".") {
		wanted = "public." + wanted
	}
	return spelling.Suggest(wanted, names)
}

// check compares the layer with the table's columns, as the database's system catalog describes them.
func (t *table) check(layer *model.Layer) []geo.Finding {
	var findings []geo.Finding
	if !t.readable {
		return []geo.Finding{{Field: "table", Code: geo.CodeTable, Message: fmt.Sprintf(
			"the user may not read %q; expected the privilege SELECT on it, or on the columns of the layer", layer.Table)}}
	}
	if t.postgis == "" {
		findings = append(findings, geo.Finding{Field: "datasource", Code: geo.CodeGeometry,
			Message: "found a database without PostGIS; expected CREATE EXTENSION postgis in it"})
	}
	if t.postgis != "" && !t.usable {
		return []geo.Finding{{Field: "datasource", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"the user may not use PostGIS, so maps would fail; expected GRANT USAGE ON SCHEMA %s", quote(t.postgis))}}
	}
	if t.rowSecurity && !t.hasPolicy {
		findings = append(findings, geo.Finding{Field: "table", Code: geo.CodeTable, Warning: true, Message: fmt.Sprintf(
			"%q has row-level security but no policy for the user, so the layer is empty; expected CREATE POLICY", layer.Table)})
	}
	findings = append(findings, t.checkGeometry(layer)...)
	findings = append(findings, t.checkID(layer)...)
	for i, p := range layer.Properties {
		findings = append(findings, t.checkProperty(i, p)...)
	}
	if len(layer.Properties) == 0 {
		findings = append(findings, t.checkHidden(layer)...)
	}
	return findings
}

// checkHidden lists the columns that a layer without declared properties cannot show.
func (t *table) checkHidden(layer *model.Layer) []geo.Finding {
	var hidden []string
	for _, c := range t.columns {
		if c.natural() == "" && c.name != layer.GeometryColumn {
			hidden = append(hidden, fmt.Sprintf("%q (%s)", c.name, c.declared))
		}
	}
	if len(hidden) == 0 {
		return nil
	}
	return []geo.Finding{{Field: "properties", Code: geo.CodeHidden, Warning: true, Message: fmt.Sprintf(
		"columns of %q that features cannot show: %s", layer.Table, strings.Join(hidden, ", "))}}
}

// missing says that a table has no such column, or that the user may not read it.
func (t *table) missing(name, table string) string {
	if slices.Contains(t.denied, name) {
		return fmt.Sprintf("the user may not read column %q; expected GRANT SELECT (%s) ON %s", name, quote(name), t.quoted)
	}
	return fmt.Sprintf("found no column %q in %q%s", name, table, spelling.Suggest(name, t.columnNames()))
}

func (t *table) checkGeometry(layer *model.Layer) []geo.Finding {
	c := t.column(layer.GeometryColumn)
	if c == nil {
		return []geo.Finding{{Field: "geometryColumn", Code: geo.CodeGeometry, Message: t.missing(layer.GeometryColumn, layer.Table)}}
	}
	if !c.hasType("geometry", "geography") {
		return []geo.Finding{{Field: "geometryColumn", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"found column %q of type %s; expected geometry", c.name, c.declared)}}
	}
	var findings []geo.Finding
	if c.geometry != "Geometry" && !geo.FitsType(wkb.LinearType(c.geometry), layer.GeometryType) {
		findings = append(findings, wrongType(c.declared, layer))
	}
	if c.srid != 0 && c.srid != layer.SRID {
		findings = append(findings, wrongSRID(c.srid, layer))
	}
	return findings
}

func wrongType(found string, layer *model.Layer) geo.Finding {
	return geo.Finding{Field: "geometryType", Code: geo.CodeGeometry, Message: fmt.Sprintf(
		"column %q: found %s; expected %s", layer.GeometryColumn, found, layer.GeometryType)}
}

func wrongSRID(found int, layer *model.Layer) geo.Finding {
	return geo.Finding{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf(
		"column %q: found %d; expected %d", layer.GeometryColumn, found, layer.SRID)}
}

func (t *table) checkID(layer *model.Layer) []geo.Finding {
	name := t.idColumn(layer)
	if name == "" {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeID, Message: fmt.Sprintf(
			"found no primary key of one column in %q; expected one, or idColumn to name a unique column", layer.Table)}}
	}
	c := t.column(name)
	if c == nil {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeID, Message: t.missing(name, layer.Table)}}
	}
	if t.inherited {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeID, Warning: true, Message: fmt.Sprintf(
			"other tables inherit from %q, so column %q may repeat, and the layer gets slower from page to page", layer.Table, c.name)}}
	}
	if name == t.key {
		return nil
	}
	if c.natural() == "" || c.natural() == "json" {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeID, Message: fmt.Sprintf(
			"found column %q of type %s; expected a number, a text or a uuid", c.name, c.declared)}}
	}
	if !slices.Contains(t.unique, c.name) {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeID, Warning: true, Message: fmt.Sprintf(
			"column %q has no unique index of its own; expected unique ids. Otherwise the layer gets slower from page to page", c.name)}}
	}
	if !c.notNull {
		return []geo.Finding{{Field: "idColumn", Code: geo.CodeOrder, Warning: true, Message: fmt.Sprintf(
			"column %q may be null; expected NOT NULL. Otherwise the layer gets slower from page to page", c.name)}}
	}
	return nil
}

func (t *table) checkProperty(index int, p model.Property) []geo.Finding {
	c := t.column(p.Name)
	if c == nil {
		return []geo.Finding{{Field: fmt.Sprintf("properties[%d].name", index), Code: geo.CodeProperty,
			Message: t.missing(p.Name, t.name)}}
	}
	if !c.holds(p.Type) {
		return []geo.Finding{{Field: fmt.Sprintf("properties[%d].type", index), Code: geo.CodeProperty,
			Message: fmt.Sprintf("column %q: found %s; expected %s", p.Name, c.declared, p.Type)}}
	}
	return nil
}

func (t *table) columnNames() []string {
	names := make([]string, 0, len(t.columns))
	for _, c := range t.columns {
		names = append(names, c.name)
	}
	return names
}

// sampleRows is the number of rows that are read to learn what a column's type does not say.
const sampleRows = 1000

// The stored size of the rows that one statement of a check, or of a probe, may unpack.
const (
	checkBytes = 16 << 20
	probeBytes = 256 << 10
)

// checkSample reads some rows to learn what the column's type does not say: their types of geometries and reference systems,
// and whether metres are declared as degrees.
func (s *source) checkSample(ctx context.Context, conn *session, t *table, layer *model.Layer, budget int) ([]geo.Finding, error) {
	c := t.column(layer.GeometryColumn)
	id := t.column(t.idColumn(layer))
	if c == nil || id == nil || !c.hasType("geometry", "geography") || t.postgis == "" || !t.usable || !t.readable {
		return nil, nil
	}
	function := func(name string) string { return quote(t.postgis) + "." + name }
	// pg_column_size does not unpack a value. OFFSET 0 keeps the planner from unpacking it again for each use of the box.
	size := "pg_catalog.pg_column_size(" + c.quoted + ")"
	first := "SELECT " + id.quoted + asText + " AS id, " + c.quoted + " AS g, sum(" + size + ") OVER (ROWS UNBOUNDED PRECEDING) AS bytes FROM " +
		t.quoted + " AS t WHERE " + c.quoted + " IS NOT NULL LIMIT $1"
	g := "g" + t.geometryCast
	boxes := "SELECT id, " + function("ST_GeometryType") + "(" + g + ") AS kind, " + function("ST_SRID") + "(" + g + ") AS srid, " +
		function("Box3D") + "(" + g + ") AS b FROM (" + first + ") r WHERE bytes <= $2 OFFSET 0"
	west := function("ST_XMin") + "(b)"
	east := function("ST_XMax") + "(b)"
	south := function("ST_YMin") + "(b)"
	north := function("ST_YMax") + "(b)"
	degrees := t.mayBeDegrees("b")
	finite := "(" + west + " + " + east + " + " + south + " + " + north + ")" + asText +
		" NOT IN ('NaN', 'Infinity', '-Infinity')" // those have a warning of their own
	corner := func(v string) string { return ", coalesce((array_agg(" + v + " ORDER BY id))[1], 0)" }
	statement := "SELECT kind, srid, coalesce(" + degrees + ", false), coalesce(" + finite + ", false), count(*), coalesce(min(id), '')" +
		corner(west) + corner(south) + " FROM (" + boxes + ") s GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3, 4"
	rows, err := conn.Query(ctx, statement, sampleRows, budget)
	if err != nil {
		return nil, err
	}
	groups, err := pgx.CollectRows(rows, pgx.RowToStructByPos[sample])
	if err != nil {
		return nil, err
	}
	return t.checkGroups(c, layer, groups), nil
}

// sample is a group of rows that have the same kind of geometry.
type sample struct {
	Kind    string
	SRID    int
	Degrees bool // the coordinates can be longitudes and latitudes
	Finite  bool // and all of them are numbers
	Count   int
	ID      string  // of one row
	X, Y    float64 // of that row
}

func (t *table) checkGroups(c *column, layer *model.Layer, groups []sample) []geo.Finding {
	var findings []geo.Finding
	seen := 0
	right := 0
	placed := 0
	degrees := 0
	example := ""
	unset := !slices.ContainsFunc(groups, func(g sample) bool { return g.SRID != 0 }) // see systems
	for _, g := range groups {
		seen += g.Count
		if g.SRID != layer.SRID && !unset {
			continue
		}
		right += g.Count
		if !g.Finite {
			continue
		}
		if example == "" || (!g.Degrees && degrees == placed) { // better one that cannot be degrees
			example = fmt.Sprintf("position [%g, %g] in row %s", g.X, g.Y, g.ID)
		}
		placed += g.Count
		if g.Degrees {
			degrees += g.Count
		}
	}
	told := make(map[string]bool)
	for _, g := range groups {
		name := strings.TrimPrefix(g.Kind, "ST_")
		if c.geometry == "Geometry" && !geo.FitsType(wkb.LinearType(name), layer.GeometryType) && !told["type"] {
			findings = append(findings, wrongType(name, layer))
			told["type"] = true
		}
		if c.srid == 0 && g.SRID != layer.SRID && !told["srid"] {
			one := wrongSRID(g.SRID, layer)
			switch {
			case unset:
				one.Warning = true
				one.Message = fmt.Sprintf("column %q names no CRS; the layer's is taken, %d", c.name, layer.SRID)
			case right > 0: // the others are converted, or shown without a geometry
				one.Warning = true
				one.Redacted = one.Message + fmt.Sprintf(", as in %d of %d rows that were read", right, seen)
				one.Message = one.Redacted + "; the first other one is " + g.ID
			}
			findings = append(findings, one)
			told["srid"] = true
		}
	}
	system, _ := projection.ByCode(layer.SRID) // the database may know others
	for _, f := range projection.CheckUnits(layer.SRID, system, placed, degrees, example) {
		const format = "column %q: %s. ST_SetSRID declares a system, and ST_Transform converts to it"
		f.Message = fmt.Sprintf(format, c.name, f.Message)
		f.Redacted = fmt.Sprintf(format, c.name, f.Redacted)
		findings = append(findings, f)
	}
	return findings
}

// tryQuery reads features. This finds problems that the database's system catalog does not show, such as a view that fails, a
// reference system that the database does not know, or geometries that cannot be converted. It reads many features only
// if mayRead allows it.
func (s *source) tryQuery(ctx context.Context, layer *model.Layer, budget int) error {
	if err := s.recheck(ctx, layer); err != nil {
		return err
	}
	begun := time.Now()
	rows, rested := s.tables.mayRead(layer, begun)
	if rested {
		var err error
		rows, err = s.rowsWithin(ctx, layer, budget)
		if err != nil {
			return err
		}
		defer s.tables.hasRead(layer, begun, min(rows, 2))
	}
	if rows == 0 {
		return nil
	}
	_, err := s.Query(ctx, layer, geo.Query{Limit: rows - 1}, func([]byte) error { return nil }) // a page reads one row ahead
	return err
}

// rowsWithin returns how many of a layer's first rows may be read, up to one more than sampleRows.
func (s *source) rowsWithin(ctx context.Context, layer *model.Layer, budget int) (rows int, err error) {
	err = s.withConnection(ctx, layer, func(conn *session, t *table) error {
		p, err := t.mappingFor(layer)
		if err != nil {
			return err
		}
		st := newStatement()
		st.add("SELECT coalesce(min(n) - 1, ", strconv.Itoa(sampleRows+1), ") FROM (SELECT count(*) OVER w AS n, sum(size) OVER w AS bytes FROM (SELECT ")
		st.add("coalesce(pg_catalog.pg_column_size(", p.quoted(p.geometry), "), 0)::int8")
		for _, shown := range p.properties {
			st.add(" + coalesce(pg_catalog.pg_column_size(", p.quoted(shown.column), "), 0)")
		}
		st.add(" AS size")
		p.addFrom(st)
		st.add(" ORDER BY ", p.quoted(p.id), " LIMIT ", strconv.Itoa(sampleRows+1), ") r WINDOW w AS (ROWS UNBOUNDED PRECEDING)) s WHERE bytes > ")
		st.bind(int64(budget), "::int8")
		st.results = p.formats[:1]
		rows, err = s.count(ctx, conn, st)
		return err
	})
	return max(rows, 0), err
}
