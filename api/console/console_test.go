package console

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// keeper has the sessions of somebody whose issuer was asked again.
type keeper struct {
	issuer
	ended string
}

func (k *keeper) Begin(ctx context.Context, redirect, code string, proof auth.Proof) (string, error) {
	return k.Token(ctx, redirect, code, proof)
}

func (k *keeper) Fresh(_ context.Context, token string) (string, time.Duration, error) {
	switch token {
	case "old":
		return "ada-token", 100 * time.Millisecond, nil
	case "blocked":
		return "", 0, auth.ErrSession
	}
	return token, 0, nil
}

func (k *keeper) End(_ context.Context, token string) error {
	k.ended = token
	return nil
}

// A request with an old session counts as one with its successor, which the browser stores. A stream ends with the session.
// Whoever was blocked is asked to sign in.
func TestSessionsAreRenewed(t *testing.T) {
	sessions := &keeper{}
	s := newSite(t, func(c *Config) {
		c.SignIn = sessions
		c.Sessions = sessions
	})
	for _, path := range []string{"/ui/api/session", "/ui/api/watch"} {
		_, answer, header := s.ask("GET", path, "", "Cookie", "honua-c1-0=old") // the answer of a stream is complete when it ends
		if cookie := strings.Join(header["Set-Cookie"], " "); !strings.Contains(cookie, "honua-c1-0=ada-token;") || strings.Contains(answer, `"signIn":true`) || strings.Contains(answer, "signedout") {
			t.Errorf("%s: %s, with the cookies %s", path, answer, cookie)
		}
	}
	_, answer, header := s.ask("GET", "/ui/api/session", "", "Cookie", "honua-c1-0=blocked")
	if !strings.Contains(answer, `"signIn":true`) || !strings.Contains(header.Get("Set-Cookie"), "Max-Age=0") {
		t.Errorf("somebody who was blocked: %s %v", answer, header["Set-Cookie"])
	}
	s.ask("DELETE", "/ui/api/session", "", "Cookie", "honua-c1-0=old")
	if sessions.ended != "old" {
		t.Errorf("signing out ends the session %q", sessions.ended)
	}
}

// member is the tests' cluster as the admin API sees it.
type member struct{ *admintest.Node }

func (m member) Propose(_ context.Context, id string, issued int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error) {
	return m.Apply(fsm.Header{RequestID: id, IssuedAt: issued, Caller: caller}, payload), nil
}

func (m member) Linearize(context.Context) (*fsm.State, error) { return m.Store().State(), nil }

func (member) Status() admin.Status {
	return admin.Status{NodeID: "n1", LeaderID: "n1", Term: 1, HasQuorum: true, Servers: []admin.RaftServer{{ID: "n1", Voter: true}}}
}
func (member) Members() []admin.Member                            { return nil }
func (member) Transfer(context.Context, *pb.Caller, string) error { return nil }
func (member) Remove(context.Context, *pb.Caller, string) (uint64, error) {
	return 0, nil
}
func (member) Add(context.Context, string) (string, uint64, error) { return "", 0, nil }

// people has the identity for each token of the tests.
var people = map[string]admin.Identity{
	"ada-token":  {Name: "grace", Authentication: "token", Roles: map[string]admin.Role{admin.AllEnvironments: admin.Approver}},
	"look-token": {Name: "lou", Authentication: "token", Roles: map[string]admin.Role{"production": admin.Viewer}},
}

type tokens struct{}

var errWho = errors.New("the token is not known here")

func (tokens) Identify(ctx context.Context) (admin.Identity, error) {
	headers, _ := metadata.FromIncomingContext(ctx)
	for _, value := range headers.Get("authorization") {
		if identity, ok := people[strings.TrimPrefix(value, "Bearer ")]; ok {
			if caller, ok := peer.FromContext(ctx); ok {
				identity.Source = caller.Addr.String()
			}
			return identity, nil
		}
	}
	return admin.Identity{}, errWho
}

// site is a console for the tests' cluster.
type site struct {
	t       *testing.T
	cluster member
	server  *httptest.Server
	handler *Handler
}

