package webhook

import (
	"net/http"
	"slices"
	"strings"
)

// provider is a kind of Git host.
type provider struct {
	name string
	// also is another name of the same kind.
	also string
	// event is the header with the kind of event. It also identifies the kind of host.
	event string
	// pushes and pings are the events of interest, in lower case.
	pushes, pings []string
	// delivery are the headers that number deliveries; a repetition has the same number.
	delivery []string
	verify   func(unverifiedDelivery, string) error
	read     func(body []byte) (push, error)
	// forms means that the payload may come as a form.
	forms bool
	// signsPayload means that only the payload inside a form is signed, and not the whole body.
	signsPayload bool
	// barePings means that the host's test of the address has no signature.
	barePings bool
}

// providers returns the kinds of hosts, in the order in which they are tried. Forgejo sends Gitea's headers too, Gitea
// those of Gogs, and Gogs some of GitHub's. The first three sign the payload before they put it into a form
// (go-gitea/gitea services/webhook/deliver.go); GitHub signs the body as it is sent.
//
// Bitbucket Data Center sends its connection test without a signature, whether a secret is set or not
// (runatlantis/atlantis issue 474 shows the headers).
func providers() []provider {
	return []provider{
		{
			name: "forgejo", also: "gitea", event: "X-Forgejo-Event", pushes: []string{"push"}, delivery: []string{"X-Forgejo-Delivery"},
			verify: hmacHeaders("X-Forgejo-Signature", "X-Gitea-Signature", "X-Hub-Signature-256"), read: readRef, forms: true, signsPayload: true,
		},
		{
			name: "gitea", also: "forgejo", event: "X-Gitea-Event", pushes: []string{"push"}, delivery: []string{"X-Gitea-Delivery"},
			verify: hmacHeaders("X-Gitea-Signature", "X-Hub-Signature-256"), read: readRef, forms: true, signsPayload: true,
		},
		{
			name: "gogs", also: "gitea", event: "X-Gogs-Event", pushes: []string{"push"}, delivery: []string{"X-Gogs-Delivery"},
			verify: hmacHeaders("X-Gogs-Signature"), read: readRef, forms: true, signsPayload: true,
		},
		{
			name: "gitlab", event: "X-Gitlab-Event", pushes: []string{"push hook", "tag push hook", "system hook"},
			delivery: []string{"Idempotency-Key", "Webhook-Id", "X-Gitlab-Event-Uuid"}, verify: checkGitlab, read: readGitlab,
		},
		{
			name: "bitbucket", event: "X-Event-Key", pushes: []string{"repo:push", "repo:refs_changed"}, pings: []string{"diagnostics:ping"},
			delivery: []string{"X-Request-Uuid", "X-Request-Id"}, verify: hmacHeaders("X-Hub-Signature"), read: readBitbucket, barePings: true,
		},
		{
			name: "github", event: "X-Github-Event", pushes: []string{"push"}, pings: []string{"ping"}, delivery: []string{"X-Github-Delivery"},
			verify: hmacHeaders("X-Hub-Signature-256"), read: readRef, forms: true,
		},
		{
			name: "generic", delivery: []string{"Webhook-Id", "X-Delivery-Id"}, verify: checkGeneric, read: readGeneric,
		},
	}
}

// family returns the provider with a name, or nil.
func family(name string) *provider {
	for _, p := range providers() {
		if p.name == name {
			return &p
		}
	}
	return nil
}

// recognise returns the kind of host that sent a delivery, by its headers. If a
// kind is configured, all others are refused, and a sender without such headers
// counts as the configured one.
func recognise(h http.Header, configured string) (*provider, error) {
	for _, p := range providers() {
		if p.event == "" || len(h.Values(p.event)) == 0 {
			continue
		}
		if configured != "" && configured != p.name && configured != p.also {
			return &p, errProvider
		}
		return &p, nil
	}
	if configured == "" {
		configured = "generic"
	}
	return family(configured), nil
}

// number returns the sender's number of this delivery, or "".
func (p *provider) number(h http.Header) string {
	for _, name := range p.delivery {
		if value := h.Get(name); value != "" {
			return value
		}
	}
	return ""
}

// kind reports whether a delivery is a push or a test of the address.
func (p *provider) kind(h http.Header) (pushed, ping bool) {
	if p.event == "" {
		return true, false
	}
	event := strings.ToLower(h.Get(p.event))
	return event == "" || slices.Contains(p.pushes, event), slices.Contains(p.pings, event)
}
