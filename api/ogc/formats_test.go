package ogc

import (
	"net/http"
	"path"
	"testing"
)

func TestEveryDownloadFormatIsServedLinkedAndDescribed(t *testing.T) {
	signatures := map[string]string{
		"csv": "id,name,", "gpkg": "SQLite format 3", "geojson-file": `{"type":"FeatureCollection"`, "parquet": "PAR1",
	}
	b := fileBench(t, nil)
	b.publish(towns(3, "a"))
	for _, f := range downloadFormats {
		signature, known := signatures[f.name]
		if !known || len(f.routes) == 0 || (f.newStream == nil) == (f.newFile == nil) || (f.gzip && f.newStream == nil) {
			t.Fatalf("%s needs a signature in this test, a route and one writer; gzip needs newStream", f.name)
		}
		paths := map[string]string{routeItems: townItems + "?f=" + f.name, routeFile: townFiles + "towns" + f.extension}
		for _, route := range f.routes {
			got := b.get(paths[route]).expect(t, http.StatusOK, cacheable)
			if string(got.body[:len(signature)]) != signature || got.Header.Get("Content-Type") != f.mediaType {
				t.Errorf("%s begins with %.30q, and has the headers %v", paths[route], got.body, got.Header)
			}
			b.get("/ogc/collections/towns").shows(t, path.Base(paths[route]))
		}
		b.get("/ogc/collections/towns?f=html").shows(t, "Download as "+f.title)
		b.get("/ogc/api").shows(t, f.mediaType)
	}
}
