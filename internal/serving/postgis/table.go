package postgis

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/model"
)

// table is a table or view as the database's system catalog describes it. It is immutable, except the cache of mappings.
type table struct {
	schema, name string
	kind         string // pg_class.relkind
	columns      []column
	key          string   // the column of the primary key; empty if there is none or it has several columns
	unique       []string // columns with a unique index of their own
	rows         float64  // the database's estimate for tables; 0 if there is none
	bytes        int64    // size of the rows without long values; -1 if unknown
	small        bool     // counting the rows takes almost no time
	readable     bool     // the user may SELECT at least one column
	denied       []string // columns that the user may not SELECT; they are not among the columns
	postgis      string   // schema of the extension; empty if it is not installed
	settled      bool     // the rows that this node sees change only with transactions of this server
	inherited    bool     // other tables inherit from it, and neither its indexes nor its constraints cover their rows
	usable       bool     // the user has USAGE on the schema of PostGIS
	rowSecurity  bool     // row-level security applies to the user
	wasSecured   bool     // it applied at some time when this source looked
	hasPolicy    bool     // a policy lets the user see rows
	encoding     serverEncoding
	loaded       time.Time

	quoted       string   // schema and name as identifiers
	functions    string   // prefix of the names of PostGIS's functions
	operators    string   // prefix of PostGIS's operators, which a closing parenthesis must follow
	geometryCast string   // the cast to PostGIS's type of geometries
	mappings     sync.Map // of *mapping, by *model.Layer
}

// column is a column of the live table.
type column struct {
	name         string
	quoted       string // name as a quoted identifier, with the row's alias
	typeName     string // name in pg_type; for a domain, that of its base type
	cast         string // the same type in SQL, with its schema
	category     string // pg_type.typcategory
	declared     string // the column's type as SQL writes it, for messages
	notNull      bool
	spatialIndex bool
	generated    bool   // an identity column, or one whose default is a sequence or a new UUID
	scale        int    // of numeric; -1 if none is declared
	digits       int    // of numeric; 0 if none are declared
	geometry     string // from a geometry column's type modifier, such as Point or Geometry; without Z and M
	srid         int    // from a geometry column's type modifier; 0 if there is none
}

func (t *table) column(name string) *column {
	for i := range t.columns {
		if t.columns[i].name == name {
			return &t.columns[i]
		}
	}
	return nil
}

// smallBytes is the size of a table up to which its rows are counted for every page, which takes about a millisecond.
const smallBytes = 4 << 20

// selectTable finds a table, view, materialized view or foreign table. Names are passed as values and must match exactly.
const selectTable = `
SELECT c.oid::int8, n.nspname::text, c.relname::text, has_any_column_privilege(c.oid, 'SELECT'), c.relkind::text,
       CASE WHEN c.relkind IN ('r', 'm') AND NOT k.inherited THEN pg_relation_size(c.oid) ELSE -1 END,
       CASE WHEN c.relkind IN ('r', 'm') AND NOT k.inherited THEN c.reltuples::float8 ELSE 0 END,
       coalesce(en.nspname::text, ''),
       c.relkind IN ('r', 'p', 'm') AND NOT c.relrowsecurity AND NOT EXISTS (
         WITH RECURSIVE parts(oid) AS (
           SELECT c.oid UNION SELECT i.inhrelid FROM pg_catalog.pg_inherits i JOIN parts ON parts.oid = i.inhparent
         )
         SELECT FROM parts JOIN pg_catalog.pg_class part ON part.oid = parts.oid WHERE part.relkind = 'f'),
       k.inherited, coalesce(pg_catalog.has_schema_privilege(en.oid, 'USAGE'), true), pg_catalog.row_security_active(c.oid),
       EXISTS (SELECT FROM pg_catalog.pg_policy p, pg_catalog.unnest(p.polroles) r
               WHERE p.polrelid = c.oid AND p.polpermissive AND p.polcmd IN ('r', '*')
                 AND CASE r WHEN 0 THEN true ELSE pg_catalog.pg_has_role(r, 'USAGE') END),
       pg_catalog.getdatabaseencoding()::text
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
CROSS JOIN LATERAL (SELECT c.relkind <> 'p' AND EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE inhparent = c.oid)) k(inherited)
LEFT JOIN pg_catalog.pg_namespace en ON en.oid = (SELECT extnamespace FROM pg_catalog.pg_extension WHERE extname = 'postgis')
WHERE c.relname = $2::text AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
  AND CASE WHEN $1::text = '' THEN pg_catalog.pg_table_is_visible(c.oid) ELSE n.nspname = $1::text END`