func newSite(t *testing.T, alter ...func(*Config)) *site {
	t.Helper()
	cluster := member{admintest.New(t)}
	api, err := admin.New(admin.Config{
		Proposer: cluster, Reader: cluster, Store: cluster.Store(), Membership: cluster, Authenticator: tokens{},
		Data: admintest.NewData(t), HolderGuard: admintest.Guards{}, DiskGuard: admintest.Guards{},
		Classify: func(error) admin.Failure { return "" }, Logger: slog.New(slog.DiscardHandler), Now: func() time.Time { return admintest.Epoch },
	})
	if err != nil {
		t.Fatal(err)
	}
	conn, err := api.Local()
	if err != nil {
		t.Fatal(err)
	}
	config := Config{
		Conn: conn, Identify: api.Identify, Logger: slog.New(slog.DiscardHandler), Authentication: true, NodeID: "n1", Hosts: []string{"honua.example.org"},
		CommitPage: func() string { return "https://git.example.org/gis/commit/{commit}" },
		History:    func() string { return fmt.Sprintf("c1.%d", cluster.Store().State().Meta().Epoch) },
		Catalogs:   newBuilder(t).registry,
	}
	for _, a := range alter {
		a(&config)
	}
	handler, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
		handler.Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		api.Drain(ctx)
		conn.Close()
	})
	return &site{t: t, cluster: cluster, server: server, handler: handler}
}

// ask sends a request; headers are alternating names and values.
func (s *site) ask(method, path, body string, headers ...string) (status int, answer string, header http.Header) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.server.URL+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Host" {
			request.Host = headers[i+1]
		}
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return response.StatusCode, string(content), response.Header
}

const (
	ada = "Bearer ada-token"
	lou = "Bearer look-token"
)

func TestCallsAreThoseOfTheAPI(t *testing.T) {
	s := newSite(t)
	id := s.cluster.Create("production", "roads")
	status, answer, _ := s.ask("POST", "/ui/api/DeploymentService/GetDeployment", `{"id":"`+id+`"}`, "Authorization", ada)
	var found struct {
		Deployment struct{ ID, State, Author string }
	}
	if err := json.Unmarshal([]byte(answer), &found); err != nil || status != http.StatusOK {
		t.Fatalf("%d %s: %v", status, answer, err)
	}
	if found.Deployment.ID != id || found.Deployment.State != "DEPLOYMENT_STATE_AWAITING_APPROVAL" || found.Deployment.Author != "Ada" {
		t.Errorf("got %+v", found)
	}
	status, answer, header := s.ask("POST", "/ui/api/DeploymentService/ApproveDeployment", `{"id":"`+id+`"}`, "Authorization", ada)
	if status != http.StatusOK || header.Get("Honua-Request-Id") == "" {
		t.Fatalf("approving: %d %s", status, answer)
	}
	for record := range s.cluster.Store().State().AuditBack(^uint64(0)) {
		if record.Action == "deployment.approve" && !strings.HasPrefix(record.Source, "127.0.0.1:") {
			t.Errorf("the audit shows the source %q, not the browser's address", record.Source)
		}
	}
	status, answer, _ = s.ask("POST", "/ui/api/DeploymentService/ApproveDeployment", `{"id":"`+id+`"}`, "Authorization", lou)
	if status != http.StatusForbidden || !strings.Contains(answer, "ErrorInfo") || !strings.Contains(answer, "approver") {
		t.Errorf("somebody who may only look approves: %d %s", status, answer)
	}
}

func TestOnlyPeoplesMethodsAreCalled(t *testing.T) {
	s := newSite(t)
	for _, path := range []string{
		"/ui/api/PeerService/Join", "/ui/api/NodeService/Stage", "/ui/api/Deployment/GetDeployment", "/ui/api/DeploymentService/WatchDeployments",
		"/ui/api/ClusterService/SaveSnapshot", "/ui/api/DeploymentService/None",
	} {
		if status, answer, _ := s.ask("POST", path, `{}`, "Authorization", ada); status == http.StatusOK {
			t.Errorf("%s: %d %s", path, status, answer)
		}
	}
}

