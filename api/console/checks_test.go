package console

import (
	"bufio"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// In each case of these tests, one check alone decides.

func TestRefusals(t *testing.T) {
	people["stranger-token"] = admin.Identity{Name: "sam", Authentication: "oidc"}
	t.Cleanup(func() { delete(people, "stranger-token") })
	s := newSite(t)
	for name, test := range map[string]struct {
		method, path, who string
		status            int
		says              string
	}{
		"a file that is not there":     {"GET", "/ui/static/none.js", "", http.StatusNotFound, "not found"},
		"a method that takes a stream": {"POST", "/ui/api/ClusterService/RestoreSnapshot", ada, http.StatusNotFound, "There is no such method."},
		"a method that sends a stream": {"POST", "/ui/api/ClusterService/SaveSnapshot", ada, http.StatusNotFound, "There is no such method."},
		"events for somebody no role":  {"GET", "/ui/api/watch", "Bearer stranger-token", http.StatusForbidden, "sam has no role"},
		"a sign-in without an issuer":  {"GET", "/ui/login/start", "", http.StatusNotFound, "Auth.Oidc.ClientId"},
		"a preview that is turned off": {"GET", "/ui/preview/production-1", ada, http.StatusNotFound, "Ui.Preview"},
	} {
		if status, answer, _ := s.ask(test.method, test.path, "", "Authorization", test.who); status != test.status || !strings.Contains(answer, test.says) {
			t.Errorf("%s: %d %s", name, status, answer)
		}
	}
}

// A detail that this build does not know must not hide the error itself.
func TestErrorsWithUnknownDetails(t *testing.T) {
	s, recorder := newSite(t), httptest.NewRecorder()
	err := status.FromProto(&spb.Status{Code: int32(codes.NotFound), Message: "no such thing", Details: []*anypb.Any{{TypeUrl: "type.googleapis.com/example.Newer"}}}).Err()
	s.handler.refuse(recorder, httptest.NewRequest(http.MethodGet, "/ui/", nil), err)
	if recorder.Code != http.StatusNotFound || !strings.Contains(recorder.Body.String(), "no such thing") {
		t.Errorf("%d %s", recorder.Code, recorder.Body)
	}
}

func TestConfigNeedsItsParts(t *testing.T) {
	good := newSite(t).handler.config
	for name, spoil := range map[string]func(*Config){
		"Conn": func(c *Config) { c.Conn = nil }, "Identify": func(c *Config) { c.Identify = nil }, "History": func(c *Config) { c.History = nil },
		"Catalogs": func(c *Config) { c.Catalogs = nil }, "Logger": func(c *Config) { c.Logger = nil }, "CommitPage": func(c *Config) { c.CommitPage = nil },
	} {
		bad := good
		spoil(&bad)
		if _, err := New(bad); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), name+" is required") {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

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

// A request that still has a preview must not use its data sources after they were closed.
func TestReleasedPreviewsShowNothing(t *testing.T) {
	b := newBuilder(t)
	built, _, err := b.Preview(t.Context(), "production-1")
	if err != nil {
		t.Fatal(err)
	}
	preview := &preview{catalog: built}
	_, release, ok := preview.Current("")
	if !ok {
		t.Fatal("a new preview shows nothing")
	}
	release()
	built.Release()
	if _, _, ok := preview.Current(""); ok {
		t.Error("a preview that was released is used")
	}
}

// renewals remembers which sessions were renewed.
type renewals struct {
	keeper
	asked []string
}

func (r *renewals) Fresh(ctx context.Context, token string) (string, time.Duration, error) {
	r.asked = append(r.asked, token)
	return r.keeper.Fresh(ctx, token)
}

// Each renewal costs a request to the issuer. A session that is renewed while it ends would go on.
func TestSessionsAreNotRenewedInVain(t *testing.T) {
	for _, test := range []struct {
		method, path string
		renewed      bool
	}{{"GET", "/ui/api/session", true}, {"GET", "/ui/static/app.js", false}, {"DELETE", "/ui/api/session", false}} {
		sessions := &renewals{}
		s := newSite(t, func(c *Config) { c.SignIn, c.Sessions = sessions, sessions })
		if s.ask(test.method, test.path, "", "Cookie", "honua-c1-0=old"); len(sessions.asked) > 0 != test.renewed {
			t.Errorf("%s %s renews %q", test.method, test.path, sessions.asked)
		}
	}
}

func TestAnswersOfTheIssuerThatSignNobodyIn(t *testing.T) {
	login := &issuer{token: "ada-token"}
	s := newSite(t, func(c *Config) { c.SignIn = login })
	for name, test := range map[string]struct{ query, cookie, says string }{
		"a cookie of another program": {"?code=the-code&state=x", "x", "does+not+belong"},
		"the person declined":         {"?error=access_denied&state=x", "x.y.z.", "signed+nobody+in"},
	} {
		status, _, header := s.ask("GET", "/ui/login/callback"+test.query, "", "Cookie", signInCookie+"="+test.cookie)
		if to := header.Get("Location"); status != http.StatusFound || !strings.Contains(to, test.says) {
			t.Errorf("%s: %d to %q", name, status, to)
		}
	}
}

// Only browsers on this machine, and those with a session for a name of this node, come to the console by themselves.
func TestHome(t *testing.T) {
	s := newSite(t)
	for _, test := range []struct{ host, token, to string }{
		{"127.0.0.1:5000", "", "/ui/"}, {"[::1]:5000", "", "/ui/"}, {"localhost", "", "/ui/"},
		{"10.1.2.3:5000", "", "/ogc"}, {"honua.example.org", "", "/ogc"},
		{"10.1.2.3:5000", "x", "/ui/"}, {"honua.example.org", "x", "/ui/"}, {"other.example.org", "x", "/ogc"},
	} {
		r, recorder := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
		r.Host = test.host
		if test.token != "" {
			r.Header.Set("Authorization", "Bearer "+test.token)
		}
		if s.handler.Home(recorder, r); recorder.Header().Get("Location") != test.to {
			t.Errorf("%s with the token %q leads to %s", test.host, test.token, recorder.Header().Get("Location"))
		}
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

// The browser asks for all modules at once, not for each when another one imports it. app.js is in the page itself, and page.js
// belongs to the pages of the layers.
func TestAllModulesArePreloaded(t *testing.T) {
	page, err := static.ReadFile("static/index.html")
	if err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(static, "static", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".js" && name != "static/app.js" && name != "static/page.js" &&
			!strings.Contains(string(page), `<link rel="modulepreload" href="/ui/`+name+`">`) {
			t.Errorf("%s is not preloaded", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
