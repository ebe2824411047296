package ogc

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// agency has a translated layer, one with a property named lang, one with Honua.Server's time column, and a private one.
const agency = `
catalog:
  title: Geodaten
  language: de
  contact: {name: Geodatenstelle, email: geo@example.org, url: "https://example.org/geo"}
  links: [{rel: terms-of-service, href: "https://example.org/terms", title: Bedingungen}]
  translations: {fr: {title: Données}}
dataSources: [{id: d, type: GeoJSON, connectionString: permits.geojson}]
services:
- id: city
  layers:
  - id: permits
    title: Bewilligungen
    description: Alle Entscheide
    datasource: d
    geometryType: Point
    time: {start: issued, end: expires}
    crs: [4258, 25832, 27200]
    links: [{rel: enclosure, href: "https://example.org/all.zip", title: Archiv}, {rel: tag, href: "https://example.org/concept"}]
    translations:
      fr: {title: Permis, keywords: [chantier], properties: {issued: {alias: Remis, description: Date du permis}}}
    properties: [{name: entered, type: date}, {name: issued, type: date, description: Datum des Entscheids}, {name: expires, type: datetime}]
  - {id: signs, title: Schilder, datasource: d, geometryType: Point, translations: {fr: {title: Panneaux, description: Panneaux routiers}}}
  - {id: moved, datasource: d, geometryType: Point, storage: {temporalColumn: issued}, filter: "lang = 'de'"}
- id: water
  layers:
  - {id: pipes, datasource: d, geometryType: Point, access: private, contact: {name: secret}, translations: {it: {title: secret}, fr: {description: secret}}}
`

