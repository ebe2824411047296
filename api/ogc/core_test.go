package ogc

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// towns100 is the path of a collection of a hundred points, each a degree and a day after the one before.
const towns100 = "/ogc/collections/towns/items"

// headSays checks that HEAD answers with the same length as GET.
func (s *suite) headSays() {
	for _, path := range []string{"/ogc", "/ogc/collections", towns100, towns100 + "/1"} {
		whole := s.get(path)
		head := s.do(http.MethodHead, path)
		if head.ContentLength != int64(len(whole.body)) {
			s.Errorf("HEAD %s: %d of %d bytes", path, head.ContentLength, len(whole.body))
		}
	}
}

// malformedQuery checks that malformed query strings are refused.
func (s *suite) malformedQuery() {
	for _, path := range []string{"", "/conformance", "/api", "/collections", "/collections/towns", "/collections/towns/items", "/collections/towns/items/1"} {
		for _, query := range []string{"?f=html", "?%zz", "?a;b"} {
			s.refused("/ogc" + path + query)
		}
	}
}

// limitsOfTowns checks that a page has as many features as limit says, if there are so many.
func (s *suite) limitsOfTowns() {
	for query, want := range map[string]int{"?limit=1": 1, "?limit=99": 99, "?limit=100": 100, "?limit=5000": 100, "?limit=99999999999999999999": 100} {
		if page := decode[featurePage](s.T, s.get(towns100+query)); len(page.Features) != want {
			s.Errorf("%s: %d", query, len(page.Features))
		}
	}
}

func (s *suite) boxesOfTowns() {
	for query, want := range map[string]string{
		"-180,-1,-179,1":         "1 2",
		"-180,-1,5,-179,1,9":     "1 2",
		"-81,-10,-79.5,10":       "100",
		"0,10,10,20":             "",
		"170,-1,-178.5,1":        "1 2",
		"-180.0,0.0,-180.0,0.0":  "1",
		"-1.795e2,-1,-178.5,1":   "2",
		"-180,-90,180,90&size=0": "1",
	} {
		if page := decode[featurePage](s.T, s.get(towns100+"?bbox="+query)); page.ids() != want {
			s.Errorf("%s: %s", query, page.ids())
		}
	}
}

func (s *suite) timesOfTowns() {
	for query, want := range map[string]string{
		"2000-01-01":                      "1",
		"2000-01-02T12:00:00Z":            "2",
		"2000-01-02T23:30:00-02:00":       "3",
		"../2000-01-03":                   "1 2 3",
		"/2000-01-03":                     "1 2 3",
		"2000-04-08/..":                   "99 100",
		"2000-04-08/":                     "99 100",
		"2000-01-02/2000-01-04T00:00:00Z": "2 3 4",
		"2000-01-02t00:00:00z/2000-01-02T00:00:01Z": "2",
		"1999-01-01": "",
	} {
		if page := decode[featurePage](s.T, s.get(towns100+"?datetime="+url.QueryEscape(query))); page.ids() != want {
			s.Errorf("%s: %s", query, page.ids())
		}
	}
	if page := decode[featurePage](s.T, s.get("/ogc/collections/odd%20id%2F%C3%A4/items?datetime=1999-01-01")); len(page.Features) != 0 {
		s.Error("a collection that declares no properties is not limited by the time that its features show")
	}
}

// propertiesOfTowns checks that features can be selected by the values of their properties (/rec/core/fc-filters).
func (s *suite) propertiesOfTowns() {
	for query, want := range map[string]string{
		"name=town+7": "8", "size=30": "4", "share=2.5": "3", "port=true&limit=2": "1 3", "founded=2000-01-05": "5",
		"uid=00000000-0000-0000-0000-000000000041": "42", "name=nobody": "", "name=": "", "size=30&port=true": "",
		"name=" + url.QueryEscape("' OR '1'='1"): "",
	} {
		if page := decode[featurePage](s.T, s.get(towns100+"?"+query)); page.ids() != want {
			s.Errorf("%s: %s", query, page.ids())
		}
	}
}

