package parser

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
)

// appsettings.json overrides the shared settings, which override the defaults; the environment's data sources override
// shared ones of the same id whole. Each value names where it comes from and what it overrides.
func TestComposition(t *testing.T) {
	files := []File{
		{Path: AppSettingsPath("production"), Content: []byte(`{"Ogc": {"MaxLimit": 500}, "Note": {"a": [1]}}`)},
		{Path: DataSourcesPath("production"), Content: []byte(`{"datasources": [
  {"id": "Main", "type": "PostgreSQL", "connectionString": "${PROD}"}]}`)},
		{Path: sharedConfigPath, Content: []byte(`{"datasources": [
  {"id": "main", "type": "GeoJSON", "connectionString": "a.geojson"},
  {"id": "base", "type": "GeoJSON", "connectionString": "secret-name.geojson"}],
 "settings": {"Ogc": {"MaxLimit": 50, "DefaultLimit": 20}, "ResponseCaching": {"MaxAgeSeconds": 90}}}`)},
	}
	got := ComposeIn(model.NewestDialect, "production", files)
	settings := map[string]model.ComposedSetting{}
	for _, s := range got.Settings {
		settings[s.Name] = s
	}
	app := AppSettingsPath("production")
	shared := sharedConfigPath
	for _, want := range []model.ComposedSetting{
		{Name: "Ogc.MaxLimit", Value: 500, Origin: model.FromEnvironment, Source: model.Position{File: app, Line: 1, Column: 22},
			Overrides: model.Position{File: shared, Line: 4, Column: 35}},
		{Name: "Ogc.DefaultLimit", Value: 20, Origin: model.FromShared, Source: model.Position{File: shared, Line: 4, Column: 55}},
		{Name: "ResponseCaching.MaxAgeSeconds", Value: 90, Origin: model.FromShared, Source: model.Position{File: shared, Line: 4, Column: 97}},
		{Name: "Cors.MaxAgeSeconds", Value: 600, Origin: model.FromDefault},
		{Name: "Cors.AllowedOrigins", Value: []string{}, Origin: model.FromDefault},
		{Name: "Note", Value: json.RawMessage(`{"a":[1]}`), Origin: model.FromEnvironment, Source: model.Position{File: app, Line: 1, Column: 36}},
	} {
		if diff := cmp.Diff(want, settings[want.Name]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", want.Name, diff)
		}
	}
	sources := []model.ComposedDataSource{
		{ID: "Main", Type: "PostgreSQL", Origin: model.FromEnvironment, Source: model.Position{File: DataSourcesPath("production"), Line: 2, Column: 3},
			Overrides: model.Position{File: shared, Line: 2, Column: 3}},
		{ID: "base", Type: "GeoJSON", Origin: model.FromShared, Source: model.Position{File: shared, Line: 3, Column: 3}},
	}
	if diff := cmp.Diff(sources, got.DataSources); diff != "" {
		t.Errorf("data sources (-want +got):\n%s", diff)
	}
}

// If an environment's largest page is smaller than the shared default, it is also the default. Any other default over
// the maximum is an error, at the place of the default.
func TestSharedDefaultFollowsTheEnvironmentsMaximum(t *testing.T) {
	for _, test := range []struct {
		shared, own string
		limit       int
		problem     string
	}{
		{`{"settings": {"Ogc": {"DefaultLimit": 10, "MaxLimit": 10000}}}`, `{"Ogc": {"MaxLimit": 3}}`, 3, ""},
		{`{"settings": {"Ogc": {"DefaultLimit": 10}}}`, `{"Ogc": {"MaxLimit": 3}}`, 3, ""},
		{`{"settings": {"Ogc": {"MaxLimit": 3}}}`, `{"Ogc": {"DefaultLimit": 10}}`, 0,
			"environments/production/appsettings.json:1:26: Ogc.DefaultLimit: must not exceed Ogc.MaxLimit"},
		{`{"settings": {"Ogc": {"DefaultLimit": 10, "MaxLimit": 3}}}`, `{}`, 0,
			"environments/common/shared-config.json:1:39: Ogc.DefaultLimit: must not exceed Ogc.MaxLimit"},
	} {
		model, problems := Parse("production", []File{
			{Path: MetadataPath("production"), Content: []byte(`{"services": []}`)},
			{Path: sharedConfigPath, Content: []byte(test.shared)}, {Path: AppSettingsPath("production"), Content: []byte(test.own)},
		})
		switch {
		case test.problem == "" && (model == nil || model.Settings.Ogc.DefaultLimit != test.limit):
			t.Errorf("%s: %v", test.own, problems)
		case test.problem != "" && (len(problems) != 1 || problems[0].Error() != test.problem):
			t.Errorf("%s: %v", test.own, problems)
		}
	}
}
