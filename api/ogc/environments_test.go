package ogc

import (
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// environmentReader reads every service of one environment.
type environmentReader string

func (e environmentReader) Reads(environment, _ string) bool { return environment == string(e) }

func TestPortalLinksOnlyToEnvironmentsThatTheVisitorMayRead(t *testing.T) {
	b := townBench(t, func(c *Config) {
		c.Pages = &Pages{}
		c.Listed = func() []string { return []string{"production", "open", "staging", "undeployed"} }
		c.Identify = func(_ http.ResponseWriter, r *http.Request) (Reader, error) {
			if name := r.Header.Get("Authorization"); name != "" {
				return environmentReader(name), nil
			}
			return nil, nil
		}
	})
	for _, environment := range []string{"open", "staging"} {
		model := townModel()
		for _, service := range model.Services {
			for i := range service.Layers {
				service.Layers[i].Private = environment == "staging"
			}
		}
		built, problems := b.registry.Build(t.Context(), registry.BuildInput{Environment: environment, Digest: environment, Model: model})
		if built == nil {
			t.Fatal(problems)
		}
		b.registry.Swap(environment, built)
	}
	for _, visitor := range []string{"", "production", "staging"} {
		page := b.get("/ogc?f=html", "Authorization", visitor)
		links := func(environment string) bool {
			return strings.Contains(string(page.body), "/environments/"+environment+"/")
		}
		if !links("open") || links("undeployed") || links("staging") != (visitor == "staging") {
			t.Errorf("a reader of %q gets\n%s", visitor, page.body)
		}
		shared := page.Header.Get("Cache-Control") != noStore
		if !strings.Contains(page.Header.Get("Vary"), "Authorization") || (visitor != "" && shared) {
			t.Errorf("a cache could mix up the pages of visitors: %v", page.Header)
		}
	}
}
