package ogc

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestTermsAndTitleAreWhereClientsLook(t *testing.T) {
	b := townBench(t, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
	m := townModel()
	m.About = model.About{Title: "Open maps", Terms: model.Terms{License: model.License{Name: "CC0-1.0", URL: "https://example.org/zero"}}}
	m.Services[0].Layers[0].Terms = model.Terms{Attribution: "The <script> town", License: model.License{Name: "ODbL-1.0", URL: "https://example.org/odbl"}}
	b.activate("digest-2", m)
	const (
		tiles  = "/collections/towns/tiles/WebMercatorQuad"
		credit = "The &lt;script&gt; town"
	)
	const anchor = `<a rel="license" href="https://example.org/odbl">ODbL-1.0</a>`
	for path, wanted := range map[string][]string{
		"":                                {`"title":"Open maps"`, `"https://example.org/zero","rel":"license"`},
		"/api":                            {`"title":"Open maps"`, `"license":{"name":"CC0-1.0","url":"https://example.org/zero"}`},
		"/collections":                    {`"attribution":"` + credit, `"https://example.org/odbl","rel":"license"`},
		tiles:                             {`"attribution":"` + credit, `"license":"ODbL-1.0"`},
		tiles + "?f=tilejson":             {credit + ` (<a href=\"https://example.org/odbl\">ODbL-1.0</a>)`},
		"?f=html":                         {"<h1>Open maps", `href="https://example.org/zero"`},
		"/collections/towns?f=html":       {">Open maps</a>", credit, anchor},
		"/collections/towns/items?f=html": {credit, anchor},
	} {
		body := strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(string(b.get("/ogc" + path).body))
		for _, want := range wanted {
			if !strings.Contains(body, want) || strings.Contains(body, "<script>") || strings.Contains(body, `href="/zero"`) {
				t.Errorf("%s: want %s in\n%.2000s", path, want, body)
			}
		}
	}
	m = townModel()
	m.Services[0].Layers[0].Private = true
	m.Services[0].Layers[0].Terms.Attribution = "confidential"
	b.activate("digest-3", m)
	if body := string(b.get("/ogc/collections/towns?f=html").body); strings.Contains(body, "confidential") {
		t.Errorf("the page of a private layer shows its terms:\n%s", body)
	}
}