func TestForeignPagesAreRefused(t *testing.T) {
	s := newSite(t)
	id := s.cluster.Create("production", "roads")
	approve := `{"id":"` + id + `"}`
	for name, headers := range map[string][]string{
		"a page of another origin": {"Sec-Fetch-Site", "cross-site"},
		"a page of another site":   {"Origin", "https://evil.example"},
		"a rebound name":           {"Host", "evil.example:5000"},
	} {
		headers = append(headers, "Authorization", ada)
		if status, answer, _ := s.ask("POST", "/ui/api/DeploymentService/ApproveDeployment", approve, headers...); status < 400 {
			t.Errorf("%s: %d %s", name, status, answer)
		}
	}
	if d := s.cluster.Store().State().Deployment(id); len(d.Approvals) > 0 {
		t.Errorf("approved by %v", d.Approvals)
	}
	for _, host := range []string{"localhost:5000", "127.0.0.1", "[::1]:5000", "10.1.2.3:5000", "honua.example.org", "HONUA.example.org:443"} {
		if status, answer, _ := s.ask("GET", "/ui/api/session", "", "Host", host); status != http.StatusOK {
			t.Errorf("%s: %d %s", host, status, answer)
		}
	}
}

func TestSignInAndOut(t *testing.T) {
	s := newSite(t)
	_, answer, _ := s.ask("GET", "/ui/api/session", "")
	if !strings.Contains(answer, `"signIn":true`) {
		t.Errorf("a stranger: %s", answer)
	}
	if status, answer, header := s.ask("POST", "/ui/api/session", `{"token":"wrong"}`); status != http.StatusUnauthorized || len(header["Set-Cookie"]) > 0 {
		t.Errorf("a wrong token: %d %s %v", status, answer, header)
	}
	status, answer, header := s.ask("POST", "/ui/api/session", `{"token":" ada-token\n"}`)
	if status != http.StatusOK || !strings.Contains(answer, `"name":"grace"`) || !strings.Contains(answer, `"*":"approver"`) {
		t.Fatalf("%d %s", status, answer)
	}
	cookie := header["Set-Cookie"][0]
	for _, want := range []string{"honua-c1-", "HttpOnly", "SameSite=Lax", "Path=/"} {
		if !strings.Contains(cookie, want) {
			t.Errorf("the cookie %q lacks %s", cookie, want)
		}
	}
	session, _, _ := strings.Cut(cookie, ";")
	if _, answer, _ := s.ask("GET", "/ui/api/session", "", "Cookie", session); !strings.Contains(answer, `"name":"grace"`) {
		t.Errorf("with the cookie: %s", answer)
	}
	_, _, header = s.ask("DELETE", "/ui/api/session", "", "Cookie", session)
	if !strings.Contains(header["Set-Cookie"][0], "Max-Age=0") {
		t.Errorf("signing out leaves %v", header["Set-Cookie"])
	}
}

// A token that is too long for one cookie still works.
func TestLongTokensFit(t *testing.T) {
	long := strings.Repeat("x", 24_000)
	people[long] = admin.Identity{Name: "long", Authentication: "oidc", Roles: map[string]admin.Role{admin.AllEnvironments: admin.Viewer}}
	t.Cleanup(func() { delete(people, long) })
	s := newSite(t)
	_, _, header := s.ask("POST", "/ui/api/session", `{"token":"`+long+`"}`)
	var cookies []string
	for _, c := range header["Set-Cookie"] {
		if len(c) > 4096 {
			t.Errorf("a cookie has %d bytes", len(c))
		}
		pair, _, _ := strings.Cut(c, ";")
		cookies = append(cookies, pair)
	}
	if _, answer, _ := s.ask("GET", "/ui/api/session", "", "Cookie", strings.Join(cookies, "; ")); !strings.Contains(answer, `"name":"long"`) {
		t.Errorf("with the cookies: %s", answer)
	}
	for _, length := range []int{maxSession + 1, 2 << 20} {
		if status, answer, _ := s.ask("POST", "/ui/api/session", `{"token":"`+strings.Repeat("x", length)+`"}`); status != http.StatusRequestEntityTooLarge || !strings.Contains(answer, "too long") {
			t.Errorf("%d characters: %d %s", length, status, answer)
		}
	}
}

