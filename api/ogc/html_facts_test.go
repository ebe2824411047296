package ogc

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// between returns the part of the response body between the first occurrence of `from` and the next occurrence of `to`.
func between(r response, from, to string) string {
	_, rest, _ := strings.Cut(string(r.body), from)
	part, _, _ := strings.Cut(rest, to)
	return part
}

func expectAll(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("want %s in\n%s", want, text)
		}
	}
}

func TestFactsOfALayer(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	expectAll(t, between(b.get("/ogc/collections/permits?f=html"), `<dl class="facts">`, "</dl>"),
		"mailto:geo@example.org", `href="https://example.org/terms"`, "Since 1 Jan 2023", "EPSG:4258", "EPSG:25832", "all.zip")
}

func TestPeriodText(t *testing.T) {
	spring := new("2020-03-01T00:00:00Z")
	noon := new("2020-03-01T12:00:00Z")
	autumn := new("2021-10-31T23:59:59.5Z")
	for want, interval := range map[string][]*string{
		"": {nil, nil}, "Until 1 Mar 2020": {nil, spring}, "1 Mar 2020": {spring, noon}, "1 Mar 2020 to 31 Oct 2021": {spring, autumn},
	} {
		if got := periodText([][]*string{interval}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTermsOfTheCatalogApplyToLayersWithoutTheirOwn(t *testing.T) {
	own := strings.Replace(agency, `rel: tag, href: "https://example.org/concept"`, `rel: terms-of-service, href: "https://example.org/own"`, 1)
	b := agencyBench(t, model.NewestDialect, own)
	for _, format := range []string{"json", "html"} {
		for layer, inherits := range map[string]bool{"signs": true, "permits": false} {
			body := string(b.get("/ogc/collections/" + layer + "?f=" + format).body)
			if strings.Contains(body, "example.org/terms") != inherits || strings.Contains(body, "example.org/own") == inherits {
				t.Errorf("%s has the wrong terms:\n%s", layer, body)
			}
		}
	}
}

func TestOpenAPINamesTheTermsInItsLanguage(t *testing.T) {
	const french = `links: [{rel: terms-of-service, href: "https://example.org/conditions", hreflang: fr-CH}, {rel: terms-of-service,`
	b := agencyBench(t, model.NewestDialect, strings.Replace(agency, "links: [{rel: terms-of-service,", french, 1))
	for tag, want := range map[string]string{"de": "terms", "fr": "conditions", "es": "terms"} {
		if got := between(b.get("/ogc/api?f=json&lang="+tag), `"termsOfService":"https://example.org/`, `"`); got != want {
			t.Errorf("%s: got %q, want %q", tag, got, want)
		}
	}
}

func TestLanguagesHaveTheirOwnControl(t *testing.T) {
	page := agencyBench(t, model.NewestDialect, agency).get("/ogc/collections/permits?f=html&lang=fr")
	expectAll(t, between(page, `<details class="languages">`, "</details>"), `<span lang="fr">Français</span>`, `lang="de">Deutsch</a>`)
	if navigation := between(page, "<nav", "</nav>"); strings.Contains(navigation, "hreflang") {
		t.Errorf("the languages are among the pages: %s", navigation)
	}
}

func TestDescriptionKeepsParagraphsAndLinksWebAddresses(t *testing.T) {
	const description = `"First <b>.\n\nSee https://example.org/a?b=1&c=2, not javascript:alert(1)."`
	const want = `<p lang="de">First &lt;b&gt;.</p><p lang="de">See <a href="https://example.org/a?b=1&amp;c=2">` +
		`https://example.org/a?b=1&amp;c=2</a>, not javascript:alert(1).</p>`
	replace := strings.NewReplacer("Alle Entscheide", description, "language: de", "language: de\n  description: "+description)
	b := agencyBench(t, model.NewestDialect, replace.Replace(agency))
	for _, path := range []string{"/ogc", "/ogc/collections/permits"} {
		if got := between(b.get(path+"?f=html"), `<div class="lead">`, "</div>"); got != want {
			t.Errorf("%s: got %s", path, got)
		}
	}
}

func TestRowsComeBeforeTheMap(t *testing.T) {
	page := agencyBench(t, model.NewestDialect, agency).get("/ogc/collections/permits/items?f=html")
	expectAll(t, between(page, "</table>", "</main>"), "data-map=")
}

func TestSampleForQGISIsOnlyTheURL(t *testing.T) {
	b := agencyBench(t, model.NewestDialect, agency)
	sample := between(b.get("/ogc/collections/permits?f=html"), "<summary>QGIS", "</details>")
	expectAll(t, sample, "Add WFS", "<pre data-copy>"+b.server.URL+"/ogc</pre>")
}
