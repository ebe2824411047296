package fsm_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Unicode 16 added this emoji, and the capital of this letter. Go knows them from 1.27 on.
const (
	newEmoji   = "\U0001FAE9"
	newCapital = "\uA7CB"
	newSmall   = "\u0264"
)

// checkQuoting checks how a string appears in an audit record, in a refusal, and in an error that a refusal wraps.
func checkQuoting(l *lab, text, want string) {
	l.t.Helper()
	command := importOf()
	command.Source = text
	l.ok(l.submit("ann", command))
	records := slices.Collect(l.state.Audit(0))
	unknown := l.submit("ann", &pb.PauseCommand{Environment: text, Reason: "incident"})
	record := l.submit("ann", importOf(oldRecord(text, fsm.Completed)))

	encoded, err := versioncodec.Encode([]versioncodec.File{versioncodec.Reference{Path: text, SHA256: "no hash"}.File()})
	if err != nil {
		l.t.Fatal(err)
	}
	upload := l.lead(&pb.UploadChunk{
		UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: compressor.Compress(encoded),
	})
	for _, got := range []string{records[len(records)-1].Detail, unknown.Refusal.Message, record.Refusal.Message, upload.Refusal.Message} {
		if !strings.Contains(got, strings.TrimPrefix(want, `"`)) { // the path has a folder in front
			l.t.Errorf("%+q lacks %+q", got, want)
		}
	}
}

func TestI11QuotingDoesNotDependOnUnicodeTables(t *testing.T) {
	for text, want := range map[string]string{
		"Zürich 東京":            `"Zürich 東京"`,
		"tired" + newEmoji:     `"tired` + newEmoji + `"`,
		"unassigned\U00050000": "\"unassigned\U00050000\"",
		"a\"b\n\x1b\x7f":       `"a\"b\n\x1b\x7f"`,
		`C:\u00e9`:             `"C:\\u00e9"`,
		"a\u0085\u200b\u202e\u2066\ufeff\U000e0041": `"a\u0085\u200b\u202e\u2066\ufeff\U000e0041"`,
	} {
		checkQuoting(newLab(t), text, want)
	}
}

// I11: nodes of 0.12 quote by Go's tables.
func TestReplayQuotingFollowsGoBeforeFormat13(t *testing.T) {
	l := newLab(t)
	l.raise(format.PinnedUnicode - 1)
	checkQuoting(l, "a\u00a0\U00050000", `"a\u00a0\U00050000"`)
	checkQuoting(l, "a"+newEmoji, strconv.Quote("a"+newEmoji))
}

// samePerson has the decisions that compare identities. Each reports whether it takes two spellings for one person.
var samePerson = map[string]func(l *lab, one, other string) bool{
	"an author approves": func(l *lab, one, other string) bool {
		return l.approve(other, commitBy(l, one)).Refusal != nil
	},
	"the settings map an author": func(l *lab, one, other string) bool {
		mapIdentity(l, one, "corp")
		return l.approve("corp", commitBy(l, other)).Refusal != nil
	},
	"the settings name the approver": func(l *lab, one, other string) bool {
		mapIdentity(l, "git", one)
		return l.approve(other, commitBy(l, "git")).Refusal != nil
	},
	"an approval is repeated": func(l *lab, one, other string) bool {
		id := commitBy(l, "git")
		l.ok(l.approve(one, id))
		l.ok(l.approve(other, id))
		return len(l.deployment(id).Approvals) == 1
	},
	"a pause is resumed": func(l *lab, one, other string) bool {
		l.ok(l.submit(one, &pb.PauseCommand{Environment: "production", Reason: "incident"}))
		l.ok(l.submit(other, &pb.PauseCommand{Environment: "production", Reason: "incident"}))
		l.ok(l.submit(other, &pb.ResumeCommand{Environment: "production"}))
		return l.env("production").Pause == nil
	},
}

func commitBy(l *lab, author string) string {
	l.t.Helper()
	return l.commit("production", "c1", func(m *pb.CreateDeployment) { m.Contributors = []*pb.ContributorValue{{Name: author}} })
}

func mapIdentity(l *lab, inGit, identity string) {
	l.t.Helper()
	with := settings(environment("production", approvers(2)))
	with.Identities = map[string]string{inGit: identity}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: with}))
}

// I5, I11
func TestLetterCaseDoesNotDependOnUnicodeTables(t *testing.T) {
	for name, decide := range samePerson {
		for pair, want := range map[[2]string]bool{
			{newCapital, newSmall}: true, {newSmall, newCapital}: true, {"JÜRGEN", "jürgen"}: true, {"jurgen", "jürgen"}: false,
		} {
			if got := decide(newLab(t, environment("production", approvers(2))), pair[0], pair[1]); got != want {
				t.Errorf("%s: %+q are one person: %t", name, pair, got)
			}
		}
	}
}

// I11: nodes of 0.12 compare by Go's tables.
func TestReplayLetterCaseFollowsGoBeforeFormat13(t *testing.T) {
	for name, decide := range samePerson {
		l := newLab(t, environment("production", approvers(2)))
		l.raise(format.PinnedUnicode - 1)
		if got := decide(l, newCapital, newSmall); got != strings.EqualFold(newCapital, newSmall) {
			t.Errorf("%s: they are one person: %t", name, got)
		}
	}
}

// I5: Go 1.26 cannot lowercase letters that are new in Unicode 16, so format 12 may have stored an identity in upper case.
// Format 13 must still find it.
func TestReplayMappedIdentityOutlastsTheUpgradeToFormat13(t *testing.T) {
	l := newLab(t)
	l.raise(format.PinnedUnicode - 1)
	mapIdentity(l, newCapital, "corp")
	l.raise(format.PinnedUnicode)
	l.refused(l.approve("corp", commitBy(l, newCapital)), fsm.ClassDenied, "contributor")
}

// I11: the state has the same spelling on every node.
func TestGitIdentitiesAreStoredInPinnedLowerCase(t *testing.T) {
	l := newLab(t)
	mapIdentity(l, "A"+newCapital, "corp")
	if got := l.state.Settings().Identities; got["a"+newSmall] != "corp" {
		t.Errorf("the settings have %+q", got)
	}
}
