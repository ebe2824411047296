package ogc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// serviceReader reads one service of production.
type serviceReader string

func (s serviceReader) Reads(environment, service string) bool {
	return environment == "production" && service == string(s)
}

// identifyByService takes the header Authorization for the service that its sender reads.
func identifyByService(w http.ResponseWriter, r *http.Request) (Reader, error) {
	switch r.Header.Get("Authorization") {
	case "":
		return nil, nil
	case "wrong":
		return nil, errors.New("unknown token")
	case "unverifiable":
		return nil, ErrUnverifiable
	case "renewed":
		w.Header().Add("Set-Cookie", "session=new")
	}
	return serviceReader(r.Header.Get("Authorization")), nil
}

// privateBench serves the public towns, and the private layers pipes and cables of the services water and power.
func privateBench(t *testing.T) *bench {
	b := townBench(t, func(c *Config) {
		c.Identify = identifyByService
		c.Pages = &Pages{}
	})
	m := townModel()
	m.Settings.ResponseCaching.Enabled = true
	m.Settings.ResponseCaching.Public = true
	m.Settings.Cors.Enabled = true
	m.Settings.Cors.AllowedOrigins = []string{"*"}
	for service, id := range map[string]string{"water": "pipes", "power": "cables"} {
		m.Services = append(m.Services, model.Service{ID: service, Layers: []model.Layer{{ID: id, DataSource: "towns", Service: service, Private: true}}})
	}
	b.activate("digest-2", m)
	return b
}

func TestWhoReadsWhat(t *testing.T) {
	b := privateBench(t)
	const (
		shared   = "public, max-age=60"
		personal = "private, no-store"
		never    = "no-store"
	)
	for _, test := range []struct {
		who, path string
		status    int
		control   string
	}{
		{"water", "/collections/pipes/items", 200, personal}, {"water", "/collections/pipes/items?f=csv", 200, personal},
		{"power", "/collections/pipes/items", 404, never}, {"power", "/collections/nothing", 404, never},
		{"", "/collections/pipes/items", 401, never}, {"", "/collections/nothing", 401, never}, {"", "/collections/pipes?f=html", 401, never},
		{"", "/collections/towns", 200, shared}, {"water", "/collections/towns", 200, shared}, {"water", "/collections/towns?f=html", 200, personal},
		{"renewed", "/collections/towns", 200, personal}, {"wrong", "/collections/towns", 401, never}, {"wrong", "", 401, never},
		{"unverifiable", "/collections/towns", 200, shared}, {"unverifiable", "/collections/pipes", 503, never}, {"unverifiable", "/collections", 503, never},
		{"", "/collections", 200, shared}, {"water", "/collections", 200, personal}, {"", "?login", 401, never}, {"water", "?login", 200, personal},
	} {
		r := b.get("/ogc"+test.path, "Authorization", test.who)
		if r.StatusCode != test.status || r.Header.Get("Cache-Control") != test.control || strings.HasPrefix(r.Header.Get("WWW-Authenticate"), "Basic ") != (test.status == 401) {
			t.Errorf("%+v: %s, %v", test, r.Status, r.Header)
		}
	}
	if r := b.get("/ogc/collections/pipes", "If-None-Match", "*"); r.StatusCode != http.StatusUnauthorized {
		t.Errorf("with an ETag: %s", r.Status)
	}
}

func TestListsFollowTheReader(t *testing.T) {
	b := privateBench(t)
	for _, path := range []string{"/ogc/collections", "/ogc/collections?limit=9", "/ogc/api", "/ogc/collections?f=html"} {
		for _, who := range []string{"water", "power", "", "water"} {
			r := b.get(path, "Authorization", who)
			has := func(text string) bool { return strings.Contains(string(r.body), text) }
			if !has("towns") || has("pipes") != (who == "water") || has("cables") != (who == "power") || !strings.Contains(r.Header.Get("Vary"), "Authorization, Cookie") {
				t.Errorf("%s for %q: %v %.300s", path, who, r.Header, r.body)
			}
			if has(`href="/ogc?login"`) != (who == "" && strings.HasSuffix(path, "html")) {
				t.Errorf("%s for %q: the offer to sign in is wrong", path, who)
			}
		}
	}
}

// Credentials that are meant for a proxy do no harm where nothing is private. Restrictions need no new catalog.
func TestRestrictionsHoldAtOnce(t *testing.T) {
	var restrictions []string
	known := true
	b := townBench(t, func(c *Config) {
		c.Identify = identifyByService
		c.Restrictions = func(string, string) ([]string, bool) { return restrictions, known }
	})
	expect := func(who string, status int) {
		t.Helper()
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodGet, "/ogc/collections/towns", nil)
		r.Header.Set("Authorization", who)
		b.handler.ServeHTTP(w, r)
		if w.Code != status {
			t.Errorf("%q with %q: %d, not %d", who, restrictions, w.Code, status)
		}
	}
	expect("wrong", 200)
	restrictions = []string{"layer gone water"}
	expect("", 200)
	restrictions = []string{"layer towns water"}
	expect("", 401)
	expect("gis-service", 404)
	expect("water", 200)
	restrictions = []string{"layer towns water", model.Withheld("Towns")}
	expect("", 401)
	expect("water", 503)
	restrictions = []string{model.Withheld("another")}
	expect("", 200)
	restrictions = nil
	known = false
	expect("", 503)
}

