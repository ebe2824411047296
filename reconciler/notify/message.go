package notify

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// message is what people read, before it has the format of a target. Texts may come from a repository or from a user,
// so each format has to show them literally.
type message struct {
	// id is the same for each repetition.
	id    string
	event string
	at    time.Time
	title string
	// why tells the reader what the event means.
	why   string
	facts []fact
	// link is the page of the console about the event. command acts on the event or shows more of it, in a shell.
	link    string
	command string
	plan    planSummary
}

// fact is one line of a message.
type fact struct{ name, value string }

// testEvent is the name of the event in test messages.
const testEvent = "test"

// compose returns the message about one event, or a summary of several.
func compose(console string, events []*fsm.Event) message {
	if len(events) > 1 {
		return summary(console, events)
	}
	e := events[0]
	m := message{id: e.ID, event: e.Kind.String(), at: time.UnixMilli(e.At).UTC(), title: headline(e), why: why(e), command: command(e)}
	switch {
	case console == "":
	case e.CaptureID != "":
		m.link = console + "captures/" + url.PathEscape(e.CaptureID)
	case e.DeploymentID != "":
		m.link = console + "deployments/" + url.PathEscape(e.DeploymentID)
	case e.Environment != "":
		m.link = console + "environments/" + url.PathEscape(e.Environment)
	default:
		m.link = console
	}
	if e.CaptureID != "" {
		m.addCaptureFacts(e)
		return m
	}
	m.add("Node", e.NodeID)
	m.add("Environment", e.Environment)
	m.add("Layers", quantity.List(strings.Fields(e.Layers), listed))
	m.add("Deployment", e.DeploymentID)
	if e.Kind != fsm.EventDataAlert && e.Kind != fsm.EventDataCleared { // their summary is a table, which the reason names
		m.add("Commit", strings.TrimSpace(short(e.Commit)+" "+e.Summary))
	}
	m.add("Author", e.Author)
	m.add("Risk", e.Risk.String())
	if e.Actor != fsm.Watcher {
		m.add("By", e.Actor)
	}
	switch e.Kind {
	case fsm.EventApproval, fsm.EventReminder: // the text of why has the reason
		m.add("Asked again", e.AskedAgain)
	case fsm.EventCompleted:
		m.add("Approved by", e.Reason)
	case fsm.EventSuperseded:
		m.add("Superseded by", e.Reason)
	case fsm.EventTestFailed:
		m.add("Test", e.Reason)
		m.add("Log", e.URL)
	default:
		m.add("Reason", e.Reason)
	}
	m.add("Back to", e.RollbackTo)
	if e.Required > 0 {
		m.add("Approvals needed", fmt.Sprint(e.Required))
	}
	if e.Until > 0 {
		ends := "Until"
		if e.Kind != fsm.EventPaused {
			ends = "Expires"
		}
		m.add(ends, minute(e.Until))
	}
	if e.EarlierID != "" {
		begins := "as soon as nothing is in its way"
		if e.EarlierBegins > 0 {
			begins = minute(e.EarlierBegins)
		}
		m.add("Earlier commit", e.EarlierSummary)
		m.add("It begins", begins)
		m.add("To stop it", "honua deployment cancel "+e.EarlierID+" --reason WHY")
	}
	return m
}

func minute(at int64) string { return time.UnixMilli(at).UTC().Format("2006-01-02 15:04 UTC") }

func (m *message) add(name, value string) {
	if value != "" {
		m.facts = append(m.facts, fact{name, value})
	}
}

func short(commit string) string { return commit[:min(len(commit), 7)] }

// environmentTitle returns the environment as titles name it.
func environmentTitle(e *fsm.Event) string {
	if e.Environment == "" {
		return "all environments"
	}
	return e.Environment
}

// headline returns the title with the summary of the commit, because phones show no other part of a message.
func headline(e *fsm.Event) string {
	if e.Summary == "" || e.RollbackTo != "" { // the summary is that of the commit that is rolled back
		return title(e)
	}
	return title(e) + " (" + clip(line(e.Summary), 80) + ")"
}

