package notify

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// occasions are events as the state machine makes them, one of each kind and some variants.
func occasions() []*fsm.Event {
	at := time.Date(2024, 5, 1, 9, 0, 0, 0, time.UTC).UnixMilli()
	day := int64(24 * 60 * 60 * 1000)
	about := func(e fsm.Event) *fsm.Event {
		e.Environment = "production"
		e.DeploymentID = "production-20240501-090000"
		e.Commit = "c1156d3b9a6aac436cb279bce926ce133d56dfaf"
		e.Author = "Ada"
		e.Summary = "Add the roads layer"
		e.Risk = fsm.Low
		return &e
	}
	events := []*fsm.Event{
		about(fsm.Event{Kind: fsm.EventApproval, Actor: fsm.Watcher, Reason: fsm.ReasonPolicy + ", " + fsm.ReasonRisk, Required: 2, Until: at + day}),
		about(fsm.Event{Kind: fsm.EventApproval, Actor: "bea", RollbackTo: "production-20240430-080000", Reason: "clients complain", Required: 1}),
		about(fsm.Event{
			Kind: fsm.EventApproval, Actor: fsm.Watcher, Reason: fsm.ReasonPolicy, Required: 1, Until: at + day,
			EarlierID: "production-20240430-160000", EarlierSummary: "77ab01c Remove the roads", EarlierBegins: at + day/2,
		}),
		about(fsm.Event{Kind: fsm.EventReminder, Actor: fsm.Watcher, Reason: fsm.ReasonRisk, Required: 1, Until: at + day/4}),
		about(fsm.Event{Kind: fsm.EventExpired, Actor: fsm.Watcher, Reason: "nobody approved it within 24 hours"}),
		about(fsm.Event{Kind: fsm.EventApproved, Actor: "bea", Reason: "looks fine"}),
		about(fsm.Event{Kind: fsm.EventRejected, Actor: "bea", Reason: "not before the census"}),
		about(fsm.Event{Kind: fsm.EventCompleted, Actor: fsm.Watcher, Reason: "bea"}),
		about(fsm.Event{Kind: fsm.EventFailed, Actor: fsm.Watcher, Reason: "node2: data source files: roads.geojson is missing"}),
		about(fsm.Event{Kind: fsm.EventRolledBack, Actor: "bea", RollbackTo: "production-20240430-080000", Reason: "clients complain"}),
		about(fsm.Event{Kind: fsm.EventApproved, Actor: "cy", RollbackTo: "production-20240430-080000"}),
		about(fsm.Event{Kind: fsm.EventRejected, Actor: "cy", RollbackTo: "production-20240430-080000", Reason: "it is only slow"}),
		about(fsm.Event{Kind: fsm.EventFailed, Actor: fsm.Watcher, RollbackTo: "production-20240430-080000", Reason: "node2: data source files: cities.geojson is missing"}),
		about(fsm.Event{Kind: fsm.EventSuperseded, Actor: fsm.Watcher, Reason: "production-20240501-093000"}),
		{Kind: fsm.EventDegraded, Environment: "production", Actor: fsm.Watcher, Reason: "node2: the database is gone"},
		{Kind: fsm.EventRecovered, Environment: "production", Actor: fsm.Watcher},
		{Kind: fsm.EventPaused, Environment: "production", Actor: "bea", Reason: "census", Until: at + day},
		{Kind: fsm.EventPaused, Actor: "bea", Reason: "the data centre moves"},
		{Kind: fsm.EventResumed, Environment: "production", Actor: "bea"},
		{Kind: fsm.EventDropped, Actor: fsm.Watcher, Count: 312},
		{Kind: fsm.EventNodeLost, Actor: fsm.Watcher, NodeID: "node2"},
		{Kind: fsm.EventNodeBack, Actor: fsm.Watcher, NodeID: "node2"},
		{Kind: fsm.EventGitUnreachable, Actor: fsm.Watcher, Reason: "the Git server refused the credentials"},
		{Kind: fsm.EventGitBack, Actor: fsm.Watcher},
	}
	for i, e := range events {
		e.At = at + int64(i)*1000
		e.ID = fmt.Sprint("id-", i)
	}
	return events
}

// What people read about each kind of event is in testdata/messages.txt. UPDATE_GOLDEN=1 writes it again.
func TestWhatPeopleRead(t *testing.T) {
	const file = "testdata/messages.txt"
	var all strings.Builder
	events := occasions()
	for _, e := range events {
		m := compose("https://honua.example.org/ui/", []*fsm.Event{e})
		fmt.Fprintf(&all, "=== %s\n%s\n\n%s\n", e.Kind, m.title, m.text())
	}
	m := compose("https://honua.example.org/ui/", events)
	fmt.Fprintf(&all, "=== summary\n%s\n\n%s", m.title, m.text())
	if os.Getenv("UPDATE_GOLDEN") != "" {
		if err := os.WriteFile(file, []byte(all.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil || string(want) != all.String() {
		t.Errorf("%v; people read\n%s", err, all.String())
	}
}

func TestClip(t *testing.T) {
	for _, text := range []string{"", "abc", "abcd", "abcdefgh", "🙂🙂", "🙂🙂🙂", "a🙂🙂", "ab\xff\xffcd", strings.Repeat("Straße 🙂 ", 10)} {
		got := clip(text, 4)
		if size := len(utf16.Encode([]rune(got))); size > 4 || (len(utf16.Encode([]rune(text))) <= 4 && got != text) || (got != text && !strings.HasSuffix(got, "…")) {
			t.Errorf("%q becomes %q, of %d", text, got, size)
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

func TestSlackGetsNoControlCharactersInTheReason(t *testing.T) {
	if got := slackFormat(&message{why: "the column a\u202eb\x1b is lost"}).Blocks[1].Text.Text; got != "the column a b is lost" {
		t.Errorf("got %q", got)
	}
}
