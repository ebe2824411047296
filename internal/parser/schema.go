package parser

import "github.com/honua-io/honua-gitops/internal/model"

// Schema is a JSON Schema, draft 2020-12, for editors. Unknown properties are allowed, because the parser keeps them.
type Schema = map[string]any

// SchemaDraft is the value of $schema in every schema.
const SchemaDraft = "https://json-schema.org/draft/2020-12/schema"

func typed(kind string) Schema   { return Schema{"type": kind} }
func listOf(items Schema) Schema { return Schema{"type": "array", "items": items} }

// suggested are words that an editor offers; the parser knows other spellings of them.
func suggested(words []string) Schema {
	return Schema{"anyOf": []any{Schema{"enum": words}, Schema{"type": "string"}}}
}

// object describes an object with the names that the parser knows. A name without a type is a text.
func object(names []string, types Schema, required ...string) Schema {
	properties := Schema{}
	for _, name := range names {
		properties[name] = typed("string")
		if known, ok := types[name]; ok {
			properties[name] = known
		}
	}
	s := Schema{"type": "object", "properties": properties}
	if len(required) > 0 {
		s["required"] = required
	}
	return s
}

// MetadataSchema describes metadata.json.
func MetadataSchema() Schema {
	n := namesOf(model.NewestDialect)
	property := object(append(n.property, "alias", "description", epochKey, formatKey, timeZoneKey), Schema{
		"type": suggested(model.PropertyTypes()), "dataType": suggested(model.PropertyTypes()), epochKey: suggested(model.EpochUnits()),
	}, "name")
	license := Schema{"type": []string{"string", "object"}}
	about := withInfo(object([]string{"title", "description", "license", "attribution", "language"}, Schema{"license": license}), "title", "description")
	zoom := Schema{"type": "integer", "minimum": 0, "maximum": model.LastZoom}
	layer := object(append(n.layer, "keywords", "time", "crs"), Schema{
		"keywords":     listOf(typed("string")),
		"geometryType": suggested(model.GeometryTypes()), "srid": Schema{"type": "integer", "minimum": 0, "maximum": model.MaxSRID},
		"properties": listOf(property), "fields": listOf(property), "bbox": listOf(typed("number")), "enabled": typed("boolean"),
		"storage": typed("object"), "extent": typed("object"), "query": typed("object"), "sqlView": typed("object"), "license": license,
		"access": suggested(accessValues()), "checks": listOf(checkSchema()), model.ExpectedChangesKey: expectedChangesSchema(),
		"rowSecurity": suggested([]string{model.RowSecurityNone}), "minZoom": zoom, "maxZoom": zoom, ChangeLimitsKey: changeLimitsSchema(),
		"time": object(timeKeys(), nil), "crs": listOf(Schema{"type": []string{"integer", "string"}}),
	}, "id")
	layer = withInfo(layer, "title", "description", "keywords", "properties")
	service := object(n.service, Schema{"layers": listOf(layer), "enabled": typed("boolean"), "ogc": typed("object"), "license": license, "access": suggested(accessValues())}, "id")
	service = withInfo(service, "properties")
	return object(append(n.metadata, "catalog", "datasources"), Schema{
		"catalog": about, "datasources": listOf(dataSourceSchema(n)), "include": listOf(typed("string")),
		"services": listOf(service), "layers": listOf(layer), "dataSources": listOf(dataSourceSchema(n)), "server": typed("object"),
	})
}

// withInfo adds contact, links and translations to the schema of an object.
func withInfo(s Schema, translated ...string) Schema {
	mapOf := func(values Schema) Schema { return Schema{"type": "object", "additionalProperties": values} }
	properties, _ := s["properties"].(Schema)
	properties["contact"] = object(contactKeys(), nil)
	properties["links"] = listOf(object(linkKeys(), nil, "href", "rel"))
	properties["translations"] = mapOf(object(translated, Schema{
		"keywords": listOf(typed("string")), "properties": mapOf(object([]string{"alias", "description"}, nil)),
	}))
	return s
}

func dataSourceSchema(n names) Schema {
	return object(n.dataSource, Schema{
		"capture": object(captureKeys(), Schema{"approval": suggested(captureApprovals())}),
		"type":    suggested(dataSourceTypes()), "delimiter": suggested([]string{",", ";", "tab", "|"}),
		"encoding": suggested([]string{"utf-8", "utf-16le", "windows-1252"}), "hiddenRows": suggested(hiddenRowsValues()),
	}, "id")
}

// DataSourcesSchema describes datasources.json.
func DataSourcesSchema() Schema {
	n := namesOf(model.NewestDialect)
	return object(n.dataSources, Schema{"datasources": listOf(dataSourceSchema(n))}, "datasources")
}

// SettingsSchema describes the appsettings.json of an environment.
func SettingsSchema() Schema {
	n := namesOf(model.NewestDialect)
	whole := typed("integer")
	flag := typed("boolean")
	texts := listOf(typed("string"))
	return object(n.settings, Schema{
		"Ogc": object(n.ogc, Schema{
			"DefaultLimit": whole, "MaxLimit": whole, "Access": suggested(accessValues()), "ConsistentPaging": flag,
		}),
		"Cors": object(n.cors, Schema{
			"Enabled": flag, "AllowedOrigins": texts, "AllowedMethods": texts, "AllowedHeaders": texts, "ExposedHeaders": texts,
			"AllowCredentials": flag, "MaxAgeSeconds": whole,
		}),
		"ResponseCaching": object(n.caching, Schema{"Enabled": flag, "MaxAgeSeconds": whole, "Public": flag}),
	})
}
