package parser

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// dataSourceTypes returns the types of data sources that are known.
func dataSourceTypes() []string { return dataSourceTypesIn(model.NewestDialect) }

// dataSourceTypesIn returns the types that take a connection string, and the other file formats that a dialect reads.
func dataSourceTypesIn(dialect model.Dialect) []string {
	types := []string{model.TypePostgreSQL, model.TypeGeoPackage, model.TypeGeoJSON, model.TypeSQLite}
	for format := range fileformat.All() {
		if !format.InDataDirectory && dialect >= model.Dialect(format.Since) {
			types = append(types, format.Name)
		}
	}
	return types
}

// provider returns the type of data source for a provider of Honua.Server, or the name of a product that is not
// supported, or "".
func provider(name string) (known string, supported bool) {
	switch strings.ToLower(name) {
	case "postgis", "postgres", "npgsql", "pgsql":
		return model.TypePostgreSQL, true
	case "spatialite":
		return model.TypeSQLite, true
	case "gpkg":
		return model.TypeGeoPackage, true
	case "mysql", "mariadb":
		return "MySQL", false
	case "sqlserver", "mssql":
		return "SQL Server", false
	case "oracle", "duckdb", "mongodb", "bigquery", "snowflake", "redshift", "cosmosdb", "elasticsearch":
		return strings.ToLower(name), false
	}
	return "", false
}

// propertyType returns the type for a name, or "". Besides PropertyTypes it knows the names that .NET and SQL use.
func propertyType(spelling string) string {
	switch strings.ToLower(spelling) {
	case "string", "text", "varchar":
		return "string"
	case "integer", "int", "int32", "int64", "long", "short", "smallint", "bigint":
		return "integer"
	case "number", "float", "double", "decimal", "numeric", "real", "single":
		return "number"
	case "boolean", "bool":
		return "boolean"
	case "date":
		return "date"
	case "datetime", "date-time", "timestamp", "timestamptz", "datetimeoffset":
		return "datetime"
	case "time":
		return "time"
	case "uuid", "guid":
		return "uuid"
	case "json", "jsonb", "object":
		return "json"
	}
	return ""
}

// fieldType is like propertyType, and also knows the names of Honua.Server and Esri's software.
func fieldType(name string) string {
	switch strings.ToLower(name) {
	case "geometry", "geography", "esrifieldtypegeometry":
		return typeGeometry
	case "int16", "byte", "esrifieldtypeinteger", "esrifieldtypesmallinteger", "esrifieldtypebiginteger", "esrifieldtypeoid":
		return "integer"
	case "esrifieldtypedouble", "esrifieldtypesingle":
		return "number"
	case "esrifieldtypestring", "char", "nvarchar":
		return "string"
	case "esrifieldtypedate", "timestampoffset":
		return "datetime"
	case "esrifieldtypeguid", "esrifieldtypeglobalid":
		return "uuid"
	}
	return ""
}

// esriGeometry returns the geometry type for a name of Esri's software, or "".
func esriGeometry(name string) string {
	switch strings.ToLower(name) {
	case "polyline", "esrigeometrypolyline":
		return "LineString"
	case "multipolyline":
		return "MultiLineString"
	case "esrigeometrypoint":
		return "Point"
	case "esrigeometrymultipoint":
		return "MultiPoint"
	case "esrigeometrypolygon":
		return "Polygon"
	}
	return ""
}
