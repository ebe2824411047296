package parser

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// names has the properties that a dialect knows, by the object to which they belong. Other properties are kept as they
// are written.
type names struct {
	metadata, service, layer, property []string
	dataSources, dataSource, shared    []string
	settings, ogc, cors, caching       []string
}

func namesOf(dialect model.Dialect) names {
	n := names{
		metadata: []string{"services"},
		service:  []string{"id", "title", "description", "layers"},
		layer: []string{
			"id", "title", "description", "datasource", "table", "geometryColumn", "geometryType", "srid", "properties",
			"idColumn", "bbox",
		},
		property:    []string{"name", "type"},
		dataSources: []string{"datasources"},
		dataSource:  []string{"id", "type", "connectionString", "description"},
		shared:      []string{"datasources", "settings"},
		settings:    []string{"Ogc", "Cors", "ResponseCaching"},
		ogc:         []string{"DefaultLimit", "MaxLimit"},
		cors: []string{
			"Enabled", "AllowedOrigins", "AllowedMethods", "AllowedHeaders", "ExposedHeaders", "AllowCredentials", "MaxAgeSeconds",
		},
		caching: []string{"Enabled", "MaxAgeSeconds", "Public"},
	}
	if dialect >= dialects.Lenient {
		n.metadata = append(n.metadata, "layers", "dataSources", "server")
		n.service = append(n.service, "dataSourceId", "enabled", "ogc")
		n.layer = append(n.layer, "fields", "enabled", "serviceId", "storage", "extent", "query", "sqlView", "idField", "geometryField")
		n.property = append(n.property, "dataType")
		n.dataSource = append(n.dataSource, "provider")
	}
	if dialect >= dialects.DataFiles {
		n.dataSource = append(n.dataSource, "path")
	}
	if dialect >= dialects.PrivateLayers {
		n.metadata = append(n.metadata, "include")
		n.ogc = append(n.ogc, "Access")
		n.service = append(n.service, "license", "attribution", "access")
		n.layer = append(n.layer, "license", "attribution", "access", "filter")
		n.dataSource = append(n.dataSource, "x", "y", "wkt", "delimiter", "encoding", "fileColumn")
	}
	if dialect >= dialects.Checks {
		n.layer = append(n.layer, "checks", model.ExpectedChangesKey)
	}
	if dialect >= dialects.Captures {
		n.dataSource = append(n.dataSource, "capture")
	}
	if dialect >= dialects.JSONRecords {
		n.dataSource = append(n.dataSource, "records")
	}
	if dialect >= dialects.Workbooks {
		n.dataSource = append(n.dataSource, "hiddenRows")
	}
	if dialect >= dialects.SheetGrids {
		n.dataSource = append(n.dataSource, "range")
	}
	if dialect >= dialects.RowSecurityKey {
		n.layer = append(n.layer, "rowSecurity")
	}
	if dialect >= dialects.ZoomRange {
		n.layer = append(n.layer, "minZoom", "maxZoom")
	}
	if dialect >= dialects.ChangeLimits {
		n.layer = append(n.layer, ChangeLimitsKey)
	}
	if dialect >= dialects.ConsistentPaging {
		n.ogc = append(n.ogc, "ConsistentPaging")
	}
	return n
}

// named returns the name in the list that a property matches, or "". From dialects.Lenient on, case does not matter.
func (v value) named(name string, known []string) (string, int) {
	for i, one := range known {
		if one == name {
			return one, i
		}
	}
	if v.lenient() {
		for i, one := range known {
			if strings.EqualFold(one, name) {
				return one, i
			}
		}
	}
	return "", -1
}
