package postgis

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
)

// withTree is a WITH clause that starts at the table or view named $1, and finds all relations that affect which rows it
// returns: the views that it is built from, their underlying tables, and any relation that the row-level security
// policies of those tables read.
const withTree = `
WITH RECURSIVE relations(oid) AS (
  SELECT $1::text::pg_catalog.regclass::pg_catalog.oid
  UNION
  SELECT d.refobjid FROM relations r
  CROSS JOIN LATERAL (
    SELECT 'pg_catalog.pg_rewrite'::pg_catalog.regclass, w.oid FROM pg_catalog.pg_rewrite w WHERE w.ev_class = r.oid AND w.ev_type = '1'
    UNION ALL
    SELECT 'pg_catalog.pg_policy'::pg_catalog.regclass, p.oid FROM pg_catalog.pg_policy p WHERE p.polrelid = r.oid AND p.polcmd IN ('r', '*')
  ) o(classid, objid)
  JOIN pg_catalog.pg_depend d ON d.classid = o.classid AND d.objid = o.objid AND d.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass
), tree AS (
  SELECT c.*, pg_catalog.bool_or(c.relrowsecurity) OVER () AS secured FROM relations JOIN pg_catalog.pg_class c USING (oid)
)`

// selectSQL describes the relations that withTree finds: it returns the SQL text of each view, and the row-level
// security settings of each table. It omits the names of views and policies, and omits tables without row-level
// security, so a load script can drop and recreate those objects without changing the result. Honua stores a digest of
// the result in its replicated state, so the query's output format must not change. The query takes locks:
// pg_get_viewdef locks every table that a view references, even for a materialized view.
//
// A view reads with the privileges of its owner, unless it has security_invoker set. That affects the rows only under
// row-level security, so the owner and this option are included only if one of the tables has row-level security.
const selectSQL = withTree + `, parts(part) AS (
  SELECT pg_catalog.concat('view ', pg_catalog.pg_get_viewdef(oid), CASE WHEN secured THEN pg_catalog.concat(
           ' owner ', pg_catalog.pg_get_userbyid(relowner), ' invoker ', EXISTS (
             SELECT FROM pg_catalog.pg_options_to_table(reloptions) WHERE option_name = 'security_invoker' AND option_value::boolean)) END)
  FROM tree WHERE relkind IN ('v', 'm')
  UNION ALL
  SELECT pg_catalog.concat('security owner ', pg_catalog.pg_get_userbyid(t.relowner), ' forced ', t.relforcerowsecurity, ' policies ', ARRAY(
           SELECT pg_catalog.concat(p.polpermissive, ' ', ARRAY(
                    SELECT CASE r WHEN 0 THEN 'public' ELSE pg_catalog.pg_get_userbyid(r)::text END COLLATE "C"
                    FROM pg_catalog.unnest(p.polroles) r ORDER BY 1), ' ', pg_catalog.pg_get_expr(p.polqual, p.polrelid)) COLLATE "C"
           FROM pg_catalog.pg_policy p WHERE p.polrelid = t.oid AND p.polcmd IN ('r', '*') ORDER BY 1))
  FROM tree t WHERE t.relrowsecurity
)
SELECT ARRAY(SELECT part COLLATE "C" FROM parts ORDER BY 1)`

