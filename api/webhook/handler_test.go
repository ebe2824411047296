package webhook

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

type sender struct {
	name, configured string
	delivery         delivery
}

// senders returns a valid delivery of every kind of sender.
func senders() []sender {
	return []sender{
		{"github", "github", githubDelivery(pushed)},
		{"gitea", "gitea", giteaDelivery(pushed)},
		{"forgejo", "forgejo", forgejoDelivery(pushed)},
		{"gogs", "gitea", gogsDelivery(pushed)},
		{"gitlab", "gitlab", gitlabDelivery(gitlab)},
		{"gitlab", "gitlab", standardDelivery(gitlab, admintest.Epoch)},
		{"bitbucket", "bitbucket", cloudDelivery(cloud)},
		{"bitbucket", "bitbucket", centerDelivery(center)},
		{"generic", "generic", genericDelivery(`{"branch":"main"}`)},
		{"generic", "generic", genericDelivery(`{"ref":"refs/heads/main"}`)},
		{"generic", "generic", genericDelivery(`{"ref":"main"}`)},
		{"generic", "generic", standardDelivery(pushed, admintest.Epoch).with("X-Gitlab-Event", "")},
	}
}

// A valid delivery causes exactly one poll, whether the kind of sender is configured or recognised by the headers.
func TestGoodDeliveriesAreStoredOnce(t *testing.T) {
	for i, s := range senders() {
		for _, configured := range []string{"", s.configured} {
			t.Run(fmt.Sprintf("%d %s as %q", i, s.name, configured), func(t *testing.T) {
				r := newRig(t, func(c *Config) { c.Provider = configured })
				code, got := r.send(s.delivery)
				if code != http.StatusAccepted || got.Result != resultStored || got.Generation != 1 || !slices.Equal(got.Branches, []string{"main"}) {
					t.Fatalf("%d %+v\n%s", code, got, &r.log)
				}
				code, got = r.send(s.delivery)
				if code != http.StatusAccepted || got.Result != resultDuplicate || r.generation() != 1 {
					t.Errorf("again: %d %+v", code, got)
				}
				for _, e := range []string{"development", "production"} {
					if r.cluster.Environment(e).PollRequested != 1 {
						t.Errorf("%s was not asked to poll", e)
					}
				}
				if r.counts[s.name+" stored"] != 1 || r.counts[s.name+" duplicate"] != 1 {
					t.Errorf("%v", r.counts)
				}
			})
		}
	}
}

// A delivery with a wrong signature is refused before its body is parsed.
func TestBadSignaturesAreRefused(t *testing.T) {
	for i, s := range senders() {
		mutated := s.delivery.withBody(s.delivery.body[:len(s.delivery.body)-1] + " ")
		bad := map[string]delivery{
			"truncated": s.delivery.withBody(s.delivery.body[:len(s.delivery.body)/2]),
			"mutated":   mutated,
		}
		if _, token := s.delivery.header["X-Gitlab-Token"]; token { // a token does not depend on the body
			bad = map[string]delivery{"wrong token": s.delivery.with("X-Gitlab-Token", secret+"x"), "no token": s.delivery.with("X-Gitlab-Token", "")}
		}
		for name, value := range s.delivery.header {
			if strings.Contains(name, "Signature") && (strings.HasPrefix(value, "sha256=") || strings.HasPrefix(value, "v1,")) {
				continue
			}
			if strings.Contains(name, "Signature") {
				bad["wrong "+name] = s.delivery.with(name, hexOf("wrong", s.delivery.body))
			}
		}
		unsigned := s.delivery
		for name := range s.delivery.header {
			if strings.Contains(name, "Signature") || strings.Contains(name, "Token") {
				unsigned = unsigned.with(name, "")
			}
		}
		bad["unsigned"] = unsigned
		for what, d := range bad {
			if what == "wrong X-Gitea-Signature" && s.name == "forgejo" {
				continue // Forgejo's own header decides
			}
			r := newRig(t)
			if code, got := r.send(d); code != http.StatusUnauthorized || r.generation() != 0 || got.Reason == "" {
				t.Errorf("%d %s, %s: %d %+v", i, s.name, what, code, got)
			}
		}
		r := newRig(t, func(c *Config) { c.Secret = func() (string, error) { return "another", nil } })
		if code, _ := r.send(s.delivery); code != http.StatusUnauthorized {
			t.Errorf("%d %s, wrong secret: %d", i, s.name, code)
		}
		if strings.Contains(r.log.String(), "another") || strings.Contains(r.log.String(), secret) {
			t.Errorf("the log holds a secret: %s", &r.log)
		}
	}
}

