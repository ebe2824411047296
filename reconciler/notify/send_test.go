package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// hostile is a text that has an effect in one format or another, and is longer than most limits.
var hostile = "<!channel> <https://evil.example|click> [click](https://evil.example) *bold* {{DATE(2020-01-01)}}\r\nBcc: x@evil.example\u202e " + strings.Repeat("Straße 🙂 ", 400)

// taken is a request as a receiver sees it.
type taken struct {
	method, path string
	header       http.Header
	body         string
}

// server starts a server on loopback, and makes the rig's references lead there. It returns the requests that arrive.
func (r *rig) server(answer func(taken) (int, string)) *[]taken {
	r.t.Helper()
	var all []taken
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			r.t.Error(err)
		}
		one := taken{q.Method, q.URL.RequestURI(), q.Header, string(body)}
		all = append(all, one)
		code, text := answer(one)
		w.WriteHeader(code)
		_, _ = io.WriteString(w, text)
	}))
	r.t.Cleanup(server.Close)
	r.config.Expand = func(reference string) (string, error) {
		if strings.Contains(reference, "URL") {
			return server.URL + "/secret-path", nil
		}
		return strings.ToLower(strings.Trim(reference, "${}")), nil
	}
	return &all
}

func ok(text string) func(taken) (int, string) {
	return func(taken) (int, string) { return http.StatusOK, text }
}

// send sends the next event of a target and returns the target's reference for the message.
func (r *rig) send(target string) string {
	r.t.Helper()
	reference, err := newSender(r.config).send(r.t.Context(), r.Store().State(), target, r.undelivered(target)[:1])
	if err != nil {
		r.t.Fatal(err)
	}
	return reference
}

// fails sends the next event of a target, and returns the failure.
func (r *rig) fails(target string) *failure {
	r.t.Helper()
	_, err := newSender(r.config).send(r.t.Context(), r.Store().State(), target, r.undelivered(target)[:1])
	f, ok := errors.AsType[*failure](err)
	if !ok {
		r.t.Fatalf("%s takes the message: %v", target, err)
	}
	return f
}

// approval creates a deployment that waits for approval.
func (r *rig) approval() string {
	r.t.Helper()
	return r.Create("production", "roads")
}

// The expected signature is the one in the tests of the specification's libraries.
func TestWebhookSignature(t *testing.T) {
	got, err := sign("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", []byte(`{"test": 2432232314}`))
	if err != nil || got != "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=" {
		t.Errorf("%s, %v", got, err)
	}
	if both, err := sign("whsec_AAAA BBBB", "a", "1", nil); err != nil || len(strings.Fields(both)) != 2 {
		t.Errorf("two secrets sign as %q, %v", both, err)
	}
	if _, err := sign("no base64!", "a", "1", nil); err == nil || strings.Contains(err.Error(), "no base64!") {
		t.Errorf("a bad secret: %v", err)
	}
}

func TestWebhook(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${URL}"})
	all := r.server(ok(""))
	id := r.approval()
	r.send("hook")
	r.send("hook")
	var payload webhookPayload
	if err := json.Unmarshal([]byte((*all)[0].body), &payload); err != nil {
		t.Fatal(err)
	}
	event := r.undelivered("hook")[0]
	if payload.Type != "approval" || payload.Data.ID != event.ID || payload.Data.DeploymentID != id || payload.Data.RequiredApprovers != 1 ||
		payload.Data.Until == nil || payload.Data.Command != "honua deployment approve "+id || payload.Data.URL != r.config.Console+"deployments/"+id {
		t.Errorf("%+v", payload)
	}
	first := (*all)[0]
	again := (*all)[1]
	if first.body != again.body || first.header.Get("webhook-id") != event.ID || again.header.Get("webhook-id") != event.ID || len(first.body) > 20_000 {
		t.Errorf("sent as %+v, and then as %+v", first, again)
	}
}

// The names in a completed deployment's event are its approvers, not the reason for it.
func TestCompletedNamesApprovers(t *testing.T) {
	e := &fsm.Event{Kind: fsm.EventCompleted, ID: "id", Environment: "production", Commit: "5e61af1", Actor: fsm.Watcher, Reason: "ann, bob"}
	if m := compose("", []*fsm.Event{e}); !slices.Contains(m.facts, fact{"Approved by", "ann, bob"}) {
		t.Errorf("%+v", m.facts)
	}
	r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${URL}"})
	all := r.server(ok(""))
	m := compose("", []*fsm.Event{e})
	if err := newSender(r.config).postWebhook(t.Context(), &fsm.Notification{URL: "${URL}"}, &m, []*fsm.Event{e}); err != nil {
		t.Fatal(err)
	}
	if body := (*all)[0].body; !strings.Contains(body, `"reason":"","approvedBy":"ann, bob"`) {
		t.Error(body)
	}
}