// selectSystemCatalog returns two lists without locking any table. The first has the same information as selectSQL, in the internal
// form of the system catalog. The second says which row-level security policies of each table apply to the reading role and to
// the owners of the views. A GRANT or ALTER ROLE can change the second list without changing any view or policy.
const selectSystemCatalog = withTree + `, roles(label, oid) AS (
  SELECT 'reader', oid FROM pg_catalog.pg_roles WHERE rolname = CURRENT_USER
  UNION
  SELECT pg_catalog.concat('owner ', pg_catalog.pg_get_userbyid(relowner)), relowner FROM tree WHERE relkind IN ('v', 'm')
)
SELECT ARRAY(
  SELECT pg_catalog.concat_ws(' ', t.oid::pg_catalog.regclass, pg_catalog.pg_get_userbyid(t.relowner), t.reloptions,
           t.relrowsecurity, t.relforcerowsecurity,
           ARRAY(SELECT w.ev_action::text FROM pg_catalog.pg_rewrite w WHERE w.ev_class = t.oid AND w.ev_type = '1'),
           ARRAY(SELECT pg_catalog.concat(p.polpermissive, p.polroles, p.polqual::text) COLLATE "C"
                 FROM pg_catalog.pg_policy p WHERE p.polrelid = t.oid AND p.polcmd IN ('r', '*') ORDER BY 1)) COLLATE "C"
  FROM tree t ORDER BY 1
), ARRAY(
  SELECT pg_catalog.concat(r.label, ' ', CASE
           WHEN a.rolsuper OR a.rolbypassrls THEN 'bypasses'
           WHEN NOT t.relforcerowsecurity AND pg_catalog.pg_has_role(r.oid, t.relowner, 'USAGE') THEN 'bypasses'
           ELSE ARRAY(
             SELECT pg_catalog.concat(p.polpermissive, ' ', ARRAY(
                      SELECT CASE g WHEN 0 THEN 'public' ELSE pg_catalog.pg_get_userbyid(g)::text END COLLATE "C"
                      FROM pg_catalog.unnest(p.polroles) g ORDER BY 1)) COLLATE "C"
             FROM pg_catalog.pg_policy p WHERE p.polrelid = t.oid AND p.polcmd IN ('r', '*') AND EXISTS (
               SELECT FROM pg_catalog.unnest(p.polroles) g
               WHERE CASE g WHEN 0 THEN true ELSE pg_catalog.pg_has_role(r.oid, g, 'USAGE') END)
             ORDER BY 1)::text END) COLLATE "C"
  FROM tree t CROSS JOIN roles r JOIN pg_catalog.pg_roles a ON a.oid = r.oid WHERE t.relrowsecurity ORDER BY 1
)`

// definitionOf returns the digests of the views and policies that determine which rows t returns. conn must be in a transaction.
func definitionOf(ctx context.Context, conn *session, t *table, request capturefile.Request) (capturefile.Definition, error) {
	var stored, effects []string
	if err := conn.QueryRow(ctx, selectSystemCatalog, t.quoted).Scan(&stored, &effects); err != nil {
		return capturefile.Definition{}, err
	}
	definition := capturefile.Definition{SystemCatalog: digestOf(stored), Effects: digestOf(effects)}
	if definition.SystemCatalog == request.Known.SystemCatalog && request.Known.SQL != "" {
		definition.SQL = request.Known.SQL
		return definition, nil
	}
	var err error
	definition.SQL, err = printDefinition(ctx, conn, t, request.SkipLockedSQL)
	return definition, err
}

// printDefinition runs selectSQL, and returns the digest of its result. If skipLocked is set, it returns "" instead of
// waiting for a locked table. It runs the query in a savepoint and rolls that back, to release the query's locks at once.
// For a materialized view, those locks would otherwise block loads into the view's base tables until the capture has read
// all rows.
func printDefinition(ctx context.Context, conn *session, t *table, skipLocked bool) (string, error) {
	begin := "SAVEPOINT definition"
	if skipLocked {
		begin += "; SET LOCAL lock_timeout = 1" // milliseconds: there is no NOWAIT for these locks
	}
	if _, err := conn.pg().Exec(ctx, begin).ReadAll(); err != nil {
		return "", err
	}
	var parts []string
	digest := ""
	err := conn.QueryRow(ctx, selectSQL, t.quoted).Scan(&parts)
	switch {
	case err == nil:
		digest = digestOf(parts)
	case !skipLocked || !hasCode(err, codeLocked):
		return "", err
	}
	return digest, conn.exec(ctx, "ROLLBACK TO SAVEPOINT definition")
}

// digestOf returns the SHA-256 of the given parts, encoded as JSON. Clusters compare it with stored digests, so the
// encoding must stay the same as in 0.8.0. TestDigestOfADefinitionIsPinned checks that.
func digestOf(parts []string) string {
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(parts) // strings always have JSON
	return hex.EncodeToString(sum.Sum(nil))
}