func title(e *fsm.Event) string {
	if text, ok := outageTextOf(e); ok {
		return text.title
	}
	if e.RollbackTo != "" {
		switch e.Kind {
		case fsm.EventApproval:
			return "Approval of a rollback needed: " + environmentTitle(e)
		case fsm.EventApproved:
			return "Rollback approved: " + environmentTitle(e)
		case fsm.EventRejected:
			return "Rollback rejected: " + environmentTitle(e)
		case fsm.EventFailed:
			return "Rollback did not happen: " + environmentTitle(e)
		}
	}
	switch e.Kind {
	case fsm.EventApproval:
		return "Approval needed: " + environmentTitle(e)
	case fsm.EventReminder:
		return "Approval about to expire: " + environmentTitle(e)
	case fsm.EventExpired:
		return "Nobody approved in time: " + environmentTitle(e)
	case fsm.EventApproved:
		return "Approved: " + environmentTitle(e)
	case fsm.EventRejected:
		return "Rejected: " + environmentTitle(e)
	case fsm.EventCompleted:
		return "Deployed: " + environmentTitle(e) + " at " + short(e.Commit)
	case fsm.EventFailed:
		return "Deployment failed: " + environmentTitle(e)
	case fsm.EventRolledBack:
		return "Rolled back: " + environmentTitle(e)
	case fsm.EventDegraded:
		return "Degraded: " + environmentTitle(e)
	case fsm.EventRecovered:
		return "Recovered: " + environmentTitle(e)
	case fsm.EventPaused:
		return "Paused: " + environmentTitle(e)
	case fsm.EventResumed:
		return "Resumed: " + environmentTitle(e)
	case fsm.EventSuperseded:
		return "Superseded: " + environmentTitle(e)
	case fsm.EventTestFailed:
		return "Test " + e.Reason + " failed: " + environmentTitle(e)
	default:
		return fmt.Sprintf("%d messages were dropped", e.Count)
	}
}

// approvalSentences says why an approval is needed.
func approvalSentences(e *fsm.Event) (sentences []string) {
	if e.Review != "" {
		return []string{"It needs approval: " + strings.ReplaceAll(e.Review, "\n", "; ") + "."}
	}
	for code := range strings.SplitSeq(e.Reason, ", ") {
		if known := approvalReasons[code]; known != "" {
			sentences = append(sentences, known)
		}
	}
	return sentences
}

// approvalReasons say why an approval is needed, for the events from before format 14, which have only codes.
var approvalReasons = map[string]string{
	fsm.ReasonPolicy:        "The policy of this environment asks for it.",
	fsm.ReasonRisk:          "The policy asks for an approval at this level of risk.",
	fsm.ReasonRewritten:     "The branch was rewritten.",
	fsm.ReasonAfterRollback: "It is the first change after a rollback.",
	fsm.ReasonCorrected:     "A newer commit changes the same layers, hides their data, or is invalid: better approve a newer commit.",
	fsm.ReasonHeld:          "It changes a layer whose change was rejected, cancelled or rolled back.",
	fsm.ReasonAfterReplaced: "The environment that it waited for has replaced this change: better wait for the newer commit.",
}

func why(e *fsm.Event) string {
	if text, ok := outageTextOf(e); ok {
		return text.why
	}
	if e.RollbackTo != "" {
		switch e.Kind {
		case fsm.EventApproval:
			return "A rollback was requested: " + e.Reason + ". The current version stays live until this is approved."
		case fsm.EventApproved:
			return "The earlier deployment is served in a moment."
		case fsm.EventRejected, fsm.EventFailed:
			return "The current version stays live."
		}
	}
	switch e.Kind {
	case fsm.EventApproval, fsm.EventReminder:
		words := approvalSentences(e)
		if e.EarlierID != "" {
			return strings.Join(append(words, "This commit is not deployed until it is approved, but an earlier one starts automatically."), " ")
		}
		return strings.Join(append(words, "The current version stays live until this is approved."), " ")
	case fsm.EventExpired, fsm.EventRejected:
		return "It is not deployed. The current version stays live."
	case fsm.EventApproved:
		return "It is deployed as soon as no pause and no closed time window is in the way."
	case fsm.EventCompleted:
		return "Every available node serves it."
	case fsm.EventFailed:
		return "The change is not live. It is set aside until someone retries it or commits a fix."
	case fsm.EventRolledBack:
		return "An earlier configuration is served again. This commit is set aside until somebody retries it."
	case fsm.EventDegraded:
		return "For a minute at least one node has not served what it should."
	case fsm.EventRecovered:
		return "For a minute every available node has served what it should."
	case fsm.EventPaused:
		return "Nothing new is deployed until the environment is resumed."
	case fsm.EventResumed:
		return "Deployments continue."
	case fsm.EventSuperseded:
		return "A newer commit took its place before it began."
	case fsm.EventTestFailed:
		return "Nothing is rolled back. Changes that have not passed this test need approval at the gates that expect it."
	default:
		return "Too many waited for this target while it could not be reached. The audit has all that happened."
	}
}

