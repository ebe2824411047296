package parser

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// permitsWith parses a configuration with further members of the catalog (line 1), the service (line 5) and the layer (line 9).
func permitsWith(dialect model.Dialect, about, service, layer string) Parsed {
	return ParseIn(dialect, "production", []File{{Path: "environments/production/metadata.yaml", Content: []byte(`catalog: {` + about + `}
dataSources: [{id: d, type: GeoJSON, connectionString: a}]
services:
- {id: s,
   ` + service + `
   layers: [
   {id: permits, datasource: d, geometryType: Point,
    properties: [{name: issued, type: date}, {name: expires, type: datetime}, {name: name, type: string}],
    ` + layer + `}]}`)}})
}

func TestLayersInheritTheirDescription(t *testing.T) {
	parsed := permitsWith(model.NewestDialect,
		`language: DE-ch, contact: {name: Office, email: geo@example.org}, links: [{rel: about, href: "https://example.org/"}]`,
		`links: [{rel: Tag, href: "mailto:a@example.org"}], translations: {it: {properties: {name: {alias: Nome}}}, fr: {properties: {name: {alias: Nom}}}},`,
		`time: {start: issued, end: expires}, crs: [4258, "EPSG:4326", "http://www.opengis.net/def/crs/EPSG/0/25832"],
    links: [{rel: enclosure, href: "https://example.org/a.zip", hreflang: FR}], translations: {FR: {title: Permis, properties: {name: {alias: Objet}}}}`)
	if len(parsed.Problems) > 0 || parsed.Model.About.Info.Language != "de-CH" {
		t.Fatalf("%+v", parsed)
	}
	layer, _ := parsed.Model.Layer("permits")
	got := []any{
		*layer.Info.Contact, layer.Links(), *layer.Time, layer.CRS, len(layer.Extra),
		layer.Info.In("fr").Title, layer.Info.In("fr").Column("name").Alias, layer.Info.In("it").Column("name").Alias,
	}
	want := []any{
		datasetinfo.Contact{Name: "Office", Email: "geo@example.org"},
		[]datasetinfo.Link{{Href: "https://example.org/a.zip", Rel: "enclosure", Hreflang: "fr"}, {Href: "mailto:a@example.org", Rel: "tag"}},
		datasetinfo.Time{Start: "issued", End: "expires"}, []int{4258, 25832}, 0,
		"Permis", "Objet", "Nome",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestKeysWithoutEffectKeepTheEarlierDialect(t *testing.T) {
	const members = `crs: ["EPSG:4326", 3857], contact: null, links: [], translations: {}, storage: {temporalColumn: hidden}`
	parsed := permitsWith(dialects.ExplicitTimes-1, "", "", members) // later, its dates need a dialect
	if parsed.Dialect != model.Dialect(2) {
		t.Fatalf("%+v", parsed)
	}
	if diff := cmp.Diff(permitsWith(model.Dialect(2), "", "", members).Model, parsed.Model); diff != "" {
		t.Error(diff)
	}
}

func TestUnusableDescriptionIsReportedAtItsPosition(t *testing.T) {
	for _, test := range []struct {
		members, at, message string
		severity             model.Severity
	}{
		{`translations: {french: {title: A}}`, "french", "not a known language tag", model.Error},
		{`translations: {xx: {title: A}}`, "xx", "not a known language tag", model.Error},
		{`translations: {"fr\r\nX: y": {title: A}}`, `"fr`, "not a known language tag", model.Error},
		{`translations: {fr-CH: {title: A}, fr_ch: {title: B}}`, "fr_ch", "given twice", model.Error},
		{`time: {start: issued, end: secret}`, "secret", "does not publish", model.Error},
		{`time: {column: name}`, "name", "must be date or datetime", model.Error},
		{`time: {column: issued, end: expires}`, "{", "either column, or start and end", model.Error},
		{`time: issued`, "issued", "must be", model.Error},
		{`storage: {temporalColumn: secret}`, "secret", "does not publish", model.Warning},
		{`links: [{rel: tag, href: "javascript:alert(1)"}]`, `"java`, "must begin with", model.Warning},
		{`links: [{rel: NEXT, href: "https://a.example"}]`, "NEXT", "writes the relation", model.Warning},
		{`links: [{rel: "http://www.opengis.net/def/rel/ogc/1.0/schema", href: "https://a.example"}]`, `"http:`, "writes the relation", model.Warning},
		{`links: [{href: "https://a.example"}]`, "{", "needs href and rel", model.Warning},
		{`contact: somebody`, "somebody", "is left out", model.Warning},
		{`contact: {email: "a@example.org?bcc=b"}`, `"a@`, "not an email address", model.Warning},
		{`contact: {name: A, fax: "1"}`, "fax", "has no effect", model.Warning},
		{`crs: [ETRS89]`, "ETRS89", "not a known CRS", model.Warning},
		{`translations: {fr: {properties: {secret: {alias: A}}}}`, "{alias", "publishes no column", model.Warning},
		{`keywords: [a, 1]`, "1", "keywords are left out", model.Warning},
		{`query: {supportedParameters: [bbox]}`, "supported", "has no effect", model.Warning},
	} {
		problems := permitsWith(model.NewestDialect, "language: de", "", test.members).Problems
		if len(problems) != 1 {
			t.Errorf("%s: %v", test.members, problems)
			continue
		}
		p := problems[0]
		if p.Severity != test.severity || !strings.Contains(p.Message, test.message) || p.Line != 9 || p.Column != 5+strings.Index(test.members, test.at) {
			t.Errorf("%s: %v: %v", test.members, p.Severity, p)
		}
	}
	if parsed := permitsWith(model.NewestDialect, "language: german", "", ""); parsed.Model != nil || parsed.Problems[0].Field != "catalog.language" {
		t.Errorf("an unknown language of the catalog: %v", parsed.Problems)
	}
	if problems := permitsWith(model.NewestDialect, "", "", "translations: {fr: {title: A}}").Problems; len(problems) != 1 {
		t.Errorf("translations without the language of the catalog: %v", problems)
	}
}

func TestEachAcceptedKeyWorksOrWarns(t *testing.T) {
	comments := []string{
		"$comment", "$schema", "editable", "folderid", "folders", "itemtype", "maxlength", "nullable", "precision", "scale",
		"servicetype", "storagetype",
	}
	if diff := cmp.Diff(comments, slices.Sorted(maps.Keys(described(model.NewestDialect)))); diff != "" {
		t.Errorf("the keys that are accepted without a warning: %s", diff)
	}
	for key := range described(dialects.DatasetInfo - 1) {
		if slices.Contains(comments, key) {
			continue
		}
		member := key + ": [1]" // of no use under any of these keys
		for place, parsed := range map[string]Parsed{
			"catalog": permitsWith(model.NewestDialect, member, "", ""),
			"service": permitsWith(model.NewestDialect, "", member+",", ""),
			"storage": permitsWith(model.NewestDialect, "", "", "storage: {"+member+"}"),
			"layer":   permitsWith(model.NewestDialect, "", "", strings.Replace(member, "[1]", "[true]", 1)),
		} {
			if len(parsed.Problems) == 0 {
				t.Errorf("%s of the %s is ignored silently", key, place)
			}
		}
	}
}