func testLinks(t *testing.T, b *bench) {
	path := "/ogc/collections/towns/items?port=true&limit=20"
	seen := 0
	for pages := 0; path != ""; pages++ {
		got := b.get(path)
		page := decode[featurePage](t, got)
		seen += len(page.Features)
		for _, l := range page.Links {
			if l.Rel == "" || l.Type == "" || !strings.HasPrefix(l.Href, b.server.URL) {
				t.Errorf("link %+v", l)
			}
			if answer := b.get(strings.TrimPrefix(l.Href, b.server.URL)); answer.Header.Get("Content-Type") != l.Type {
				t.Errorf("%+v is %s", l, answer.Header.Get("Content-Type"))
			}
		}
		if self, _ := find(page.Links, "self"); self.Type != typeGeoJSON {
			t.Errorf("self = %+v", self)
		}
		if alternate, _ := find(page.Links, "alternate"); alternate.Type != typeJSON {
			t.Errorf("alternate = %+v", alternate)
		}
		if _, ok := find(page.Links, "prev"); ok != (pages > 0) {
			t.Errorf("page %d: prev = %v", pages, ok)
		}
		next, _ := find(page.Links, "next")
		path = strings.TrimPrefix(next.Href, b.server.URL)
	}
	if seen != 50 {
		t.Errorf("next links lead to %d features", seen)
	}
	page := decode[featurePage](t, b.get("/ogc/collections/towns/items?offset=30&limit=20"))
	prev, _ := find(page.Links, "prev")
	if ids := decode[featurePage](t, b.get(strings.TrimPrefix(prev.Href, b.server.URL))).ids(); !strings.HasPrefix(ids, "11 12") || !strings.HasSuffix(ids, "29 30") {
		t.Errorf("prev = %+v leads to %s", prev, ids)
	}
	page = decode[featurePage](t, b.get("/ogc/collections/towns/items?offset=1000"))
	if _, ok := find(page.Links, "next"); ok || *page.NumberReturned != 0 {
		t.Error("there is a page after the end")
	}
}

func testItem(t *testing.T, b *bench) {
	type feature struct {
		Type  string `json:"type"`
		ID    any    `json:"id"`
		Links []link `json:"links"`
	}
	for path, id := range map[string]any{
		"/ogc/collections/towns/items/7":                         7.0,
		"/ogc/collections/gis-service::towns/items/7":            7.0,
		"/ogc/collections/odd%20id%2F%C3%A4/items/town%207":      "town 7",
		"/environments/production/ogc/collections/towns/items/1": 1.0,
	} {
		got := b.get(path)
		f := decode[feature](t, got)
		if f.Type != "Feature" || f.ID != id || got.Header.Get("Content-Type") != typeGeoJSON {
			t.Errorf("%s: %+v", path, f)
		}
		for _, rel := range []string{"self", "alternate", "collection"} {
			l, ok := find(f.Links, rel)
			if answer := b.get(strings.TrimPrefix(l.Href, b.server.URL)); !ok || answer.StatusCode != http.StatusOK {
				t.Errorf("%s: link %s %+v: %s", path, rel, l, answer.Status)
			}
		}
	}
	for _, id := range []string{"0", "101", "x", "1%20OR%201=1", "'%3B%20DROP%20TABLE%20towns%3B--", "..%2F..%2Fetc%2Fpasswd", "%00", "%FF", "-1", "1%2F2"} {
		got := b.get("/ogc/collections/towns/items/" + id)
		if got.StatusCode != http.StatusNotFound || got.Header.Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s: %s", id, got.Status)
		}
	}
}

func checkReferences(t *testing.T, document map[string]any, part any) {
	t.Helper()
	switch part := part.(type) {
	case map[string]any:
		if reference, ok := part["$ref"].(string); ok {
			var at any = document
			for step := range strings.SplitSeq(strings.TrimPrefix(reference, "#/"), "/") {
				at = at.(map[string]any)[step]
			}
			if at == nil {
				t.Errorf("%s leads nowhere", reference)
			}
		}
		for _, inner := range part {
			checkReferences(t, document, inner)
		}
	case []any:
		for _, inner := range part {
			checkReferences(t, document, inner)
		}
	}
}
