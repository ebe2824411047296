package admin

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestConfigurationSaysWhereEachValueComesFrom(t *testing.T) {
	a := serve(t)
	own := files("Roads", "a.geojson")
	own["environments/common/shared-config.json"] = `{"settings": {"Ogc": {"DefaultLimit": 5}}, "datasources": [{"id": "files", "type": "GeoJSON", "connectionString": "b.geojson"}]}`
	own["environments/development/appsettings.json"] = `{"Ogc": {"DefaultLimit": 7}}`
	a.deploy(a.commit(t, admintest.Commit("first"), own))
	got := must(a.environments.GetEnvironment(t.Context(), &pb.GetEnvironmentRequest{Name: "development", IncludeConfiguration: true}))(t)
	got.Configuration.Settings = slices.DeleteFunc(got.Configuration.Settings, func(s *pb.ConfigurationSetting) bool { return s.GetOrigin() == "default" })
	prototest.Equal(t, got.GetConfiguration(), `digest: %q
		settings { name: "Ogc.DefaultLimit" value_json: "7" origin: "environment" source: "environments/development/appsettings.json:1:26" overrides: "environments/common/shared-config.json:1:39" }
		data_sources { id: "files" type: "GeoJSON" origin: "environment" source: "environments/development/datasources.json:1:17" overrides: "environments/common/shared-config.json:1:60" }`,
		a.node.Environment("development").Active.Digest)
}