// Texts from others are shown literally in every format, and stay within the limits of each service.
func TestTextStaysText(t *testing.T) {
	e := &fsm.Event{
		Kind: fsm.EventFailed, ID: "id", Environment: "production", DeploymentID: "d", Author: hostile, Summary: hostile, Actor: hostile, Reason: hostile,
	}
	m := compose("https://honua.example.org/ui/", []*fsm.Event{e})
	slack := slackFormat(&m)
	for _, block := range slack.Blocks {
		limit := slackSection
		if block.Type == "header" {
			limit = slackHeader
		}
		if len(utf16.Encode([]rune(block.Text.Text))) > limit || (block.Text.Type == "mrkdwn" && strings.Contains(block.Text.Text, "evil")) {
			t.Errorf("a block of type %s has %d characters: %.80q", block.Type, len([]rune(block.Text.Text)), block.Text.Text)
		}
	}
	var words strings.Builder
	for _, run := range teamsLine(teamsElement{Text: "Environment:"}, teamsElement{Text: "production"}).Inlines {
		words.WriteString(run.Text)
	}
	if words.String() != "Environment: production" {
		t.Errorf("Teams shows %q", words.String())
	}
	m.title = hostile
	if text := slackFormat(&m).Text; strings.ContainsAny(text, "<>") || len([]rune(text)) > 4000 {
		t.Errorf("a notification shows %q", text)
	}
	for range 100 {
		m.facts = append(m.facts, fact{"Reason", hostile})
	}
	card, err := teamsFormat(&m)
	if err != nil || 2*len(utf16.Encode([]rune(string(card)))) >= 28<<10 || strings.Contains(string(card), `"TextBlock"`) || !json.Valid(card) {
		t.Errorf("a card has %d bytes: %v", len(card), err)
	}
}

// A Slack bot edits its one message about each deployment. If that message is gone, it sends a new one.
func TestSlackEditsItsMessage(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "slack", Type: "slack", Url: "${URL}", Token: "${TOKEN}", Channel: "#gis"})
	gone := false
	all := r.server(func(q taken) (int, string) {
		if gone && strings.HasSuffix(q.path, "chat.update") {
			return http.StatusOK, `{"ok":false,"error":"message_not_found"}`
		}
		return http.StatusOK, `{"ok":true,"channel":"C1","ts":"17.5"}`
	})
	id := r.approval()
	if reference := r.send("slack"); reference != "C1:17.5" {
		t.Fatalf("the message is %q", reference)
	}
	number := r.undelivered("slack")[0].Number
	r.Lead(&pb.Payload{Command: &pb.Payload_RecordDelivery{RecordDelivery: &pb.RecordDelivery{
		Target: "slack", First: number, Last: number, Step: delivered, Reference: "C1:17.5",
	}}})
	r.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id}}})
	if step := r.decide("slack", 0, nil); step.Action != Send {
		t.Errorf("an edit is claimed: %+v", step)
	}
	r.send("slack")
	gone = true
	if f := r.fails("slack"); !f.gone {
		t.Fatalf("a message that is gone: %+v", f)
	}
	r.record("slack", 1, claimed) // a message that is claimed is a new one
	r.send("slack")
	var paths []string
	for _, q := range *all {
		paths = append(paths, strings.TrimPrefix(q.path, "/secret-path/"))
	}
	if !slices.Equal(paths, []string{"chat.postMessage", "chat.update", "chat.update", "chat.postMessage"}) {
		t.Errorf("it called %q", paths)
	}
	if edit := (*all)[1]; !strings.Contains(edit.body, `"ts":"17.5"`) || !strings.Contains(edit.body, `"channel":"C1"`) || edit.header.Get("Authorization") != "Bearer token" {
		t.Errorf("it is edited by %+v", edit)
	}
}