// selectColumns reads the columns in their order. For domains, which can be based on other domains, it finds the base
// type. The type modifier of a geometry is decoded here, because PostGIS may not be installed: gserialized_typmod.c has
// the type in bits 2 to 7 and the SRID in bits 8 to 28.
//
// From PostgreSQL 18 on, attnotnull is also set for a constraint that is not validated. A geography is searched as a
// geometry, so only an index on the expression of mapping.shape helps.
const selectColumns = `
WITH RECURSIVE types AS (
  SELECT a.attnum, a.atttypid AS oid, a.atttypmod AS typmod FROM pg_catalog.pg_attribute a
  WHERE a.attrelid = $1::int8::oid AND a.attnum > 0 AND NOT a.attisdropped
  UNION ALL
  SELECT b.attnum, d.typbasetype, CASE WHEN d.typtypmod >= 0 THEN d.typtypmod ELSE b.typmod END
  FROM types b JOIN pg_catalog.pg_type d ON d.oid = b.oid AND d.typtype = 'd'
)
SELECT a.attname::text, t.typname::text, t.typcategory::text, pg_catalog.format('%I.%I', n.nspname, t.typname),
       format_type(a.atttypid, a.atttypmod),
       a.attnotnull AND NOT EXISTS (SELECT FROM pg_catalog.pg_constraint k WHERE k.conrelid = a.attrelid AND k.contype = 'n'
                                      AND NOT k.convalidated AND a.attnum = ANY (k.conkey)),
       b.typmod, coalesce(i.indisprimary, false), coalesce(i.indisunique, false),
       pg_catalog.has_column_privilege($1::int8::oid, a.attnum, 'SELECT'),
       t.typname IN ('geometry', 'geography') AND EXISTS (
         SELECT FROM pg_catalog.pg_index x JOIN pg_catalog.pg_class ic ON ic.oid = x.indexrelid
         JOIN pg_catalog.pg_am m ON m.oid = ic.relam AND m.amname IN ('gist', 'spgist', 'brin')
         WHERE x.indrelid = a.attrelid AND x.indisvalid AND CASE t.typname WHEN 'geometry' THEN a.attnum = ANY (x.indkey) ELSE
           pg_catalog.strpos(pg_catalog.pg_get_indexdef(x.indexrelid, 1, true), pg_catalog.quote_ident(a.attname) || '::') > 0 AND
           (pg_catalog.pg_get_indexdef(x.indexrelid, 1, true) ~ 'st_shiftlongitude') <> ((b.typmod >> 2) & 63 = 1) END),
       a.attidentity <> '' OR EXISTS (
         SELECT FROM pg_catalog.pg_attrdef d WHERE d.adrelid = a.attrelid AND d.adnum = a.attnum
           AND pg_catalog.pg_get_expr(d.adbin, d.adrelid) ~ '^([a-z_]+[.])?(nextval[(].*|(gen_random_uuid|uuidv[47]|uuid_generate_v[147](mc)?)[(])[)]$')
FROM pg_catalog.pg_attribute a
JOIN types b ON b.attnum = a.attnum
JOIN pg_catalog.pg_type t ON t.oid = b.oid AND t.typtype <> 'd'
JOIN pg_catalog.pg_namespace n ON n.oid = t.typnamespace
LEFT JOIN LATERAL (
  SELECT bool_or(x.indisprimary) AS indisprimary, bool_or(x.indisunique) AS indisunique FROM pg_catalog.pg_index x
  WHERE x.indrelid = a.attrelid AND x.indisunique AND x.indisvalid AND x.indnkeyatts = 1 AND x.indkey[0] = a.attnum
    AND x.indpred IS NULL
) i ON true
WHERE a.attrelid = $1::int8::oid
ORDER BY a.attnum`