func TestCORSWithCachesAndCredentials(t *testing.T) {
	b := privateBench(t)
	if r := b.get("/ogc/collections/towns/items"); r.Header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("without Origin: %v", r.Header)
	}
	r := b.do(http.MethodOptions, "/ogc/collections/pipes/items", "Origin", "https://maps.example.org", "Access-Control-Request-Method", "GET")
	if r.StatusCode != http.StatusNoContent || r.Header.Get("Access-Control-Allow-Headers") != "Authorization" {
		t.Errorf("a preflight: %s, %v", r.Status, r.Header)
	}
}

func TestFilterOfATileOnlyNarrows(t *testing.T) {
	b := townBench(t, nil)
	model := townModel()
	model.Services[0].Layers[0].Filter = "size < 500"
	b.activate("digest-2", model)
	tile := string(b.get("/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0?filter=size+IN+(400,600)").body)
	if !strings.Contains(tile, "town 40") || strings.Contains(tile, "town 60") || strings.Contains(tile, "town 30") {
		t.Errorf("%q", tile)
	}
}

func TestLoginParameterAsksForCredentials(t *testing.T) {
	b := privateBench(t)
	for _, test := range []struct {
		path, credentials string
		status            int
	}{
		{"/ogc?login", "", 401}, {"/ogc?login=1", "", 400}, {"/ogc/collections/towns?login", "unverifiable", 503}, {"/ogc/collections/towns", "unverifiable", 200},
	} {
		if got := b.get(test.path, "Authorization", test.credentials); got.StatusCode != test.status {
			t.Errorf("%+v: %d", test, got.StatusCode)
		}
	}
	for path, want := range map[string][]string{"/ogc": nil, "/ogc?login": {"data", "service-desc"}} {
		var marked []string
		for _, l := range decode[struct{ Links []link }](t, b.get(path, "Authorization", "water")).Links {
			if strings.HasSuffix(l.Href, "?login") {
				marked = append(marked, l.Rel)
			}
		}
		slices.Sort(marked)
		if !slices.Equal(marked, want) {
			t.Errorf("%s: %q", path, marked)
		}
	}
	if got := b.get("/ogc/collections/towns?login", "Authorization", "water").Header.Get("Cache-Control"); got != noStore {
		t.Errorf("a cache may keep the answer to a sign-in: %s", got)
	}
	if got := townBench(t, nil).get("/ogc?login"); got.StatusCode != http.StatusUnauthorized {
		t.Errorf("without private layers: %d", got.StatusCode)
	}
}

func TestPagesOfferToSignIn(t *testing.T) {
	b := privateBench(t)
	b.handler.config.Pages.SignIn = "/ui/login"
	page := b.get("/ogc/collections/towns?f=html")
	if !bytes.Contains(page.body, []byte(`"/ui/login?next=%2Fogc%2Fcollections%2Ftowns%3Ff%3Dhtml"`)) || !strings.HasSuffix(page.Header.Get("Vary"), "Authorization, Cookie") {
		t.Errorf("%v\n%s", page.Header, page.body)
	}
	if page := b.get("/ogc/collections/pipes?f=html", "Authorization", "water"); !bytes.Contains(page.body, []byte("HONUA_TOKEN")) {
		t.Errorf("the commands for a private layer have no token:\n%s", page.body)
	}
}

// incompleteReader reads one service, and may have roles that are not known at the moment.
type incompleteReader struct{ serviceReader }

func (incompleteReader) MayReadMore() bool { return true }

func TestAReaderWhoseGroupsAreUnavailableIsAskedToRetry(t *testing.T) {
	b := privateBench(t)
	b.handler.config.Identify = func(http.ResponseWriter, *http.Request) (Reader, error) { return incompleteReader{"water"}, nil }
	for path, status := range map[string]int{"/towns": 200, "/pipes": 200, "/cables": 503, "/nothing": 503, "": 503} {
		if r := b.get("/ogc/collections" + path); r.StatusCode != status {
			t.Errorf("%q: %s, want %d", path, r.Status, status)
		}
	}
}

// OGC API Features, /req/oas30/security, and RFC 6750, section 3.
func TestAccessControlIsDescribed(t *testing.T) {
	if r := townBench(t, func(*Config) {}).get("/ogc/api"); strings.Contains(string(r.body), "security") {
		t.Error("an environment without private layers describes security schemes")
	}
	b := privateBench(t)
	var api struct {
		Components struct {
			SecuritySchemes map[string]struct{ Type, Scheme string }
		}
		Security []map[string][]string
		Paths    map[string]struct {
			Get struct {
				Security  []map[string][]string
				Responses map[string]any
			}
		}
	}
	if err := json.Unmarshal(b.get("/ogc/api", "Authorization", "water").body, &api); err != nil {
		t.Fatal(err)
	}
	pipes := api.Paths["/collections/pipes/items"].Get
	towns := api.Paths["/collections/towns/items"].Get
	got := fmt.Sprint(api.Components.SecuritySchemes, api.Security, pipes.Security, towns.Security)
	const want = "map[basic:{http basic} bearer:{http bearer}] [map[] map[bearer:[]] map[basic:[]]] [map[bearer:[]] map[basic:[]]] []"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for path, item := range api.Paths {
		if item.Get.Responses["401"] == nil {
			t.Errorf("%s does not list the status 401", path)
		}
	}
	if challenges := b.get("/ogc/collections/pipes").Header.Values("WWW-Authenticate"); !slices.Contains(challenges, `Bearer realm="Honua"`) {
		t.Errorf("challenges: %q", challenges)
	}
}