// Each Git host gets a status in its own format, and only once.
func TestCommitStatus(t *testing.T) {
	for provider, test := range map[string]struct{ header, list, create, same string }{
		"github":  {"Bearer token", "/repos/example/config/commits/C/status?per_page=100", "/repos/example/config/statuses/C", `{"statuses":[{"state":"pending","context":"honua/production","description":"D","target_url":"U"}]}`},
		"gitea":   {"token token", "/repos/example/config/commits/C/status?limit=50", "/repos/example/config/statuses/C", `{"statuses":[{"status":"pending","context":"honua/production","description":"D","target_url":"U"}]}`},
		"forgejo": {"token token", "/repos/example/config/commits/C/status?limit=50", "/repos/example/config/statuses/C", `{"statuses":[{"status":"pending","context":"honua/production","description":"D","target_url":"U"}]}`},
		"gitlab":  {"", "/projects/example%2Fconfig/repository/commits/C/statuses?per_page=100&name=honua%2Fproduction", "/projects/example%2Fconfig/statuses/C", `[{"status":"pending","name":"honua/production","description":"D","target_url":"U"}]`},
	} {
		t.Run(provider, func(t *testing.T) {
			r := newRig(t, &pb.NotificationValue{Name: "status", Type: "commit-status", Provider: provider, Url: "${URL}", Token: "${TOKEN}"})
			id := r.approval()
			commit := r.undelivered("status")[0].Commit
			known := false
			all := r.server(func(q taken) (int, string) {
				switch {
				case q.method == http.MethodPost:
					return http.StatusCreated, "{}"
				case known:
					return http.StatusOK, strings.NewReplacer("D", "Waits for approval", "U", r.config.Console+"deployments/"+id).Replace(test.same)
				default:
					return http.StatusOK, strings.NewReplacer("honua/", "ci/").Replace(test.same)
				}
			})
			r.send("status")
			known = true
			r.send("status")
			if len(*all) != 3 {
				t.Fatalf("%d calls: a status is written only if it differs", len(*all))
			}
			list := (*all)[0]
			create := (*all)[1]
			in := func(path string) string { return "/secret-path" + strings.ReplaceAll(path, "/C", "/"+commit) }
			if list.path != in(test.list) || create.path != in(test.create) || list.header.Get("Authorization") != test.header {
				t.Errorf("it asked %s and wrote %s as %q", list.path, create.path, list.header.Get("Authorization"))
			}
			if !strings.Contains(create.body, `"honua/production"`) || !strings.Contains(create.body, "Waits for approval") {
				t.Errorf("it wrote %s", create.body)
			}
		})
	}
}

// GitLab answers with status 400 or 409 if it has the state already, or is busy with the commit. Neither is a refusal.
// GitLab accepts no empty address.
func TestStatusAtGitLab(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "status", Type: "commit-status", Provider: "gitlab", Url: "${URL}", Token: "${TOKEN}"})
	r.config.Console = ""
	r.approval()
	code := http.StatusBadRequest
	answer := `{"message":"Cannot transition status via :enqueue from :pending"}`
	all := r.server(func(q taken) (int, string) {
		if q.method == http.MethodGet {
			return http.StatusOK, "[]"
		}
		return code, answer
	})
	r.send("status")
	if body := (*all)[1].body; strings.Contains(body, "target_url") {
		t.Errorf("it wrote %s", body)
	}
	code = http.StatusConflict
	answer = `{"message":"409 Conflict: Resource lock"}`
	if f := r.fails("status"); f.final {
		t.Errorf("a commit that is locked for a moment: %+v", f)
	}
	code = http.StatusForbidden
	answer = `{"message":"403 Forbidden"}`
	if f := r.fails("status"); !f.final {
		t.Errorf("a token that may not: %+v", f)
	}
}

