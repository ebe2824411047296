package console

import (
	"bufio"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// leaving are catalogs of which one stops being served while they are listed.
type leaving struct{ Catalogs }

func (l leaving) Environments() []string {
	return append([]string{"gone"}, l.Catalogs.Environments()...)
}

func TestEnvironmentThatEndsIsNotListed(t *testing.T) {
	b := newBuilder(t)
	built, problems := b.registry.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: &catalog.Model{
		DataSources: []catalog.DataSource{{ID: "files", Type: catalog.TypeGeoJSON}},
		Services:    []catalog.Service{{ID: "gis", Layers: []catalog.Layer{{ID: "roads", DataSource: "files"}}}},
	}})
	if built == nil {
		t.Fatal(problems)
	}
	b.registry.Swap("production", built)
	s := newSite(t, func(c *Config) { c.Catalogs = leaving{b.registry} })
	if status, answer, _ := s.ask("GET", "/ui/api/layers", "", "Authorization", ada); status != http.StatusOK || !strings.Contains(answer, `"total":1`) {
		t.Errorf("%d %s", status, answer)
	}
}

// flushes counts how often a response is sent on.
type flushes struct {
	*httptest.ResponseRecorder
	n int
}

func (f *flushes) Flush() { f.n++ }

func TestWaitingEventsAreSentTogether(t *testing.T) {
	out := &flushes{ResponseRecorder: httptest.NewRecorder()}
	s := &stream{h: newSite(t).handler, out: bufio.NewWriter(out), control: http.NewResponseController(out)}
	events := make(chan event, 3)
	for _, e := range []event{{name: "a", source: -1}, {name: "b", source: -1}, {name: "c", source: -1, last: true}} {
		events <- e
	}
	if err := s.pass(t.Context(), events); err != nil || strings.Count(out.Body.String(), "event: ") != 3 || out.n != 1 {
		t.Errorf("%v: sent on %d times: %s", err, out.n, out.Body)
	}
}