// events reads a stream until a condition holds, and returns what it read.
func (s *site) events(last string, until func(string) bool) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 20*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.server.URL+"/ui/api/watch", nil)
	if err != nil {
		s.t.Fatal(err)
	}
	request.Header.Set("Authorization", ada)
	if last != "" {
		request.Header.Set("Last-Event-ID", last)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	var read strings.Builder
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		read.WriteString(lines.Text() + "\n")
		if until(read.String()) {
			return read.String()
		}
	}
	s.t.Fatalf("the stream ended (%v): %s", lines.Err(), &read)
	return ""
}

func TestEventsGoOnWhereTheyEnded(t *testing.T) {
	s := newSite(t)
	roads := s.cluster.Create("production", "roads")
	first := s.events("", func(read string) bool {
		return strings.Contains(read, roads) && strings.Contains(read, "event: status") && strings.HasSuffix(read, "\n\n")
	})
	last := ""
	for line := range strings.Lines(first) {
		if id, ok := strings.CutPrefix(line, "id: "); ok {
			last = strings.TrimSpace(id)
		}
	}
	rivers := s.cluster.Create("production", "rivers")
	s.events(last, func(read string) bool { return strings.Contains(read, rivers) })
	for _, unknown := range []string{"c2.0/5", "c1.7/5", "nonsense"} {
		s.events(unknown, func(read string) bool { return strings.Contains(read, "event: reload") })
	}
}

// The event ready follows the current data, so that a page is drawn only when they are complete.
func TestThePresentComesFirst(t *testing.T) {
	s := newSite(t)
	roads := s.cluster.Create("production", "roads")
	read := s.events("", func(read string) bool { return strings.Contains(read, "event: ready") })
	for _, part := range []string{`"name":"development"`, `"name":"production"`, roads, "event: status"} {
		if !strings.Contains(strings.ReplaceAll(read, `": "`, `":"`), part) {
			t.Errorf("%q is not there yet: %s", part, read)
		}
	}
}

// A stream ends as soon as its credentials are no longer accepted, not only when the browser connects again.
func TestStreamsEndWithTheSession(t *testing.T) {
	var ended atomic.Bool
	s := newSite(t, func(c *Config) {
		identify := c.Identify
		c.Identify = func(ctx context.Context, caller admin.Caller) (admin.Identity, error) {
			if ended.Load() {
				return admin.Identity{}, errWho
			}
			return identify(ctx, caller)
		}
	})
	s.events("", func(read string) bool {
		ended.Store(strings.Contains(read, "event: ready"))
		return strings.Contains(read, "event: signedout")
	})
}

func TestEventsOfOtherEnvironmentsStayHidden(t *testing.T) {
	names := watched(people["look-token"])
	if len(names) != 1 || names[0] != "production" {
		t.Errorf("somebody who may see production watches %q", names)
	}
}

func TestPagesAndTheirPolicy(t *testing.T) {
	s := newSite(t)
	for _, path := range []string{"/ui/", "/ui/deployments/production-1", "/ui/layers/production/cities"} {
		status, page, header := s.ask("GET", path, "")
		if status != http.StatusOK || !strings.Contains(page, "/ui/static/app.js") {
			t.Errorf("%s: %d", path, status)
		}
		policy := header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "script-src 'self'") || strings.Contains(policy, "unsafe") || strings.Contains(policy, "http") {
			t.Errorf("%s: policy %q", path, policy)
		}
	}
	for _, name := range assetNames(t) {
		status, _, header := s.ask("GET", "/ui/static/"+name, "")
		if again, _, _ := s.ask("GET", "/ui/static/"+name, "", "If-None-Match", header.Get("Etag")); status != http.StatusOK || again != http.StatusNotModified {
			t.Errorf("%s: %d, then %d", name, status, again)
		}
	}
	if policy := contentPolicy("https://tiles.example.org/{z}/{x}/{y}.png"); !strings.Contains(policy, "img-src 'self' data: blob: https://tiles.example.org;") {
		t.Errorf("with a base map: %q", policy)
	}
}

