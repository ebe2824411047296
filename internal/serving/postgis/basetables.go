package postgis

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
)

// withBaseTables is a WITH clause that finds the relations that supply the rows of the table or view named $1, without
// locking any of them. It includes the parent of a partition, but not the partitions of a parent, of which there could
// be thousands. It omits tables that only a row-level security policy reads, because they contribute no rows.
const withBaseTables = `
WITH RECURSIVE relations(oid) AS (
  SELECT $1::text::pg_catalog.regclass::pg_catalog.oid
  UNION
  SELECT below.oid FROM relations r CROSS JOIN LATERAL (
    SELECT d.refobjid FROM pg_catalog.pg_rewrite w JOIN pg_catalog.pg_depend d
      ON d.classid = 'pg_catalog.pg_rewrite'::pg_catalog.regclass AND d.objid = w.oid
      AND d.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass
    WHERE w.ev_class = r.oid AND w.ev_type = '1'
    UNION ALL
    SELECT i.inhparent FROM pg_catalog.pg_inherits i WHERE i.inhrelid = r.oid
  ) below(oid)
), base AS (
  SELECT c.oid, c.relkind, c.relfilenode, pg_catalog.concat(n.nspname, '.', c.relname) COLLATE "C" AS name
  FROM relations JOIN pg_catalog.pg_class c USING (oid) JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p', 'f', 'v', 'm')
)`

// selectSource queries the fields of a capturefile.Source. It includes the relfilenode of each materialized view, so
// that a later capture can tell whether the view was refreshed. Every REFRESH changes the relfilenode, except for
// REFRESH CONCURRENTLY.
const selectSource = withBaseTables + `
SELECT pg_catalog.current_database()::text, ARRAY(SELECT name FROM base ORDER BY 1),
  ARRAY(SELECT pg_catalog.concat(oid, ' ', relfilenode) FROM base WHERE relkind = 'm' ORDER BY oid), ` + referencedTables

const selectForeignKeys = withBaseTables + `
SELECT ARRAY(SELECT name FROM base ORDER BY 1), ` + referencedTables

const referencedTables = `ARRAY(
  SELECT DISTINCT pg_catalog.concat(n.nspname, '.', c.relname) COLLATE "C" FROM base
  JOIN pg_catalog.pg_constraint k ON k.conrelid = base.oid AND k.contype = 'f'
  JOIN pg_catalog.pg_class c ON c.oid = k.confrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace ORDER BY 1)`

// sourceOf says where the rows of a table or view come from.
func sourceOf(ctx context.Context, q rowQuerier, t *table) (capturefile.Source, error) {
	found := capturefile.Source{Relation: t.schema + "." + t.name}
	err := q.QueryRow(ctx, selectSource, t.quoted).Scan(&found.Database, &found.BaseTables, &found.Materialized, &found.Referenced)
	return found, err
}

// ForeignKeys returns the tables that a layer's rows come from, and the tables that their foreign keys reference.
func (s *source) ForeignKeys(ctx context.Context, layer *model.Layer) (keys capturefile.ForeignKeys, err error) {
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return keys, err
	}
	err = s.inBackground(ctx, func(conn *session) error {
		return conn.QueryRow(ctx, selectForeignKeys, p.table.quoted).Scan(&keys.BaseTables, &keys.Referenced)
	})
	return keys, err
}
