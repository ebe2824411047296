package fsm_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withAllCommands returns a lab in the newest format, with deployments, pauses and deliveries.
func withAllCommands(t testing.TB) *lab {
	t.Helper()
	l := eventful(t)
	l.raise(fsm.FormatVersion)
	l.ok(l.submit("ann", &pb.ResumeCommand{All: true, Reason: "over"}))
	l.deploy("staging", "c5")
	l.notify(hook("hook"), &pb.NotificationValue{Name: "chat", Type: fsm.NotificationTeams, Url: "${CHAT}", Events: []string{"paused"}})
	l.pauses(2)
	l.ok(l.deliver("hook", delivered))
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_CLAIMED))
	for range 3 {
		l.ok(l.deliver("hook", refused))
	}
	return l
}

func sessionKey(letter string) []byte { return bytes.Repeat([]byte(letter), fsm.SessionKeyBytes) }

// A cluster has a key for sessions as soon as every node understands it, and gets another one every month. Sessions with the
// key before stay valid.
func TestSessionKeys(t *testing.T) {
	l := withAllCommands(t)
	for _, letter := range []string{"a", "b", "c"} {
		if !l.state.NeedsSessionKey(l.now) {
			t.Fatalf("before %s: it needs no key", letter)
		}
		l.ok(l.lead(&pb.AddSessionKey{Key: sessionKey(letter)}))
		if l.state.NeedsSessionKey(l.now + fsm.SessionKeyLife - 1) {
			t.Errorf("after %s: it needs another key", letter)
		}
		l.refused(l.lead(&pb.AddSessionKey{Key: sessionKey("x")}), fsm.ClassExists, "key_exists")
		l.advance(fsm.SessionKeyLife)
	}
	if keys := l.state.SessionKeys(); !slices.EqualFunc(keys, [][]byte{sessionKey("c"), sessionKey("b")}, bytes.Equal) {
		t.Errorf("the keys are %q", keys)
	}
	l.refused(l.lead(&pb.AddSessionKey{Key: []byte("short")}), fsm.ClassInvalid, "bad_key")
}

// A session that was ended is remembered for as long as it would have lasted.
func TestRevokedSessions(t *testing.T) {
	l := withAllCommands(t)
	l.ok(l.lead(&pb.AddSessionKey{Key: sessionKey("a")}))
	l.ok(l.lead(&pb.EndSessionCommand{Id: "first", UntilMs: l.now + hour}))
	l.ok(l.lead(&pb.EndSessionCommand{Id: "first", UntilMs: l.now + 2*hour}))
	if !l.state.SessionEnded("first") || l.state.SessionEnded("second") {
		t.Error("the wrong session was ended")
	}
	l.advance(hour)
	l.ok(l.lead(&pb.EndSessionCommand{Id: "second", UntilMs: l.now + 1000*hour}))
	if l.state.SessionEnded("first") || !l.state.SessionEnded("second") {
		t.Error("a session that is over is remembered")
	}
	l.advance(24 * hour)
	l.ok(l.lead(&pb.EndSessionCommand{Id: "third", UntilMs: l.now + hour}))
	if l.state.SessionEnded("second") || len(l.state.SessionKeys()) != 1 {
		t.Error("a session is remembered for longer than a day, or the key is forgotten")
	}
	l.refused(l.lead(&pb.EndSessionCommand{}), fsm.ClassInvalid, "bad_session")
}

func TestReplayWhenANewSessionKeyIsNeeded(t *testing.T) {
	l := newLab(t)
	before := l.state.NeedsSessionKey(l.now)
	l.raise(thirdFormat)
	without := l.state.NeedsSessionKey(l.now)
	l.ok(l.lead(&pb.AddSessionKey{Key: make([]byte, fsm.SessionKeyBytes)}))
	if got := []bool{before, without, l.state.NeedsSessionKey(l.now + fsm.SessionKeyLife - 1), l.state.NeedsSessionKey(l.now + fsm.SessionKeyLife)}; !slices.Equal(got, []bool{false, true, false, true}) {
		t.Errorf("before the format, without a key, with a young one, with an old one: %v", got)
	}
}
