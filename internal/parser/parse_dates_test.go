package parser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// parseEvents parses a layer with one property, whose data source has some keys.
func parseEvents(dialect model.Dialect, source, property string) Parsed {
	metadata := fmt.Sprintf(`{"datasources": [{"id": "events", %s}], "services": [{"id": "city", "title": "City", "layers": [{
"id": "events", "title": "Events", "datasource": "events", "table": "events", "geometryColumn": "geom", "geometryType": "Point",
"srid": 4326, "properties": [{"name": "starts", %s}]}]}]}`, source, property)
	files := []File{{Path: MetadataPath("production"), Content: []byte(metadata)}}
	return ParseWith(dialect, "production", files, []model.DataFile{{Path: "events.gpkg", SHA256: strings.Repeat("0", 64), Size: 1}})
}

const (
	eventsFile  = `"type": "GeoPackage", "path": "/events.gpkg"`
	eventsTable = `"type": "PostgreSQL", "connectionString": "${DB}"`
)

func TestFormatAndTimeZoneAreObeyedOrRefused(t *testing.T) {
	const onNodes = `"type": "GeoPackage", "connectionString": "events.gpkg"`
	for _, test := range []struct{ source, property, refusal string }{
		{eventsFile, `"type": "datetime", "format": "DD/MM/YYYY HH:mm", "timeZone": "Asia/Tokyo"`, ""},
		{eventsTable, `"type": "datetime", "timeZone": "Asia/Tokyo"`, ""},
		{onNodes, `"type": "datetime", "timeZone": "UTC"`, ""},
		{eventsFile, `"type": "string", "format": "email"`, ""},
		{onNodes, `"type": "datetime", "timeZone": "Asia/Tokyo"`, "can only be UTC"},
		{eventsTable, `"type": "datetime", "timeZone": "CET"`, "unknown time zone"},
		{eventsTable, `"type": "date", "format": "DD/MM/YYYY"`, "only for files in the repository"},
		{eventsFile, `"type": "date", "timeZone": "UTC"`, "needs the type datetime"},
		{eventsFile, `"type": "date", "format": "DD/MM/YY"`, "no part of a date"},
		{eventsFile, `"type": "datetime", "epoch": "seconds", "timeZone": "UTC"`, "together with epoch"},
	} {
		parsed := parseEvents(model.NewestDialect, test.source, test.property)
		if (parsed.Model == nil) != (test.refusal != "") || !strings.Contains(fmt.Sprint(parsed.Problems), test.refusal) {
			t.Errorf("%s: got %v, want %q", test.property, parsed.Problems, test.refusal)
		}
	}
}

func TestSafeDefaultsBeginWithDialect13(t *testing.T) {
	for dialect, want := range map[model.Dialect]bool{12: false, 13: true} {
		live := parseEvents(dialect, eventsTable, `"type": "datetime"`)
		// Otherwise the version would be stored in the first dialect, and never get the rule.
		getsNewestDialect := live.Dialect >= dialects.DataFiles
		if layer, _ := live.Model.Layer("events"); layer.ExplicitTimes != want || getsNewestDialect != want {
			t.Errorf("dialect %d: ExplicitTimes is %t, and the files need dialect %d", dialect, layer.ExplicitTimes, live.Dialect)
		}
		if got := parseEvents(dialect, eventsFile, `"type": "string"`).Model.Settings.Ogc.PinsPages(); got != want {
			t.Errorf("dialect %d: PinsPages is %t", dialect, got)
		}
	}
}