// Deliveries with two signatures, with an old algorithm or with an old signed time are refused.
func TestSignaturesThatLookGood(t *testing.T) {
	twice := githubDelivery(pushed).request()
	twice.Header.Add("X-Hub-Signature-256", twice.Header.Get("X-Hub-Signature-256"))
	r := newRig(t)
	recorder := httptest.NewRecorder()
	r.handler.ServeHTTP(recorder, twice)
	if recorder.Code != http.StatusUnauthorized {
		t.Errorf("two signatures: %d", recorder.Code)
	}
	for what, d := range map[string]delivery{
		"SHA-1":            githubDelivery(pushed).with("X-Hub-Signature-256", "", "X-Hub-Signature", "sha1=da39a3ee5e6b4b0d3255bfef95601890afd80709"),
		"empty":            githubDelivery(pushed).with("X-Hub-Signature-256", "sha256="),
		"half":             githubDelivery(pushed).with("X-Hub-Signature-256", "sha256="+hexOf(secret, pushed)[:32]),
		"stale":            standardDelivery(gitlab, admintest.Epoch.Add(-6*time.Minute)),
		"early":            standardDelivery(gitlab, admintest.Epoch.Add(6*time.Minute)),
		"other id":         standardDelivery(gitlab, admintest.Epoch).with("Webhook-Id", "msg_2"),
		"other time":       standardDelivery(gitlab, admintest.Epoch).with("Webhook-Timestamp", "1"),
		"no version":       standardDelivery(gitlab, admintest.Epoch).with("Webhook-Signature", "AAAA"),
		"signed and token": standardDelivery(gitlab, admintest.Epoch).with("Webhook-Signature", "v1,AAAA", "X-Gitlab-Token", secret),
	} {
		if code, _ := newRig(t).send(d); code != http.StatusUnauthorized {
			t.Errorf("%s: %d", what, code)
		}
	}
}

// The secret of Standard Webhooks is a key in base64, with or without the prefix "whsec_". No secret ever leads to an
// empty key.
func TestStandardSecrets(t *testing.T) {
	for secret, keys := range map[string][]string{
		"whsec_AAEC": {"\x00\x01\x02"}, "AAEC": {"\x00\x01\x02", "AAEC"}, "whsec_AAE=": {"\x00\x01"}, "AAE": {"\x00\x01", "AAE"},
		"whsec_%%": {"whsec_%%"}, "not base64": {"not base64"}, "=": {"="}, "whsec_": {"whsec_"},
	} {
		var got []string
		for _, key := range standardKeys(secret) {
			got = append(got, string(key))
		}
		if !slices.Equal(got, keys) {
			t.Errorf("%q: %q, want %q", secret, got, keys)
		}
	}
	encoded := base64.StdEncoding.EncodeToString([]byte(secret))
	for _, configured := range []string{encoded, "whsec_" + encoded, secret} {
		r := newRig(t, func(c *Config) { c.Secret = func() (string, error) { return configured, nil } })
		if code, got := r.send(standardDelivery(gitlab, admintest.Epoch)); code != http.StatusAccepted {
			t.Errorf("%q: %d %+v", configured, code, got)
		}
	}
}