const permits = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[9,50]},"properties":{"lang":"de","entered":"2020-05-01","issued":"2024-01-10","expires":"2024-03-01T12:00:00Z"}},
{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[10,51]},"properties":{"lang":"de","entered":"2020-05-01","issued":"2024-06-01","expires":null}},
{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[11,52]},"properties":{"lang":"fr","entered":"2020-05-01","issued":"2023-01-01","expires":"2023-12-31T00:00:00Z"}}]}`

func parseMetadata(t *testing.T, dialect model.Dialect, metadata string) *model.Model {
	t.Helper()
	parsed := parser.ParseWith(dialect, "production", []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}}, nil)
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return parsed.Model
}

func agencyBench(t *testing.T, dialect model.Dialect, metadata string) *bench {
	t.Helper()
	b := newBench(t, func(c *Config) {
		c.Identify = identifyByService
		c.Pages = &Pages{}
	})
	b.write("permits.geojson", permits)
	b.activate("digest-1", parseMetadata(t, dialect, metadata))
	return b
}

func TestLanguageLookup(t *testing.T) {
	for header, want := range map[string]string{
		"": "", "*": "", "en": "", "FR": "fr", "fr-CH, de;q=0.9": "fr", "en, fr;q=0.2, de;q=0.8": "de-CH", "fr;q=0, pt": "pt-BR",
		"de-AT, fr": "de-CH", "pt, fr": "pt-BR", "fr, pt": "fr", "*, fr;q=0.5": "", ";;,,-": "", "fr;q=x": "",
	} {
		if got := lookUpLanguage(header, "de-CH", []string{"de-CH", "fr", "pt-BR"}); got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func TestLanguageLookupPrefersTheReadersScript(t *testing.T) {
	for _, test := range []struct{ header, original, offered, want string }{
		{"zh-TW", "en", "en zh-Hans zh-Hant", "zh-Hant"},
		{"zh-HK, en", "zh", "en zh zh-Hant", "zh-Hant"},
		{"zh-CN", "zh-Hant", "zh-Hans zh-Hant", "zh-Hans"},
		{"zh-Hant", "en", "en zh-CN zh-TW", "zh-TW"},
		{"zh-TW", "en", "en zh-Hans", "zh-Hans"},
		{"sr-Latn-RS", "sr", "sr sr-Latn", "sr-Latn"},
		{"de-AT", "de-CH", "de de-CH", "de"},
		{"de-AT", "de-DE", "de-CH de-DE", "de-DE"},
		{"de-CH", "de", "de de-CH", "de-CH"},
	} {
		if got := lookUpLanguage(test.header, test.original, strings.Fields(test.offered)); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestNoCacheServesOneLanguageForAnother(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	const at = "/collections/permits"
	for path, texts := range map[string][2]string{
		"?f=json": {`"Geodaten"`, "Données"}, "?f=html": {`lang="de">Bewilligungen`, `<h1 lang="fr">Données`},
		"/api?f=json": {"Datum des Entscheids", "Date du permis"}, "/collections?f=json": {"Bewilligungen", "chantier"},
		"/collections?q=chantier": {"Bewilligungen", "Permis"}, at + "?f=json": {"Bewilligungen", "Permis"},
		at + "?f=html": {`lang="de">Datum des Entscheids`, `<span lang="fr">Remis`}, at + "/items?f=json": {"Bewilligungen", "Permis"},
		at + "/items?f=html": {`lang="de">Bewilligungen`, "Remis"}, at + "/items/1?f=json": {"Bewilligungen", "Permis"},
		at + "/schema?f=json":     {"Datum des Entscheids", "Date du permis"},
		at + "/queryables?f=json": {"Datum des Entscheids", "Remis"}, at + "/tiles?f=json": {"Bewilligungen", "Permis"},
		at + "/tiles/WebMercatorQuad?f=json": {"Datum des Entscheids", "Date du permis"}, at + "/tiles/WebMercatorQuad?f=tilejson": {"Bewilligungen", "Permis"},
	} {
		german := b.get("/ogc" + path)
		french := b.get("/ogc"+path, "Accept-Language", "fr-CH, de;q=0.5", "If-None-Match", german.Header.Get("ETag"))
		for i, r := range []response{german, french, b.get("/ogc"+path+"&lang=de", "Accept-Language", "fr"), b.get("/ogc" + path + "&lang=fr")} {
			body := string(r.body)
			rightText := strings.Contains(body, texts[i%2]) && !strings.Contains(body, texts[1-i%2])
			rightHeaders := r.Header.Get("Content-Language") == []string{"de", "fr"}[i%2] && strings.Count(r.Header.Get("Vary"), "Accept-Language") == 1
			if r.StatusCode != http.StatusOK || !rightText || !rightHeaders {
				t.Errorf("%s, request %d: %s %v\n%.300q", path, i, r.Status, r.Header, body)
			}
		}
	}
	if r := b.get("/ogc/collections/signs/items?f=gpkg", "Accept-Language", "fr"); !strings.Contains(string(r.body), "Panneaux routiers") {
		t.Errorf("the download is not described in French: %s", r.Status)
	}
	before := b.get("/ogc" + at + "/items?lang=fr").Header.Get("ETag")
	b.activate("digest-2", parseMetadata(t, model.NewestDialect, strings.Replace(agency, "Permis", "Autorisations", 1)))
	if r := b.get("/ogc"+at+"/items?lang=fr", "If-None-Match", before); r.StatusCode != http.StatusOK {
		t.Errorf("after a new translation: %s", r.Status)
	}
	if r := b.get("/ogc" + at + "/tiles/WebMercatorQuad/0/0/0?lang=fr"); r.StatusCode != http.StatusOK || strings.Contains(r.Header.Get("Vary"), "Language") {
		t.Errorf("a tile has no language: %s %v", r.Status, r.Header)
	}
}

func TestPropertyNamedLangWins(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	r := b.get("/ogc/collections/signs/items?lang=fr")
	if ids := decode[featurePage](t, r).ids(); ids != "3" || r.Header.Get("Content-Language") != "de" {
		t.Errorf("features %s, %v", ids, r.Header)
	}
	if page := string(b.get("/ogc/collections/signs?f=html&lang=fr").body); !strings.Contains(page, "Panneaux") || strings.Contains(page, "items?lang") {
		t.Errorf("the link to the features must not filter them:\n%s", page)
	}
	if page := string(b.get("/ogc/collections/permits/items?f=html&lang=fr").body); strings.Contains(page, "lang = fr") {
		t.Errorf("the language is shown as a condition:\n%s", page)
	}
}

func TestContactAndLinksAreWhereClientsLook(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	const (
		email = `"emails":[{"value":"geo@example.org"}]`
		terms = `"https://example.org/terms","rel":"terms-of-service"`
	)
	for path, wanted := range map[string][]string{
		"":                     {email, terms, `/ogc?lang=fr","rel":"alternate"`},
		"/collections":         {email, terms},
		"/collections/permits": {email, `"https://example.org/concept","rel":"tag"`, `"https://example.org/all.zip","rel":"enclosure"`},
		"/api":                 {`"contact":{"email":"geo@example.org","name":"Geodatenstelle"`, `"termsOfService":"https://example.org/terms"`},
		"?f=html":              {`<html lang="en">`, `href="mailto:geo@example.org"`, `href="https://example.org/terms"`, `"@type":"DataCatalog"`},
		"/collections/permits?f=html&lang=fr": {
			`href="https://example.org/all.zip"`, `"@type":"Dataset"`, `lang="de">Alle Entscheide`, `href="/ogc/collections/permits/items?lang=fr"`,
		},
	} {
		body := string(b.get("/ogc" + path).body)
		for _, want := range wanted {
			if !strings.Contains(body, want) || strings.Contains(body, `href="/terms"`) || strings.Contains(body, `href="/all.zip"`) {
				t.Errorf("%s: want %s in\n%.4000s", path, want, body)
			}
		}
	}
}

