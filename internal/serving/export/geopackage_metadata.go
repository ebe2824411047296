package export

import (
	"database/sql"
	"encoding/xml"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

const (
	standardURL  = "http://www.geopackage.org/spec130/"
	addExtension = "INSERT INTO gpkg_extensions VALUES (?, ?, ?, ?, ?)"

	// Clause 2.3 of the standard.
	extensionsTable = `CREATE TABLE gpkg_extensions (table_name TEXT, column_name TEXT, extension_name TEXT NOT NULL,
  definition TEXT NOT NULL, scope TEXT NOT NULL, UNIQUE (table_name, column_name, extension_name))`

	// Annex F.8.
	metadataTables = `
CREATE TABLE gpkg_metadata (id INTEGER PRIMARY KEY NOT NULL, md_scope TEXT NOT NULL DEFAULT 'dataset',
  md_standard_uri TEXT NOT NULL, mime_type TEXT NOT NULL DEFAULT 'text/xml', metadata TEXT NOT NULL DEFAULT '');
CREATE TABLE gpkg_metadata_reference (reference_scope TEXT NOT NULL, table_name TEXT, column_name TEXT,
  row_id_value INTEGER, timestamp DATETIME NOT NULL DEFAULT (strftime('%Y-%m-%dT%H:%M:%fZ','now')),
  md_file_id INTEGER NOT NULL REFERENCES gpkg_metadata(id), md_parent_id INTEGER REFERENCES gpkg_metadata(id))`

	// Annex F.9.
	schemaTables = `
CREATE TABLE gpkg_data_columns (table_name TEXT NOT NULL, column_name TEXT NOT NULL, name TEXT, title TEXT,
  description TEXT, mime_type TEXT, constraint_name TEXT, PRIMARY KEY (table_name, column_name), UNIQUE (table_name, name));
CREATE TABLE gpkg_data_column_constraints (constraint_name TEXT NOT NULL, constraint_type TEXT NOT NULL, value TEXT,
  min NUMERIC, min_is_inclusive BOOLEAN, max NUMERIC, max_is_inclusive BOOLEAN, description TEXT,
  UNIQUE (constraint_name, constraint_type, value))`
)

// extension returns the statements that create and register the tables of an extension.
func extension(name, create string, tables ...string) []statement {
	all := []statement{query(create)}
	for _, table := range tables {
		all = append(all, query(addExtension, table, nil, "gpkg_"+name, standardURL+"#extension_"+name, "read-write"))
	}
	return all
}

// layerMetadata returns the statements that store the title, licence and attribution as GDAL's metadata of the layer.
func (g *GeoPackage) layerMetadata() []statement {
	var document strings.Builder
	document.WriteString("<GDALMultiDomainMetadata><Metadata>")
	items := g.layer.metadataItems()
	delete(items, "DESCRIPTION") // GDAL takes it from gpkg_contents
	for _, key := range slices.Sorted(maps.Keys(items)) {
		document.WriteString(`<MDI key="` + key + `">`)
		_ = xml.EscapeText(&document, []byte(items[key])) // writing to memory cannot fail
		document.WriteString("</MDI>")
	}
	document.WriteString("</Metadata></GDALMultiDomainMetadata>")
	return append(extension("metadata", metadataTables, "gpkg_metadata", "gpkg_metadata_reference"),
		query("INSERT INTO gpkg_metadata VALUES (1, 'dataset', 'http://gdal.org', 'text/xml', ?)", document.String()),
		query("INSERT INTO gpkg_metadata_reference SELECT 'table', table_name, NULL, NULL, last_change, 1, NULL FROM gpkg_contents"))
}

// columnMetadata returns the statements that store the aliases and descriptions of the columns, if any has one.
func (g *GeoPackage) columnMetadata() []statement {
	var rows []statement
	used := map[string]bool{"": true}
	for i, p := range g.layer.Properties {
		alias := p.Alias()
		if alias == "" && p.Description == "" {
			continue
		}
		// GDAL reads the alias from `name`, which has to be unique. A repeated alias is only in `title`.
		name := sql.NullString{String: alias, Valid: !used[alias]}
		used[alias] = true
		rows = append(rows, query("INSERT INTO gpkg_data_columns VALUES (?, ?, ?, nullif(?, ''), nullif(?, ''), NULL, NULL)",
			g.table, g.columns[i], name, alias, p.Description))
	}
	if rows == nil {
		return nil
	}
	return append(extension("schema", schemaTables, "gpkg_data_columns", "gpkg_data_column_constraints"), rows...)
}

// countTable is where GDAL looks for the number of features. Without it, GDAL reads the whole table to count them.
const countTable = "CREATE TABLE gpkg_ogr_contents (table_name TEXT NOT NULL PRIMARY KEY, feature_count INTEGER DEFAULT NULL)"

// featureCount returns the statements that store the number of features, and keep it current when the file is edited.
// GDAL knows the triggers by their names.
func (g *GeoPackage) featureCount() []statement {
	trigger := func(event string, change int) statement {
		return query(fmt.Sprintf(
			"CREATE TRIGGER %s AFTER %s ON %s BEGIN "+
				"UPDATE gpkg_ogr_contents SET feature_count = feature_count %+d WHERE table_name = '%s'; END",
			stored.Quote("trigger_"+event+"_feature_count_"+g.table), event, stored.Quote(g.table),
			change, strings.ReplaceAll(g.table, "'", "''")))
	}
	return []statement{
		query("INSERT INTO gpkg_ogr_contents VALUES (?, ?)", g.table, g.count), trigger("insert", +1), trigger("delete", -1),
	}
}