// For a form, Gitea and Forgejo sign only the payload inside it, GitHub the whole form.
func TestSignedForms(t *testing.T) {
	form := "payload=" + url.QueryEscape(pushed)
	for name, send := range map[string]func(string) delivery{"gitea": giteaDelivery, "forgejo": forgejoDelivery} {
		inside := send(pushed).withBody(form).with("Content-Type", "application/x-www-form-urlencoded")
		if code, got := newRig(t).send(inside); code != http.StatusAccepted || got.Result != resultStored {
			t.Errorf("%s: %d %+v", name, code, got)
		}
		changed := inside.withBody("payload=" + url.QueryEscape(strings.Replace(pushed, "main", "next", 1)))
		if code, _ := newRig(t).send(changed); code != http.StatusUnauthorized {
			t.Errorf("%s, another payload: %d", name, code)
		}
	}
	inside := githubDelivery(pushed).withBody(form).with("Content-Type", "application/x-www-form-urlencoded")
	if code, _ := newRig(t).send(inside); code != http.StatusUnauthorized {
		t.Errorf("GitHub signs what it sends: %d", code)
	}
}

// The connection test of Bitbucket Data Center is accepted without a signature, but not with a wrong one. The tests of other hosts
// need a signature.
func TestUnsignedPings(t *testing.T) {
	test := centerDelivery(`{"test":true}`).with("X-Event-Key", "diagnostics:ping", "X-Hub-Signature", "")
	r := newRig(t)
	if code, got := r.send(test); code != http.StatusOK || got.Result != resultPing || r.generation() != 0 {
		t.Errorf("%d %+v", code, got)
	}
	for what, d := range map[string]delivery{
		"wrong signature": test.with("X-Hub-Signature", "sha256="+hexOf("another", test.body)),
		"unsigned push":   centerDelivery(center).with("X-Hub-Signature", ""),
		"GitHub":          githubDelivery(`{}`).with("X-GitHub-Event", "ping", "X-Hub-Signature-256", ""),
	} {
		if code, _ := newRig(t).send(d); code != http.StatusUnauthorized {
			t.Errorf("%s: %d", what, code)
		}
	}
}

// If a kind of sender is configured, all others are refused, even with a valid signature.
func TestWrongProvider(t *testing.T) {
	for i, s := range senders() {
		for _, configured := range []string{"github", "gitlab", "bitbucket", "gitea", "forgejo", "generic"} {
			p, _ := recognise(s.delivery.request().Header, "")
			if configured == p.name || configured == p.also || p.name == "generic" {
				continue
			}
			r := newRig(t, func(c *Config) { c.Provider = configured })
			if code, got := r.send(s.delivery); code != http.StatusUnauthorized || r.generation() != 0 {
				t.Errorf("%d %s as %s: %d %+v", i, s.name, configured, code, got)
			}
		}
	}
}

