package postgis

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// selectDefinition lists the SQL that decides which rows a relation gives: the views that it is made of, and the row-level
// security of the tables below them. It leaves out the names of views and policies, and tables without row-level security,
// so that a load may recreate them.
//
// A view reads with the rights of its owner, unless it is a security invoker. That matters only for row-level security.
const selectDefinition = `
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
), parts(part) AS (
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

// definitionOf returns a digest of the SQL that decides which rows a table or view gives.
func definitionOf(ctx context.Context, q rowQuerier, t *table) (string, error) {
	var parts []string
	if err := q.QueryRow(ctx, selectDefinition, t.quoted).Scan(&parts); err != nil {
		return "", err
	}
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(parts) // strings always have JSON
	return hex.EncodeToString(sum.Sum(nil)), nil
}
