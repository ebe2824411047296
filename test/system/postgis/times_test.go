//go:build system

package postgis

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// The type string is the remedy that `honua layer add` suggests for local times.
func TestTimestampAsAStringHasNoZone(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "times", townsSchema("towns", 1)+"ALTER TABLE towns ADD starts timestamp DEFAULT '2030-06-01 19:00'")
	for kind, want := range map[string]string{"datetime": `19:00:00Z"`, "string": `19:00:00"`} {
		layer := pointsOf("towns")
		layer.Properties = []model.Property{{Name: "starts", Type: kind}}
		if features, _ := ask(t, d.open(), layer, geo.Query{}); len(features) != 1 || !strings.Contains(features[0], want) {
			t.Errorf("as a %s: %q", kind, features)
		}
	}
}