// builder makes previews of a catalog without layers, or of a model.
type builder struct {
	registry *registry.Registry
	model    *model.Model
	// hangs is a deployment whose data source does not answer. begun is closed when its preview is begun.
	hangs  string
	begun  chan struct{}
	built  int
	opened []string
}

func (b *builder) OpenedSources(string) []string { return b.opened }

func (b *builder) Preview(ctx context.Context, id string) (*registry.Catalog, []registry.Withheld, error) {
	if id == b.hangs {
		close(b.begun)
		<-ctx.Done()
		return nil, nil, ctx.Err()
	}
	b.built++
	built, problems := b.registry.Build(ctx, registry.BuildInput{Environment: "production", Digest: id, Model: cmp.Or(b.model, &model.Model{Environment: "production"})})
	if built == nil {
		return nil, nil, errors.New(problems[0].Message)
	}
	return built, []registry.Withheld{{DataSource: "foreign", Type: "PostgreSQL", Layers: []string{"roads"}, New: true}}, nil
}

func newBuilder(t *testing.T) *builder { return newBuilderOf(t, t.TempDir()) }

func newBuilderOf(t *testing.T, folder string) *builder {
	files, err := indexed.New(indexed.Config{DataDirectory: folder, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: files}, Logger: slog.New(slog.DiscardHandler),
		LookupEnv: func(string) (string, bool) { return "", false }, ReadFile: func(string) ([]byte, error) { return nil, errWho },
	})
	if err != nil {
		t.Fatal(err)
	}
	return &builder{registry: r}
}

func TestPreviews(t *testing.T) {
	b := newBuilder(t)
	s := newSite(t, func(c *Config) {
		c.Preview = b
		c.PreviewRole = admin.Approver
	})
	id := s.cluster.Create("production", "roads")
	if status, answer, _ := s.ask("GET", "/ui/preview/"+id, "", "Authorization", lou); status != http.StatusForbidden {
		t.Errorf("somebody who may only look: %d %s", status, answer)
	}
	status, answer, _ := s.ask("GET", "/ui/preview/"+id, "", "Authorization", ada)
	if status != http.StatusOK || !strings.Contains(answer, `"dataSource":"foreign"`) {
		t.Errorf("%d %s", status, answer)
	}
	status, answer, _ = s.ask("GET", "/ui/preview/"+id+"/ogc/collections", "", "Authorization", ada)
	if status != http.StatusOK || !strings.Contains(answer, "/ui/preview/"+id+"/ogc/collections") {
		t.Errorf("the links lead elsewhere: %d %s", status, answer)
	}
	b.opened = []string{"foreign"}
	s.ask("GET", "/ui/preview/"+id, "", "Authorization", ada)
	if b.built != 2 {
		t.Errorf("built %d times: once, and once more for a data source that was opened", b.built)
	}
	for _, word := range []string{"rivers", "lakes"} {
		s.ask("GET", "/ui/preview/"+s.cluster.Create("production", word), "", "Authorization", ada)
	}
	if len(s.handler.previews.entries) != previews {
		t.Errorf("%d previews are kept", len(s.handler.previews.entries))
	}
	b.hangs = s.cluster.Create("production", "swamps")
	b.begun = make(chan struct{})
	slow, leave := context.WithCancel(t.Context())
	left := make(chan error, 1)
	go func() { _, err := s.handler.open(slow, b.hangs, ""); left <- err }()
	wait.Receive(t, b.begun)
	if status, answer, _ := s.ask("GET", "/ui/preview/"+id, "", "Authorization", ada); status != http.StatusOK {
		t.Errorf("while another preview waits for its data source: %d %s", status, answer)
	}
	leave()
	if err := wait.Receive(t, left); !errors.Is(err, context.Canceled) {
		t.Errorf("the person who left gets %v", err)
	}
	s.handler.Close()
	if err := b.registry.Close(t.Context()); err != nil {
		t.Errorf("a preview was not let go: %v", err)
	}
}

