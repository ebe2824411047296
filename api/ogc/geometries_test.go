package ogc

import (
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

const states = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"name":"Inland"},"geometry":{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,0]]]}},
{"type":"Feature","id":2,"properties":{"name":"Coast"},"geometry":{"type":"MultiPolygon","coordinates":[[[[2,0],[3,0],[3,1],[2,0]]]]}}]}`

func multiPolygons(m *model.Model) {
	layer := &m.Services[0].Layers[0]
	layer.GeometryType = "MultiPolygon"
	layer.Properties = nil
	layer.OnlyMulti = true
}

func TestMultiLayerServesOnlyMultiGeometries(t *testing.T) {
	b := newBench(t, nil)
	b.publish(states, multiPolygons)
	const promoted = `{"type":"MultiPolygon","coordinates":[[[[0,0],[1,0],[1,1],[0,0]]]]}`
	for path, want := range map[string]string{"": promoted, "/1": promoted, "?f=geojson-file": promoted, "?f=csv": `"Inland","MULTIPOLYGON`} {
		if body := string(b.get(townItems + path).body); !strings.Contains(body, want) || strings.Contains(body, `"Polygon"`) {
			t.Errorf("%s: got %s", path, body)
		}
	}
}

func TestSkipGeometryLeavesTheGeometryOut(t *testing.T) {
	b := fileBench(t, nil)
	b.publish(states, multiPolygons)
	for _, path := range []string{"?", "/1?", "?f=geojson-file&"} {
		body := string(b.get(townItems + path + "skipGeometry=true").body)
		if !strings.Contains(body, `"geometry":null,"properties":{"name":"Inland"}`) || strings.Contains(body, "coordinates") {
			t.Errorf("%s: got %s", path, body)
		}
	}
	want := "id,name\n1,\"Inland\"\n2,\"Coast\"\n"
	if got := string(b.get(townItems + "?f=csv&skipGeometry=true").body); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := b.get(townItems + "?skipGeometry=yes"); got.StatusCode != http.StatusBadRequest {
		t.Errorf("an invalid value gets %s", got.Status)
	}
	for _, page := range []string{"/ogc/collections/towns?f=html", townItems + "?f=html"} {
		if body := string(b.get(page).body); !strings.Contains(body, "/items?f=csv&amp;skipGeometry=true") {
			t.Errorf("%s does not offer the table", page)
		}
	}
}

func TestDatetimeNeedsTheTimeAmongSeveralDateColumns(t *testing.T) {
	const events = `{"type":"Feature","id":1,"geometry":null,"properties":{"created":"2020-01-01","starts":"2030-06-01"}}`
	for name, test := range map[string]struct {
		explicit bool
		time     *datasetinfo.Time
		want     string
	}{
		"stored version": {false, nil, `"numberReturned":0`},
		"without time":   {true, nil, "which of created, starts is its time"},
		"with time":      {true, &datasetinfo.Time{Start: "starts", End: "starts"}, `"numberReturned":1`},
	} {
		b := newBench(t, nil)
		b.publish(events, func(m *model.Model) {
			layer := &m.Services[0].Layers[0]
			layer.Properties = nil
			layer.ExplicitTimes = test.explicit
			layer.Time = test.time
		})
		if body := string(b.get(townItems + "?datetime=2030-06-01").body); !strings.Contains(body, test.want) {
			t.Errorf("%s: got %s", name, body)
		}
	}
}
