package ogc

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestServedTimeIsAcceptedInEveryFilter(t *testing.T) {
	event := func(id, at string) string {
		return `{"type":"Feature","id":` + id + `,"properties":{"at":"` + at + `"},"geometry":{"type":"Point","coordinates":[139,35]}}`
	}
	for _, written := range []string{"2030-06-01T19:00:00", "2030-06-01 19:00:00.25", "2030-06-01", "2030-06-01T19:00:00+09:00"} {
		b := fileBench(t, nil)
		b.publish(event("1", written)+"\n"+event("2", "2031-01-01T00:00:00"), func(m *model.Model) {
			for i := range m.DataSources {
				m.DataSources[i].Dialect = model.NewestDialect
			}
			m.Services[0].Layers[0].Properties = []model.Property{{Name: "at", Type: "datetime"}}
		})
		_, served, _ := strings.Cut(string(b.get("/ogc/collections/towns/items/1").body), `"at":"`)
		served, _, _ = strings.Cut(served, `"`)
		for _, query := range []url.Values{
			{"at": {served}},
			{"datetime": {served}},
			{"filter": {"at='" + served + "'"}},
			{"filter": {"at IN (TIMESTAMP('" + served + "'))"}},
			{"filter": {`{"op":"=","args":[{"property":"at"},{"timestamp":"` + served + `"}]}`}, "filter-lang": {"cql2-json"}},
		} {
			got := b.get("/ogc/collections/towns/items?" + query.Encode())
			if got.StatusCode != http.StatusOK || decode[featurePage](t, got).ids() != "1" {
				t.Errorf("%v: %s", query, got.body)
			}
		}
	}
}