// Each host says in its own way how long to wait after too many requests. GitHub does so with status 403 or 429.
func TestTooManyRequests(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "status", Type: "commit-status", Provider: "github", Url: "${URL}", Token: "${TOKEN}"})
	r.approval()
	for _, test := range []struct {
		name   string
		header map[string]string
		body   string
		after  time.Duration
	}{
		{"secondary limit", map[string]string{"Retry-After": "90"}, "{}", 90 * time.Second},
		{"no header", nil, `{"message":"You have exceeded a secondary rate limit."}`, time.Minute},
		{"primary limit", map[string]string{"X-RateLimit-Remaining": "0", "X-RateLimit-Reset": fmt.Sprint(r.config.ClusterTime().Add(10 * time.Minute).Unix())}, "{}", 10 * time.Minute},
		{"GitLab's limit", map[string]string{"RateLimit-Remaining": "0", "RateLimit-Reset": fmt.Sprint(r.config.ClusterTime().Add(5 * time.Minute).Unix())}, "rate limit", 5 * time.Minute},
	} {
		for _, code := range []int{http.StatusForbidden, http.StatusTooManyRequests} {
			r.config.Transport = transport(func(*http.Request) (*http.Response, error) {
				answer := status(code)
				answer.Body = io.NopCloser(strings.NewReader(test.body))
				for name, value := range test.header {
					answer.Header.Set(name, value)
				}
				return answer, nil
			})
			if f := r.fails("status"); f.final || f.after.Round(10*time.Second) != test.after {
				t.Errorf("%s with status %d: %+v", test.name, code, f)
			}
		}
	}
}

// I40
func TestStatusDescriptionsQuoteNobody(t *testing.T) {
	kinds := []fsm.EventKind{fsm.EventApproval, fsm.EventApproved, fsm.EventCompleted, fsm.EventRolledBack, fsm.EventRejected, fsm.EventFailed}
	for _, kind := range kinds {
		_, description := statusOf(&fsm.Event{Kind: kind, Actor: "secret", Reason: "secret"})
		if description == "" || strings.Contains(description, "secret") {
			t.Errorf("%s: %q", kind, description)
		}
	}
}

// No error, log message or state contains a secret, an address or a part of one, whatever goes wrong.
func TestProblemsHoldNoSecrets(t *testing.T) {
	secrets := []string{"secret-path", "127.0.0.1", "xoxb-token", "hooks.example"}
	targets := []*pb.NotificationValue{
		{Name: "webhook", Type: "webhook", Url: "${URL}"}, {Name: "slack", Type: "slack", Url: "${URL}"}, {Name: "teams", Type: "teams", Url: "${URL}"},
		{Name: "bot", Type: "slack", Url: "${URL}", Token: "${TOKEN}", Channel: "C1"},
		{Name: "status", Type: "commit-status", Provider: "github", Url: "${URL}", Token: "${TOKEN}"},
	}
	for name, wrong := range map[string]func(*rig){
		"refused": func(r *rig) {
			r.server(func(q taken) (int, string) { return http.StatusForbidden, q.path + " xoxb-token" })
		},
		"redirect": func(r *rig) { r.server(func(taken) (int, string) { return http.StatusFound, "secret-path" }) },
		"not JSON": func(r *rig) {
			r.server(func(taken) (int, string) { return http.StatusOK, `{"ok":false,"error":"xoxb-token"}` })
		},
		"nobody there": func(r *rig) {
			r.config.Expand = func(string) (string, error) { return "http://127.0.0.1:1/secret-path", nil }
		},
		"no address": func(r *rig) {
			r.config.Expand = func(string) (string, error) { return "hooks.example\x7f/secret-path", nil }
		},
		"a transport that tells": func(r *rig) {
			r.config.Transport = transport(func(q *http.Request) (*http.Response, error) { return nil, errors.New(q.URL.String()) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, targets...)
			r.approval()
			wrong(r)
			var logged journal
			r.config.Logger = slog.New(slog.NewTextHandler(&logged, nil))
			for _, to := range targets {
				n, err := New(r.config)
				if err != nil {
					t.Fatal(err)
				}
				c := &deliveryWorker{Notifier: n, term: 1, target: to.GetName()}
				c.carryOut(t.Context(), r.Store().State(), Step{Action: Send, Events: r.undelivered(to.GetName())[:1]})
			}
			var state bytes.Buffer
			if err := fsm.WriteSnapshot(&state, r.Store().State()); err != nil {
				t.Fatal(err)
			}
			for _, secret := range secrets {
				inState := bytes.Contains(state.Bytes(), []byte(secret)) && secret != "127.0.0.1" // the state has this node's own address
				if strings.Contains(logged.String(), secret) || inState {
					t.Errorf("%q is in the log or in the state:\n%s", secret, logged.String())
				}
			}
		})
	}
}