func TestWhatIsNoPushIsIgnored(t *testing.T) {
	form := "payload=" + url.QueryEscape(pushed)
	for what, test := range map[string]struct {
		delivery delivery
		status   int
		result   string
	}{
		"ping of GitHub":        {githubDelivery(`{"zen":"Design for failure."}`).with("X-GitHub-Event", "ping"), 200, resultPing},
		"ping of Data Center":   {centerDelivery(`{"test":true}`).with("X-Event-Key", "diagnostics:ping"), 200, resultPing},
		"issue":                 {githubDelivery(`{}`).with("X-GitHub-Event", "issues"), 202, resultIgnored},
		"other branch":          {githubDelivery(`{"ref":"refs/heads/topic"}`), 202, resultIgnored},
		"tag":                   {githubDelivery(`{"ref":"refs/tags/main"}`), 202, resultIgnored},
		"deleted":               {githubDelivery(`{"ref":"refs/heads/main","deleted":true}`), 202, resultIgnored},
		"deleted at Gitea":      {giteaDelivery(`{"ref":"refs/heads/main","after":"0000000000000000000000000000000000000000"}`), 202, resultIgnored},
		"deleted at GitLab":     {gitlabDelivery(`{"object_kind":"push","ref":"refs/heads/main","after":"000"}`), 202, resultIgnored},
		"system hook":           {gitlabDelivery(`{"event_name":"project_create"}`).with("X-Gitlab-Event", "System Hook"), 202, resultIgnored},
		"deleted at Bitbucket":  {cloudDelivery(`{"push":{"changes":[{"new":null}]}}`), 202, resultIgnored},
		"deleted at the Center": {centerDelivery(`{"changes":[{"type":"DELETE","ref":{"id":"refs/heads/main"}}]}`), 202, resultIgnored},
		"form":                  {githubDelivery(form).with("Content-Type", "application/x-www-form-urlencoded"), 202, resultStored},
		"no event":              {githubDelivery(pushed).with("X-GitHub-Event", ""), 202, resultStored},
		"empty and generic":     {genericDelivery(""), 202, resultStored},
		"no branch and generic": {genericDelivery(`{"x":1}`), 202, resultStored},
		"no form":               {githubDelivery("x=1").with("Content-Type", "application/x-www-form-urlencoded"), 400, ""},
		"no JSON":               {githubDelivery("ref"), 400, ""},
		"wrong type":            {githubDelivery(`{"ref":7}`), 400, ""},
		"deep":                  {githubDelivery(strings.Repeat("[", 20000)), 400, ""},
		"no JSON of GitLab":     {gitlabDelivery("x"), 400, ""},
		"no JSON of Bitbucket":  {cloudDelivery("x"), 400, ""},
		"no JSON and generic":   {genericDelivery("x"), 400, ""},
		"read":                  {delivery{method: http.MethodGet}, 405, ""},
	} {
		r := newRig(t)
		code, got := r.send(test.delivery)
		if code != test.status || got.Result != test.result || (r.generation() == 1) != (test.result == resultStored) {
			t.Errorf("%s: %d %+v", what, code, got)
		}
		if got.Result == resultIgnored && got.Reason == "" {
			t.Errorf("%s: no reason", what)
		}
	}
}

// A body may have up to one mebibyte, with or without a Content-Length.
func TestBodyLimit(t *testing.T) {
	at := `{"branch":"main","x":"` + strings.Repeat("x", maxBodyBytes-24) + `"}`
	if code, got := newRig(t).send(genericDelivery(at)); len(at) != maxBodyBytes || code != http.StatusAccepted {
		t.Errorf("%d bytes: %d %+v", len(at), code, got)
	}
	past := genericDelivery(at + " ")
	if code, _ := newRig(t).send(past); code != http.StatusRequestEntityTooLarge {
		t.Errorf("one byte more: %d", code)
	}
	unsaid := past.request()
	unsaid.ContentLength = -1
	recorder := httptest.NewRecorder()
	newRig(t).handler.ServeHTTP(recorder, unsaid)
	if recorder.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("one byte more, length unsaid: %d", recorder.Code)
	}
}

// Each address has a limit, beyond which its deliveries are not even read. Other addresses are not affected.
func TestSourcesAreLimited(t *testing.T) {
	r := newRig(t, func(c *Config) {
		c.Limits = Limits{SourceRate: 1, SourceBurst: 3, AcceptedRate: 1, AcceptedBurst: 2, AtOnce: 1}
	})
	wrong := githubDelivery(pushed).with("X-Hub-Signature-256", "sha256=00")
	wrong.from = "192.0.2.1:1000"
	for i, want := range []int{401, 401, 401, 429, 429} {
		if code, _ := r.send(wrong); code != want {
			t.Errorf("%d: %d, not %d", i, code, want)
		}
	}
	other := githubDelivery(pushed)
	for i, want := range []int{202, 202, 429} { // the third exceeds the limit for all addresses together
		other.from = fmt.Sprintf("[2001:db8:%d::1]:1000", i)
		if code, _ := r.send(other); code != want {
			t.Errorf("%d: %d, not %d", i, code, want)
		}
	}
	r.now = r.now.Add(time.Second)
	if code, _ := r.send(wrong); code != http.StatusUnauthorized {
		t.Errorf("a second later: %d", code)
	}
}