// rowQuerier is the part of a session that reads rows.
type rowQuerier interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// describe finds a table, or returns nil if there is none of that name. If the name has no schema, it searches the given
// schemas, or the server's search path if none are given.
func describe(ctx context.Context, q rowQuerier, name string, schemas []string) (*table, error) {
	t := &table{loaded: time.Now()}
	var oid int64
	var encoding string
	err := pgx.ErrNoRows
	for _, candidate := range candidates(name, schemas) {
		err = q.QueryRow(ctx, selectTable, candidate.Schema, candidate.Table).Scan(&oid, &t.schema, &t.name, &t.readable, &t.kind,
			&t.bytes, &t.rows, &t.postgis, &t.settled, &t.inherited, &t.usable, &t.rowSecurity, &t.hasPolicy, &encoding)
		if !errors.Is(err, pgx.ErrNoRows) {
			break
		}
	}
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	t.quoted = quote(t.schema, t.name)
	t.functions = quote(t.postgis) + "."
	t.operators = " OPERATOR(" + t.functions
	t.geometryCast = "::" + t.functions + "geometry"
	t.encoding = encodingNamed(encoding)
	t.small = t.bytes >= 0 && t.bytes <= smallBytes
	rows, err := q.Query(ctx, selectColumns, oid)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		if err := t.addColumn(rows); err != nil {
			return nil, err
		}
	}
	rows.Close()
	if err := rows.Err(); err != nil || t.kind != "m" {
		return t, err
	}
	return t, t.findNulls(ctx, q)
}

// findNulls finds out which unique columns of a materialized view have no nulls. Such a view cannot have NOT NULL, but its
// rows change only when it is refreshed. The unique index shows nulls quickly.
func (t *table) findNulls(ctx context.Context, q rowQuerier) error {
	if !t.readable {
		return nil
	}
	for _, name := range t.unique {
		c := t.column(name)
		var nulls bool
		if err := q.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+t.quoted+" AS t WHERE "+c.quoted+" IS NULL)").Scan(&nulls); err != nil {
			if isRefused(err) {
				continue // the view has never been filled
			}
			return err
		}
		c.notNull = !nulls
	}
	return nil
}

// candidates returns the tables that a name can mean, the most likely one first.
func candidates(name string, schemas []string) []model.TableName {
	var all []model.TableName
	for _, one := range model.TableNames(name) {
		if one.Schema != "" || len(schemas) == 0 {
			all = append(all, one)
			continue
		}
		for _, schema := range schemas {
			all = append(all, model.TableName{Schema: schema, Table: one.Table})
		}
	}
	return all
}

func (t *table) addColumn(rows pgx.Rows) error {
	var c column
	var modifier int32
	var primary, unique, readable bool
	err := rows.Scan(&c.name, &c.typeName, &c.category, &c.cast, &c.declared, &c.notNull, &modifier, &primary, &unique, &readable,
		&c.spatialIndex, &c.generated)
	if err != nil {
		return err
	}
	if primary {
		t.key = c.name
	}
	if !readable {
		t.denied = append(t.denied, c.name)
		return nil
	}
	c.quoted = rowName + quote(c.name)
	c.readModifier(modifier)
	c.notNull = c.notNull && !t.inherited
	t.columns = append(t.columns, c)
	if unique && !t.inherited {
		t.unique = append(t.unique, c.name)
	}
	return nil
}

// readModifier decodes a type modifier.
func (c *column) readModifier(modifier int32) {
	c.scale = -1
	switch c.typeName {
	case "numeric":
		if modifier >= 4 {
			c.digits = int(modifier-4) >> 16
			c.scale = int(modifier-4) & 0x7ff // numeric.c; a negative scale counts as none
			if c.scale > 1000 {
				c.scale = 0
			}
		}
	case "geometry", "geography":
		c.geometry = "Geometry"
		if modifier < 0 {
			return
		}
		c.geometry = geometryName(int(modifier>>2) & 0x3f)
		// The SRID is a signed number of 21 bits.
		c.srid = int(modifier&0x0fffff00-modifier&0x10000000) >> 8
	}
}

// geometryName returns the name for PostGIS's number of a geometry type (liblwgeom.h).
func geometryName(number int) string {
	names := []string{
		"Geometry", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon",
		"GeometryCollection", "CircularString", "CompoundCurve", "CurvePolygon", "MultiCurve", "MultiSurface",
		"PolyhedralSurface", "Triangle", "Tin",
	}
	if number >= len(names) {
		return "an unknown type"
	}
	return names[number]
}
