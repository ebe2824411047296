package console

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// leaving are catalogs of which one stops being served while they are listed.
type leaving struct{ Catalogs }

func (l leaving) Environments() []string {
	return append([]string{"gone"}, l.Catalogs.Environments()...)
}

func TestEnvironmentThatEndsIsNotListed(t *testing.T) {
	b := newBuilder(t)
	built, problems := b.registry.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: &model.Model{
		DataSources: []model.DataSource{{ID: "files", Type: model.TypeGeoJSON}},
		Services:    []model.Service{{ID: "gis", Layers: []model.Layer{{ID: "roads", DataSource: "files"}}}},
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

func TestWhyAStreamEnds(t *testing.T) {
	for code, want := range map[codes.Code]string{codes.OutOfRange: eventReload, codes.Unauthenticated: eventSignedOut, codes.PermissionDenied: eventSignedOut, codes.Unavailable: ""} {
		if e := ending(status.Error(code, "")); e.name != want || string(e.data) != "{}" {
			t.Errorf("%s: %+v", code, e)
		}
	}
}

func TestEventIdIsThatOfTheSlowestWatch(t *testing.T) {
	h := newSite(t).handler
	w := &strings.Builder{}
	s := &stream{h: h, out: bufio.NewWriter(w), resumeIndexes: []uint64{0, 0}, awaited: 1}
	for _, e := range []event{{source: 0, index: 9}, {name: "a", source: 1, index: 7}, {name: "b", source: 1, index: 3, present: true}, {source: 0, present: true}} {
		if err := errors.Join(s.send(e), s.out.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	got := w.String()
	id := "id: c1.1/7\n"
	if got != id+"event: a\ndata: \n\n"+id+"event: b\ndata: \n\n"+id+"event: "+eventReady+"\ndata: {}\n\n" {
		t.Error(got)
	}
	if _, ok := h.resumed(&http.Request{Header: http.Header{"Last-Event-Id": {"c1.1/x"}}}); ok {
		t.Error("an id without an index is resumed")
	}
}

func TestStatusIsSharedForAMoment(t *testing.T) {
	s := newSite(t)
	s.cluster.Deploy("first")
	var token string
	for name, identity := range people {
		if identity.Roles["*"] >= admin.Viewer {
			token = name
		}
	}
	ctx := admin.Caller{Token: token}.Context(t.Context())
	first := s.handler.status(ctx, people[token])
	cached, _ := s.handler.statuses.byRoles.Load(fmt.Sprint(people[token].Roles))
	if !bytes.Contains(first, []byte("n1")) || bytes.Contains(first, []byte("serves\"")) || !bytes.Equal(cached.(*cachedStatus).data, first) {
		t.Errorf("%s", first)
	}
}