// The memory for the limits of addresses is bounded, however many addresses there are.
func TestSourcesAreBounded(t *testing.T) {
	s := newSources(Limits{SourceRate: 1, SourceBurst: 1})
	for i := range 3 * maxSources {
		s.allow(fmt.Sprintf("10.%d.%d.%d:9", i>>16, i>>8&255, i&255), admintest.Epoch)
	}
	if len(s.known) > maxSources {
		t.Errorf("%d addresses", len(s.known))
	}
	if !s.allow("192.0.2.7:1", admintest.Epoch.Add(time.Hour)) {
		t.Error("the quiet ones were not forgotten")
	}
}

// endless is a body whose sender stops in the middle.
type endless struct{ begun, release chan struct{} }

func (e *endless) Read([]byte) (int, error) {
	close(e.begun)
	<-e.release
	return 0, io.ErrUnexpectedEOF
}

// The number of slow senders is limited, so that they cannot fill the memory.
func TestSlowSendersAreBounded(t *testing.T) {
	r := newRig(t, func(c *Config) {
		c.Limits = defaultLimits()
		c.Limits.AtOnce = 1
	})
	slow := &endless{begun: make(chan struct{}), release: make(chan struct{})}
	request := githubDelivery(pushed).request()
	request.Body = io.NopCloser(slow)
	recorder := httptest.NewRecorder()
	done := make(chan struct{})
	go func() { defer close(done); r.handler.deliver(recorder, request) }()
	wait.Receive(t, slow.begun)
	if code, _ := r.send(githubDelivery(pushed)); code != http.StatusTooManyRequests {
		t.Errorf("while another is read: %d", code)
	}
	close(slow.release)
	wait.Receive(t, done)
	if code, _ := r.send(githubDelivery(pushed)); code != http.StatusAccepted {
		t.Errorf("afterwards: %d", code)
	}
}

// If a delivery cannot be stored, the response asks the sender to try again. The reason is only in the log.
func TestStoreFails(t *testing.T) {
	r := newRig(t)
	r.failing = errors.New("no quorum at 10.0.0.7")
	code, got := r.send(githubDelivery(pushed))
	if code != http.StatusServiceUnavailable || strings.Contains(got.Reason, "10.0.0.7") || !strings.Contains(r.log.String(), "10.0.0.7") {
		t.Errorf("%d %+v\n%s", code, got, &r.log)
	}
	r = newRig(t, func(c *Config) {
		c.Secret = func() (string, error) { return "", errors.New("environment variable HOOK is not set") }
	})
	if code, got := r.send(githubDelivery(pushed)); code != http.StatusServiceUnavailable || strings.Contains(got.Reason, "HOOK") {
		t.Errorf("%d %+v", code, got)
	}
	r = newRig(t, func(c *Config) { c.Branches = func() []string { return []string{"gone"} } })
	if code, got := r.send(githubDelivery(`{"ref":"refs/heads/gone"}`)); code != http.StatusAccepted || got.Result != resultIgnored {
		t.Errorf("a branch that is not watched any more: %d %+v", code, got)
	}
	r = newRig(t, func(c *Config) {
		c.Now = func() time.Time { return admintest.Epoch.Add(100 * time.Hour) }
	})
	if code, _ := r.send(githubDelivery(pushed)); code != http.StatusServiceUnavailable {
		t.Errorf("with a clock that is far off: %d", code)
	}
}