func TestPrivateDescriptionReachesNoStranger(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	for _, path := range []string{"?f=json", "?f=html", "/api?f=json", "/collections?f=json", "/collections?q=secret", "/collections?f=html", "/collections/pipes?f=html"} {
		for _, tag := range []string{"de", "fr", "it"} {
			reader := b.get("/ogc"+path+"&lang="+tag, "Authorization", "water") // fills the caches
			if strings.HasPrefix(path, "/collections") && !strings.Contains(string(reader.body), "secret") && tag != "de" {
				t.Errorf("%s in %s: a reader does not get the description", path, tag)
			}
			r := b.get("/ogc"+path, "Accept-Language", tag)
			body := strings.ReplaceAll(string(r.body), "q=secret", "")
			if strings.Contains(body, "secret") || strings.Contains(body, "lang=it") || r.Header.Get("Content-Language") == "it" {
				t.Errorf("%s in %s: %v\n%s", path, tag, r.Header, body)
			}
		}
	}
}

func TestDescriptionsStayText(t *testing.T) {
	const hostile = "</script><b a=\"'>&\r\nX: y"
	quoted := fmt.Sprintf("%q", hostile)
	replace := strings.NewReplacer("Permis", quoted, "Geodatenstelle", quoted, "Données", quoted, "Bedingungen", quoted, "Archiv", quoted,
		"Remis", quoted, "Date du permis", quoted, "chantier", quoted, "example.org/concept", `example.org/\"><b`)
	b := agencyBench(t, model.NewestDialect, replace.Replace(agency))
	for _, path := range []string{"", "/collections", "/collections/permits", "/collections/permits/items", "/collections/permits/items/1"} {
		for _, tag := range []string{"fr", "%22%3E%3Cb%20%0D%0AX:y"} {
			r := b.get("/ogc" + path + "?f=html&lang=" + tag)
			if r.StatusCode != http.StatusOK || regexp.MustCompile(`<b[ "]`).Match(r.body) || r.Header.Get("X") != "" {
				t.Errorf("%s: %s\n%s", path, r.Status, r.body)
			}
		}
	}
	script := regexp.MustCompile(`(?s)ld\+json">(.*?)</script>`).FindSubmatch(b.get("/ogc/collections/permits?f=html&lang=fr").body)
	var dataset struct{ Name, InLanguage, TemporalCoverage string }
	if err := json.Unmarshal(script[1], &dataset); err != nil || dataset.Name != hostile || dataset.InLanguage != "fr" {
		t.Errorf("%v: %s", err, script[1])
	}
}

