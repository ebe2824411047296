package notify

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// In each of these tests, one check alone decides.

func TestEachPartIsNeeded(t *testing.T) {
	for name, leave := range map[string]func(*Config){
		"Store": func(c *Config) { c.Store = nil }, "Proposer": func(c *Config) { c.Proposer = nil }, "Expand": func(c *Config) { c.Expand = nil },
		"Now": func(c *Config) { c.Now = nil }, "Random": func(c *Config) { c.Random = nil }, "Logger": func(c *Config) { c.Logger = nil },
	} {
		config := newRig(t).config
		if leave(&config); !errors.Is(config.Validate(), ErrConfig) || !strings.HasSuffix(config.Validate().Error(), name) {
			t.Errorf("without %s: %v", name, config.Validate())
		}
	}
}

// proposer gives the same result for every command.
type proposer fsm.Result

func (p proposer) Propose(context.Context, uint64, *pb.Payload) (fsm.Result, error) {
	return fsm.Result(p), nil
}

// A record counts only if the state machine accepted it, and if the state of this node has it.
func TestRecordsThatDoNotCount(t *testing.T) {
	r := newRig(t)
	applied := r.Store().State().Index()
	record := func(ctx context.Context, result fsm.Result) bool {
		config := r.config
		config.Proposer = proposer(result)
		n, err := New(config)
		if err != nil {
			t.Fatal(err)
		}
		return (&deliveryWorker{Notifier: n}).record(ctx, &pb.RecordDelivery{})
	}
	if !record(t.Context(), fsm.Result{Index: applied}) {
		t.Error("a good record does not count")
	}
	if record(t.Context(), fsm.Result{Index: applied, Refusal: &fsm.Refusal{Class: fsm.ClassAborted}}) {
		t.Error("a refused record counts")
	}
	ctx, cancel := context.WithCancel(t.Context())
	go cancel()
	if record(ctx, fsm.Result{Index: applied + 1}) {
		t.Error("a record that never arrived counts")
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
		"refused": "its server refuses a recipient with code 550", "nobody": "To is not set", "wrong": "To has a text that is not an address", "hook": "Url is not set", "empty": "Url: ${EMPTY} is empty", "status": "Provider is needed",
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

// address is a connection that only has addresses.
type address struct {
	net.Conn
	remote net.Addr
}

func (a address) RemoteAddr() net.Addr { return a.remote }

// Only a server on this machine may offer no encryption.
func TestServersOnThisMachine(t *testing.T) {
	for want, remotes := range map[bool][]net.Addr{
		true:  {&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, &net.TCPAddr{IP: net.IPv6loopback}},
		false: {&net.TCPAddr{IP: net.IPv4(192, 0, 2, 7)}, &net.UnixAddr{Name: "/run/mail"}},
	} {
		for _, remote := range remotes {
			if got := onThisMachine(address{remote: remote}); got != want {
				t.Errorf("%s on this machine: %v", remote, got)
			}
		}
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

// Slack's answers are named only if they are known, because other texts may be confidential.
func TestWhatSlackSays(t *testing.T) {
	for answer, want := range map[string]string{
		`{"ok":false,"error":"not_in_channel"}`: "Slack refuses it: not_in_channel",
		`{"ok":false,"error":"secret words"}`:   "Slack refuses it",
		`<html>sign in</html>`:                  "it does not answer as Slack does",
	} {
		r := newRig(t, &pb.NotificationValue{Name: "chat", Type: "slack", Url: "${URL}", Token: "${TOKEN}", Channel: "C1"})
		r.server(ok(answer))
		r.approval()
		if f := r.fails("chat"); f.problem != want {
			t.Errorf("%s: %s", answer, f.problem)
		}
	}
}