func TestLayersAreListedInParts(t *testing.T) {
	b := newBuilder(t)
	m := &model.Model{Environment: "production", DataSources: []model.DataSource{{ID: "files", Type: model.TypeGeoJSON, ConnectionString: "x.geojson"}}}
	service := model.Service{ID: "gis"}
	for i := range 2*layersAtOnce + 1 {
		service.Layers = append(service.Layers, model.Layer{
			ID: fmt.Sprintf("layer-%03d", i), Title: fmt.Sprintf("Title %d", i), DataSource: "files", GeometryType: "Point", SRID: 4326, Service: "gis",
		})
	}
	m.Services = []model.Service{service}
	for _, environment := range []string{"archive", "production", "staging"} { // the pages show production first
		built, problems := b.registry.Build(t.Context(), registry.BuildInput{Environment: environment, Digest: "d", Model: m})
		if built == nil {
			t.Fatal(problems)
		}
		b.registry.Swap(environment, built)
	}
	s := newSite(t, func(c *Config) { c.Catalogs = b.registry })
	for query, want := range map[string]struct {
		who         string
		first       string
		listed, all int
	}{
		"":                                   {ada, "production/layer-000", layersAtOnce, 6*layersAtOnce + 3},
		"?environment=production&offset=400": {ada, "production/layer-400", 1, 2*layersAtOnce + 1},
		"?find=TITLE%20399":                  {ada, "production/layer-399", 3, 3},
		"?find=title+7&environment=staging":  {ada, "staging/layer-007", 11, 11},
		"?offset=400":                        {lou, "production/layer-400", 1, 2*layersAtOnce + 1},
	} {
		_, answer, _ := s.ask("GET", "/ui/api/layers"+query, "", "Authorization", want.who)
		var found struct {
			Layers []listedLayer
			Total  int
		}
		if err := json.Unmarshal([]byte(answer), &found); err != nil || len(found.Layers) != want.listed || found.Total != want.all {
			t.Errorf("%s: %d of %d layers: %v", query, len(found.Layers), found.Total, err)
			continue
		}
		if first := found.Layers[0].Environment + "/" + found.Layers[0].ID; first != want.first {
			t.Errorf("%s begins with %s", query, first)
		}
	}
	if status, _, _ := s.ask("GET", "/ui/api/layers", ""); status != http.StatusUnauthorized {
		t.Errorf("a stranger gets %d", status)
	}
	// The ways to use a layer are for people who may see it.
	for query, want := range map[string]struct {
		who    string
		status int
	}{
		"environment=staging&layer=layer-007":    {ada, http.StatusOK},
		"environment=production&layer=layer-007": {lou, http.StatusOK},
		"environment=staging&layer=layer-008":    {lou, http.StatusForbidden},
		"environment=staging&layer=layer-009":    {"", http.StatusUnauthorized},
		"environment=staging&layer=nothing":      {ada, http.StatusNotFound},
		"environment=nothing&layer=layer-007":    {ada, http.StatusNotFound},
	} {
		status, answer, _ := s.ask("GET", "/ui/api/usage?"+query, "", "Authorization", want.who)
		if status != want.status || (status == http.StatusOK) != strings.Contains(answer, "/ogc/collections/layer-007/tiles/WebMercatorQuad?f=tilejson") {
			t.Errorf("%s: %d, not %d: %s", query, status, want.status, answer)
		}
	}
}

// issuer returns a token for the right code.
type issuer struct {
	proof auth.Proof
	token string
}

func (i *issuer) Address(_ context.Context, redirect string, proof auth.Proof) (string, error) {
	i.proof = proof
	return "https://login.example.org/?redirect=" + redirect, nil
}

func (i *issuer) Token(_ context.Context, _, code string, proof auth.Proof) (string, error) {
	if code != "the-code" || proof != i.proof {
		return "", errWho
	}
	return i.token, nil
}

