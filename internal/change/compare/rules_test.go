package compare

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestNewRulesAreReportedWhereReadersNoticeThem(t *testing.T) {
	dates := func(_ int, r *row) { r.properties = `"created":"2020-01-01","starts":"2030-06-01"` }
	for title, test := range map[string]struct{ file, geometryType, want string }{
		"nothing":       {homes(2, nil), "Point", ""},
		"single points": {homes(2, nil), "MultiPoint", "single geometries are served as MultiPoint"},
		"two dates":     {homes(2, dates), "Point", "the parameter datetime is refused until the key time names one of"},
	} {
		files := store{}
		layer := model.Layer{GeometryType: test.geometryType}
		before := files.model(layer, test.file)
		layer.ExplicitTimes = true
		layer.OnlyMulti = geo.IsMultiType(test.geometryType)
		got := strings.Join(new(Comparer).Models(t.Context(), before, files.model(layer, test.file), files.open)[0].NewRules, "; ")
		if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q, want %q", title, got, test.want)
		}
	}
}