func command(e *fsm.Event) string {
	if text, ok := outageTextOf(e); ok {
		return text.command
	}
	if e.RollbackTo != "" && e.Kind != fsm.EventApproval {
		return "honua deployment show " + e.DeploymentID
	}
	switch e.Kind {
	case fsm.EventApproval, fsm.EventReminder:
		return "honua deployment approve " + e.DeploymentID
	case fsm.EventExpired, fsm.EventRejected:
		return "honua deployment retry " + e.DeploymentID
	case fsm.EventApproved, fsm.EventCompleted, fsm.EventFailed, fsm.EventRolledBack, fsm.EventSuperseded:
		return "honua deployment show " + e.DeploymentID
	case fsm.EventDegraded, fsm.EventRecovered:
		return "honua environment drift " + e.Environment
	case fsm.EventPaused:
		if e.Reason == fsm.StartPausedReason { // resuming would undo the rollbacks that only the backup knows
			return "honua status"
		}
		if e.Environment == "" {
			return "honua environment resume --all"
		}
		return "honua environment resume " + e.Environment
	case fsm.EventResumed, fsm.EventTestFailed:
		return "honua status"
	default:
		return "honua audit list"
	}
}

// listed is how many events of a summary are named.
const listed = 10

// summary returns one message about many events. It has the number of events of each kind, and lists those first on
// which somebody has to act.
func summary(console string, events []*fsm.Event) message {
	last := events[len(events)-1]
	m := message{
		id: events[0].ID + "." + fmt.Sprint(len(events)), event: "summary", at: time.UnixMilli(last.At).UTC(),
		why: "They came within a short time, so they are one message.", link: console, command: "honua status",
	}
	places := map[string]bool{}
	kinds := map[string]int{}
	for _, e := range events {
		places[environmentTitle(e)] = true
		kinds[e.Kind.String()]++
	}
	m.title = fmt.Sprintf("%d events in %s", len(events), strings.Join(slices.Sorted(maps.Keys(places)), ", "))
	if len(places) > 3 {
		m.title = fmt.Sprintf("%d events in %d environments", len(events), len(places))
	}
	const clock = "2006-01-02 15:04:05 UTC"
	m.add("First", time.UnixMilli(events[0].At).UTC().Format(clock))
	m.add("Last", m.at.Format(clock))
	var counts []string
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		counts = append(counts, fmt.Sprintf("%d %s", kinds[kind], kind))
	}
	m.add("Events", strings.Join(counts, ", "))
	urgent := slices.Clone(events)
	slices.SortStableFunc(urgent, func(a, b *fsm.Event) int { return urgency(a.Kind) - urgency(b.Kind) })
	for _, e := range urgent[:min(len(urgent), listed)] {
		m.add(strings.Replace(title(e), ": ", " in ", 1), strings.TrimSpace(e.DeploymentID+e.CaptureID+" "+cmp.Or(e.Summary, e.Reason, minute(e.At))))
		if e.EarlierID != "" {
			m.add("Starts automatically before it", e.EarlierID+" "+e.EarlierSummary)
		}
	}
	return m
}

// urgency returns the place of a kind in a summary. Events on which somebody has to act come first.
func urgency(kind fsm.EventKind) int {
	switch kind {
	case fsm.EventNodeLost, fsm.EventGitUnreachable:
		return -1
	case fsm.EventApproval, fsm.EventReminder:
		return 0
	case fsm.EventFailed, fsm.EventDegraded, fsm.EventDataAlert, fsm.EventRolledBack, fsm.EventExpired:
		return 1
	default:
		return 2
	}
}

// text returns the message without any format.
func (m *message) text() string {
	var b strings.Builder
	b.WriteString(m.why + "\n\n")
	for _, f := range m.facts {
		fmt.Fprintf(&b, "%s: %s\n", f.name, line(f.value))
	}
	if len(m.facts) > 0 {
		b.WriteString("\n")
	}
	if m.link != "" {
		b.WriteString(m.link + "\n\n")
	}
	if m.command != "" {
		b.WriteString("    " + m.command + "\n")
	}
	return b.String()
}

// line puts a text on one line, and removes characters that could control a terminal.
func line(text string) string {
	clean := strings.Map(func(r rune) rune {
		control := r < ' ' || r == 0x7f
		changesDirection := (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069)
		if control || changesDirection {
			return ' '
		}
		return r
	}, text)
	return strings.Join(strings.Fields(clean), " ")
}

// clip cuts a text to a number of UTF-16 units, in which an emoji counts as two. Services count characters in different
// ways, and none gets a higher number.
func clip(text string, limit int) string {
	size := 0
	cut := 0
	for i, r := range text {
		if size < limit {
			cut = i
		}
		size += utf16.RuneLen(r)
		if size > limit {
			return text[:cut] + "…"
		}
	}
	return text
}