func TestEachPartIsNeeded(t *testing.T) {
	for name, leave := range map[string]func(*Config){
		"Store": func(c *Config) { c.Store = nil }, "Proposer": func(c *Config) { c.Proposer = nil }, "Expand": func(c *Config) { c.Expand = nil },
		"Now": func(c *Config) { c.Now = nil }, "Random": func(c *Config) { c.Random = nil }, "Logger": func(c *Config) { c.Logger = nil },
	} {
		config := newRig(t).config
		leave(&config)
		if !errors.Is(config.Validate(), errConfig) || !strings.HasSuffix(config.Validate().Error(), name) {
			t.Errorf("without %s: %v", name, config.Validate())
		}
	}
}

func TestTargetsThatCannotBeUsed(t *testing.T) {
	office := &postOffice{}
	address, authorities := office.open(t)
	mail := func(name string, to ...string) *pb.NotificationValue {
		return &pb.NotificationValue{Name: name, Type: "mail", Server: address, From: "honua@example.org", To: to}
	}
	r := newRig(t, mail("nobody"), mail("wrong", "gis@example.org", "no address"), mail("refused", "nobody@example.org"),
		&pb.NotificationValue{Name: "hook", Type: "webhook"},
		&pb.NotificationValue{Name: "empty", Type: "webhook", Url: "${EMPTY}"},
		&pb.NotificationValue{Name: "status", Type: "commit-status", Token: "${TOKEN}", Provider: "subversion"})
	r.config.Authorities = authorities
	r.config.Expand = func(string) (string, error) { return "", nil }
	r.approval()
	for target, want := range map[string]string{
		"refused": "its server refuses a recipient with code 550", "nobody": "To is not set", "wrong": "To has an entry that is not an e-mail address", "hook": "Url is not set", "empty": "Url: ${EMPTY} is empty", "status": "Provider is needed",
	} {
		if f := r.fails(target); !strings.Contains(f.problem, want) {
			t.Errorf("%s: %s", target, f.problem)
		}
	}
	if len(office.mails) > 0 {
		t.Errorf("%d mails were sent", len(office.mails))
	}
	state := r.Store().State()
	if _, err := newSender(r.config).send(t.Context(), state, "gone", r.undelivered("hook")[:1]); !errors.Is(err, errTarget) {
		t.Errorf("a target that the settings do not name any more: %v", err)
	}
	n, err := New(r.config)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Test(t.Context(), "gone", "ann"); !errors.Is(err, errTarget) {
		t.Errorf("a test of it: %v", err)
	}
	status := state.Settings().Notification("status")
	for repository, want := range map[string]string{"/srv/config": "is not on a Git host", "https://git.example.org/a/b": "Provider is needed"} {
		if _, _, _, _, err := newSender(r.config).statusTarget(repository, status); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", repository, err)
		}
	}
}

// A test of commit statuses only looks whether the repository can be read.
func TestTestOfStatusesWritesNothing(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "status", Type: "commit-status", Provider: "github", Url: "${URL}", Token: "${TOKEN}"})
	all := r.server(ok("{}"))
	n, err := New(r.config)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Test(t.Context(), "status", "ann"); err != nil {
		t.Fatal(err)
	}
	if len(*all) != 1 || (*all)[0].method != http.MethodGet {
		t.Errorf("it sent %+v", *all)
	}
}

func TestWhatIsNotRepeated(t *testing.T) {
	for kind, want := range map[string]struct{ once, recognises bool }{
		fsm.NotificationWebhook: {true, true}, fsm.NotificationMail: {true, true}, fsm.NotificationCommitStatus: {false, true},
		fsm.NotificationSlack: {true, false}, fsm.NotificationTeams: {true, false},
	} {
		to := &fsm.Notification{Type: kind, OnUnknown: fsm.OnUnknownSkip}
		if once(to) != want.once || recognises(to) != want.recognises {
			t.Errorf("%s: once %v, recognises %v", kind, once(to), recognises(to))
		}
	}
}

// A message never goes to an address that nobody configured.
func TestRedirectsAreNotFollowed(t *testing.T) {
	for _, code := range []int{http.StatusFound, http.StatusTemporaryRedirect} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if q.URL.Path == "/hook" {
				http.Redirect(w, q, "/elsewhere", code)
			}
		}))
		t.Cleanup(server.Close)
		answer, err := newSender(Config{}).client.Post(server.URL+"/hook", "application/json", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if answer.StatusCode != code {
			t.Errorf("after %d, the message went to %s", code, answer.Request.URL)
		}
	}
}