// The same number with another body counts as another delivery, because numbers are not signed.
func TestNumbersAreNotTrusted(t *testing.T) {
	r := newRig(t)
	r.send(githubDelivery(pushed))
	if _, got := r.send(githubDelivery(pushed + " ")); got.Result != resultStored {
		t.Errorf("%+v", got)
	}
	d := genericDelivery(`{"branch":"main"}`).with("X-Delivery-Id", "")
	for range 2 {
		if _, got := r.send(d); got.Result != resultStored {
			t.Errorf("without a number: %+v", got)
		}
	}
	if id := requestID("github", strings.Repeat("x", 10000), "main", nil); len(id) > 128 {
		t.Errorf("a request id of %d bytes", len(id))
	}
}

func TestConfigIsChecked(t *testing.T) {
	good := newRig(t).handler.Config
	for _, spoil := range []func(*Config){
		func(c *Config) { c.Secret = nil }, func(c *Config) { c.Proposer = nil }, func(c *Config) { c.Branches = nil },
		func(c *Config) { c.Logger = nil }, func(c *Config) { c.Provider = "sourceforge" },
	} {
		bad := good
		spoil(&bad)
		if _, err := New(bad); !errors.Is(err, errConfig) {
			t.Errorf("%v", err)
		}
	}
	good.Now = nil
	good.Observe = nil
	good.Limits = Limits{}
	h, err := New(good)
	if err != nil || h.Limits != defaultLimits() || h.Now().IsZero() {
		t.Errorf("%+v, %v", h, err)
	}
	h.Observe("", "")
	if _, err := (&rig{failing: io.EOF}).Propose(context.Background(), "", 0, nil, nil); !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}

func TestBranchNames(t *testing.T) {
	for ref, branch := range map[string]string{"refs/heads/main": "main", "refs/heads/release/2": "release/2", "refs/heads/": "", "refs/notes/v1": "", "main": "", "": ""} {
		if got := ofRef(ref, false); strings.Join(got.branches, " ") != branch || (got.ignored == "") != (branch != "") {
			t.Errorf("%q: %+v", ref, got)
		}
	}
}

func TestAddressesOfOneClientShareItsRateLimit(t *testing.T) {
	for _, test := range []struct {
		first, second string
		shared        bool
	}{
		{"[2001:db8::1%eth0]:1", "[2001:db8::2]:1", true},
		{"192.0.2.1:1", "[::ffff:192.0.2.1]:2", true},
		{"[2001:db8:0:1::1]:1", "[2001:db8:0:2::1]:1", false},
		{"192.0.2.1:1", "192.0.2.2:1", false},
	} {
		s := newSources(Limits{SourceRate: 1, SourceBurst: 1})
		if !s.allow(test.first, admintest.Epoch) {
			t.Fatalf("the first delivery from %s was refused", test.first)
		}
		if shared := !s.allow(test.second, admintest.Epoch); shared != test.shared {
			t.Errorf("%s and %s share a limit: %t, want %t", test.first, test.second, shared, test.shared)
		}
	}
}

// I38: timestamps are judged by the cluster clock, but a step of that clock neither refills nor drains a rate limit.
func TestClusterClockDatesDeliveriesAndLimitsNoRate(t *testing.T) {
	clusterTime := admintest.Epoch
	r := newRig(t, func(c *Config) {
		c.ClusterTime = func() time.Time { return clusterTime }
		c.Limits = Limits{SourceRate: 1, SourceBurst: 1, AcceptedRate: 1, AcceptedBurst: 1, AtOnce: 1}
	})
	r.now = r.now.AddDate(1, 0, 0)
	signed := standardDelivery(gitlab, admintest.Epoch)
	if code, _ := r.send(signed); code != http.StatusAccepted || r.generation() != 1 {
		t.Errorf("a node whose clock is a year ahead responds with %d, and has requested %d polls", code, r.generation())
	}
	clusterTime = clusterTime.Add(time.Minute)
	if code, _ := r.send(signed); code != http.StatusTooManyRequests {
		t.Errorf("after a step of the cluster clock: %d", code)
	}
}