func TestSignInAtTheIssuer(t *testing.T) {
	login := &issuer{token: "ada-token"}
	s := newSite(t, func(c *Config) {
		c.SignIn = login
		c.PublicURL = "https://honua.example.org"
	})
	const page = "/ui/environments/eu.prod?layer=a%20b.c"
	status, _, header := s.ask("GET", "/ui/login/start?next="+url.QueryEscape(page), "")
	if status != http.StatusFound || header.Get("Location") != "https://login.example.org/?redirect=https://honua.example.org/ui/login/callback" {
		t.Fatalf("%d %v", status, header)
	}
	proof, _, _ := strings.Cut(header["Set-Cookie"][0], ";")
	back := "/ui/login/callback?code=the-code&state="
	for name, test := range map[string]struct{ path, cookie, to string }{
		"the browser that went there": {back + login.proof.State, proof, page},
		"another browser":             {back + login.proof.State, "other=1", "/ui/login?problem="},
		"another sign-in":             {back + "x", proof, "/ui/login?problem="},
		"a wrong code":                {"/ui/login/callback?code=x&state=" + login.proof.State, proof, "/ui/login?problem="},
	} {
		status, _, header := s.ask("GET", test.path, "", "Cookie", test.cookie)
		signedIn := strings.Contains(strings.Join(header["Set-Cookie"], " "), "ada-token")
		if status != http.StatusFound || !strings.HasPrefix(header.Get("Location"), test.to) || signedIn != (test.to == page) {
			t.Errorf("%s: %d to %q, signed in: %t", name, status, header.Get("Location"), signedIn)
		}
	}
	login.token = strings.Repeat("x", maxSession+1)
	people[login.token] = people["ada-token"]
	t.Cleanup(func() { delete(people, login.token) })
	_, _, header = s.ask("GET", back+login.proof.State, "", "Cookie", proof)
	if to := header.Get("Location"); !strings.HasPrefix(to, "/ui/login?problem=") || !strings.Contains(to, "too+long") {
		t.Errorf("with a token that no browser can store: to %q", to)
	}
	for _, next := range []string{"https://evil.example/", "//evil.example", "/\\evil.example", "/ui/\r\nX: y"} {
		if got := localPath(next); got != "/ui/" {
			t.Errorf("after signing in a link leads to %q", got)
		}
	}
}

func assetNames(t *testing.T) (names []string) {
	t.Helper()
	err := fs.WalkDir(static, "static", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, strings.TrimPrefix(name, "static/"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func getAsset(t *testing.T, name, acceptEncoding, ifNoneMatch string) *httptest.ResponseRecorder {
	t.Helper()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/"+name, nil)
	request.Header.Set("Accept-Encoding", acceptEncoding)
	request.Header.Set("If-None-Match", ifNoneMatch)
	response := httptest.NewRecorder()
	Assets().ServeHTTP(response, request)
	return response
}

// A page needs little before it shows something, and the background of its maps is small.
func TestAssetsAreSmall(t *testing.T) {
	scripts := 0
	for _, name := range assetNames(t) {
		if strings.HasSuffix(name, ".js") {
			scripts += getAsset(t, name, "gzip", "").Body.Len()
		}
	}
	land := getAsset(t, "land.json", "gzip", "")
	if kind := land.Header().Get("Content-Type"); land.Body.Len() > 80<<10 || kind != "application/json" {
		t.Errorf("the outline of land has %d bytes of the type %s", land.Body.Len(), kind)
	}
	if scripts > 134<<10 {
		t.Errorf("the scripts have %d bytes", scripts)
	}
}

func TestAssetsHonourRefusedEncodingsAndWeakETags(t *testing.T) {
	first := getAsset(t, "map.js", "gzip;q=0", "")
	if encoding := first.Header().Get("Content-Encoding"); first.Code != http.StatusOK || encoding != "" {
		t.Errorf("got status %d with the encoding %q", first.Code, encoding)
	}
	if again := getAsset(t, "map.js", "gzip", "W/"+first.Header().Get("Etag")); again.Code != http.StatusNotModified {
		t.Errorf("got status %d for a weak ETag", again.Code)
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
		if _, err := New(bad); !errors.Is(err, errConfig) || !strings.Contains(err.Error(), name+" is required") {
			t.Errorf("without %s: %v", name, err)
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
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		recorder := httptest.NewRecorder()
		r.Host = test.host
		if test.token != "" {
			r.Header.Set("Authorization", "Bearer "+test.token)
		}
		s.handler.Home(recorder, r)
		if recorder.Header().Get("Location") != test.to {
			t.Errorf("%s with the token %q leads to %s", test.host, test.token, recorder.Header().Get("Location"))
		}
	}
}
