package jsonfile

import (
	"encoding/json"
	"regexp"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// readSystem reads a member crs, which GeoJSON 2008 describes. RFC 7946 has removed it, but GDAL and QGIS still write
// it for data that are not in WGS 84.
func readSystem(value []byte, dialect model.Dialect) reader.System {
	if rawjson.IsNull(value) {
		return reader.System{}
	}
	var crs struct {
		Type       string
		Properties struct {
			Name string
			Href string
			Code int
		}
	}
	if err := json.Unmarshal(value, &crs); err != nil {
		return reader.System{Name: rawjson.Shorten(value)}
	}
	name := crs.Properties.Name
	if name == "" {
		name = crs.Properties.Href
	}
	if name == "" && crs.Properties.Code > 0 {
		name = "EPSG:" + strconv.Itoa(crs.Properties.Code)
	}
	if isCRS84(name) {
		return reader.System{EPSG: geo.WGS84, Name: name}
	}
	if parts := compoundName.FindStringSubmatch(name); parts != nil && dialect >= dialects.StrictImport {
		return reader.System{EPSG: epsgCode(parts[1]), Name: name}
	}
	return reader.System{EPSG: epsgCode(name), Name: name}
}

// compoundName matches "EPSG:25832+5783" and "urn:ogc:def:crs,crs:EPSG::25832,crs:EPSG::5783", and captures the horizontal part.
var compoundName = regexp.MustCompile(`(?i)(EPSG:[0-9.:]+)(?:\+|,crs:)`)

// isCRS84 reports whether a name means longitude and latitude in WGS 84.
func isCRS84(name string) bool {
	return regexp.MustCompile(`(?i)(^|[:/])CRS84h?$`).MatchString(name)
}

// epsgCode returns the code in names such as "EPSG:4277", "urn:ogc:def:crs:EPSG::4277" and
// "urn:ogc:def:crs:EPSG:6.9:4277". It returns 0 for other names.
func epsgCode(name string) int {
	parts := regexp.MustCompile(`(?i)EPSG(?:[:/][0-9.]*)?[:/]([0-9]{4,6})$`).FindStringSubmatch(name)
	if parts == nil {
		return 0
	}
	code, err := strconv.Atoi(parts[1])
	if err != nil {
		return 0 // not reached: six digits are a number
	}
	return code
}