func TestTimeColumnsDecideAboutDatetime(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	for query, want := range map[string]string{
		"permits/items?datetime=2024-02-01": "1", "permits/items?datetime=2024-03-01T12:00:00Z": "1", "permits/items?datetime=2024-03-01T12:00:01Z": "",
		"permits/items?datetime=2030-01-01": "2", "permits/items?datetime=../2024-01-10T00:00:00Z": "1 3", "permits/items?datetime=2024-01-01/..": "1 2",
		"permits/items?datetime=2023-12-31/2024-06-01": "1 2 3", "moved/items?datetime=2024-06-01/2024-12-31": "2",
	} {
		if got := decode[featurePage](t, b.get("/ogc/collections/"+query)).ids(); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	// The filter of the layer moved hides the earliest feature.
	for id, want := range map[string]string{
		"permits": `[["2023-01-01T00:00:00Z",null]]`, "moved": `[["2024-01-10T00:00:00Z","2024-06-01T23:59:59.999999Z"]]`,
	} {
		var body string
		wait.Until(t, "the temporal extent", func() bool {
			body = string(b.get("/ogc/collections/" + id).body)
			return strings.Contains(body, `"interval"`)
		})
		if !strings.Contains(body, `"interval":`+want) {
			t.Errorf("%s: want %s in %s", id, want, body)
		}
	}
	schema := decode[schemaDocumentOf](t, b.get("/ogc/collections/permits/schema"))
	roles := slices.Concat(withRole(schema, "primary-interval-start"), withRole(schema, "primary-interval-end"), withRole(schema, "primary-instant"))
	if !slices.Equal(roles, []string{"issued", "expires"}) {
		t.Errorf("roles: %v", roles)
	}
}

func TestOnlyDeliverableCRSIsOffered(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	want := []string{crs84, epsgPrefix + "4326", epsgPrefix + "3857", epsgPrefix + "4258", epsgPrefix + "25832"}
	if diff := cmp.Diff(want, decode[collection](t, b.get("/ogc/collections/permits")).CRS); diff != "" {
		t.Error(diff)
	}
	// The first permit is on the central meridian of UTM zone 32, and EPSG:4258 has the latitude first.
	page := decode[featurePage](t, b.get("/ogc/collections/permits/items?bbox=499999,5500000,500001,5600000&bbox-crs="+want[4]+"&crs="+want[3]))
	var point struct{ Coordinates [2]float32 }
	if page.ids() != "1" || json.Unmarshal(page.Features[0].Geometry, &point) != nil || point.Coordinates != [2]float32{50, 9} {
		t.Errorf("%+v", page)
	}
	problems := registry.CheckFilters(parseMetadata(t, model.NewestDialect, agency))
	if len(problems) != 1 || problems[0].Severity != model.Warning || problems[0].Line == 0 || !strings.Contains(problems[0].Message, "EPSG:27200") {
		t.Errorf("%v", problems)
	}
}

func TestTimeColumnOfUnlistedPropertiesIsChecked(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	for key, want := range map[string]model.Severity{"time: {column: lang}": model.Error, "storage: {temporalColumn: gone}": model.Warning} {
		b.activate(key, parseMetadata(t, model.NewestDialect, strings.Replace(agency, "storage: {temporalColumn: issued}", key, 1)))
		c, release, _ := b.registry.Current("production")
		layer, _ := c.Layer("moved")
		source, err := layer.Source(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		findings, err := source.Check(t.Context(), layer.Definition())
		release()
		if err != nil || len(findings) != 1 || findings[0].Warning != (want == model.Warning) {
			t.Errorf("%s: %v %+v", key, err, findings)
		}
	}
}

// I6: a version of an earlier dialect is served as if it lacked the keys.
func TestEarlierDialectIgnoresDescriptions(t *testing.T) {
	b := agencyBench(t, dialects.DatasetInfo-1, agency)
	for _, path := range []string{"", "?f=html", "/api", "/collections", "/collections/permits?f=html", "/collections/permits/schema"} {
		r := b.get("/ogc"+path, "Accept-Language", "fr")
		leaked := regexp.MustCompile(`example\.org|Permis|4258|Datum|ld\+json|"de"|"lang"|"interval"`).Find(r.body)
		if leaked != nil || strings.Contains(fmt.Sprint(r.Header), "Language") {
			t.Errorf("%s: %q, %v", path, leaked, r.Header)
		}
	}
	if r := b.get("/ogc?lang=fr"); r.StatusCode != http.StatusBadRequest {
		t.Errorf("lang: %s", r.Status)
	}
}

func TestDocumentedDescriptionHasNoProblems(t *testing.T) {
	parsed := parser.ParseWith(model.NewestDialect, "production", []parser.File{
		{Path: "data/permits.geojson", Content: []byte(permits)},
		{Path: "environments/production/metadata.json", Content: []byte(pages.One(t, "json description").Text)},
		{Path: "environments/common/layers/permits.yaml", Content: []byte(pages.One(t, "yaml description").Text)},
	}, nil)

	if _, served := model.OrEmpty(parsed.Model).Layer("permits"); !served || len(parsed.Problems) > 0 || len(registry.CheckFilters(parsed.Model)) > 0 {
		t.Errorf("%v", parsed.Problems)
	}
}
