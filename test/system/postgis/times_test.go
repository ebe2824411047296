//go:build system

package postgis

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestTimestampIsUTCOnlyInStoredVersions(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "times", townsSchema("towns", 1)+"ALTER TABLE towns ADD starts timestamp DEFAULT '2030-06-01 19:00'")
	for _, test := range []struct {
		kind     string
		explicit bool
		want     string
	}{{"datetime", false, `19:00:00Z"`}, {"datetime", true, `19:00:00"`}, {"string", false, `19:00:00"`}} {
		layer := pointsOf("towns")
		layer.ExplicitTimes = test.explicit
		layer.Properties = []model.Property{{Name: "starts", Type: test.kind}}
		if features, _ := ask(t, d.open(), layer, geo.Query{}); len(features) != 1 || !strings.Contains(features[0], test.want) {
			t.Errorf("%+v: %q", test, features)
		}
	}
}
