package parser

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func parseRecords(dialect model.Dialect, source string) (*model.Model, []model.Problem) {
	metadata := "datasources: [{id: file, path: /a.json, " + source + "}]\n" +
		"services: [{id: city, title: City, layers: [{id: stops, title: Stops, datasource: file}]}]"
	parsed := ParseWith(dialect, "production", []File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}},
		[]model.DataFile{{Path: "a.json", SHA256: "1", Size: 1}})
	return parsed.Model, parsed.Problems
}

func TestJSONRecordsNeedTheirDialect(t *testing.T) {
	for _, test := range []struct {
		dialect      model.Dialect
		source, says string
		valid        bool
	}{
		{dialects.JSONRecords, "type: JSON, records: data.stops", "", true},
		{dialects.JSONRecords, "type: JSON, delimiter: tab", "not of JSON", false},
		{dialects.JSONRecords, "type: GeoJSON, records: 7", "has no effect", true},
		{dialects.JSONRecords - 1, "type: GeoJSON, records: 7", "unknown property", true},
		{dialects.JSONRecords - 1, "type: JSON", "unknown data-source type", false},
	} {
		model, problems := parseRecords(test.dialect, test.source)
		says := len(problems) == 1 && strings.Contains(problems[0].Message, test.says)
		if (model != nil) != test.valid || says != (test.says != "") {
			t.Errorf("%s in dialect %d: got %v", test.source, test.dialect, problems)
		}
	}
}

// I19: another list is other data for readers, but no way around the restriction of a file.
func TestListsOfAJSONFileShareItsRestrictionsAndShowAsAGain(t *testing.T) {
	stops, _ := parseRecords(model.NewestDialect, "type: JSON, records: stops")
	homes, _ := parseRecords(model.NewestDialect, "type: JSON, records: homes")
	if slices.Equal(stops.Grants()[0].Columns, homes.Grants()[0].Columns) {
		t.Error("another list publishes the same")
	}
	keysOf := func(m *model.Model, table string) (keys []string) {
		for _, layerKeys := range m.MapLayers(func(l *model.Layer) { l.Table = table }).LayerKeys() {
			keys = append(keys, layerKeys...)
		}
		return keys
	}
	if !slices.Equal(keysOf(stops, ""), keysOf(homes, "other")) {
		t.Error("the lists of one file have other keys")
	}
}
