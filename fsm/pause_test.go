package fsm_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestReplayRestoreEndsOnlyThePauseOfANewCluster(t *testing.T) {
	for _, test := range []struct {
		format uint32
		reason string
		stays  bool
	}{
		{fourthFormat, fsm.StartPausedReason, false},
		{fourthFormat, "look first", true},
		{format.RestoredDecisions, fsm.StartPausedReason, false},
		{thirdFormat, fsm.StartPausedReason, true}, // I11: as in earlier builds
	} {
		l := newLab(t, environment("production", plainPolicy()))
		l.raise(test.format)
		backup := l.save()
		l.ok(l.lead(&pb.PauseCommand{All: true, Reason: test.reason}))
		l.ok(l.restore(l.bringBackup(backup, 1000), false))
		if freeze := l.state.Meta().Freeze; (freeze != nil) != test.stays {
			t.Errorf("%+v: after the restore %+v", test, freeze)
		}
	}
}

// playPauses plays steps in production, or in all environments, and returns the owners of the pauses that stay. A step is
// a person's pause for some hours, of which 0 never expires, or their resume.
func playPauses(t *testing.T, enabled uint32, name, steps string) []string {
	l := newLab(t, environment("production", plainPolicy()))
	l.raise(enabled)
	l.ok(l.lead(&pb.PauseCommand{All: true, Reason: fsm.StartPausedReason}))
	var backup []byte
	for step := range strings.FieldsSeq(steps) {
		who, what, _ := strings.Cut(step, ":")
		switch cmp.Or(what, who) {
		case "later":
			l.advance(2 * hour)
		case "tomorrow":
			l.advance(24 * hour)
		case "expire":
			l.ok(l.lead(&pb.ExpirePause{Environment: name}))
		case "correct":
			l.advance(-24 * hour)
			l.ok(l.lead(&pb.CorrectTime{TimeMs: l.now}))
		case "backup":
			backup = l.save()
		case "restore":
			l.ok(l.restore(l.bringBackup(backup, 1000), false))
		case "resume", "force":
			l.ok(l.submit(who, &pb.ResumeCommand{Environment: name, All: name == "", Force: what == "force"}))
		default:
			until := map[string]int64{"1": l.now + hour, "2": l.now + 2*hour}[what]
			l.ok(l.submit(who, &pb.PauseCommand{Environment: name, All: name == "", Reason: "work", UntilMs: until}))
		}
	}
	pause := l.env("production").Pause
	if name == "" {
		pause = l.state.Meta().Freeze
	}
	var owners []string
	for _, p := range pause.All() {
		if p.Actor != fsm.RestoreActor { // see TestEveryRestorePausesUntilAnybodyResumes
			owners = append(owners, p.Actor)
		}
		if p.Since > l.now {
			t.Errorf("%s: the pause of %s begins in the future", steps, p.Actor)
		}
	}
	return owners
}

func testPauses(t *testing.T, enabled uint32, cases map[string]string) {
	for steps, want := range cases {
		for _, name := range []string{"production", ""} {
			if got := strings.Join(playPauses(t, enabled, name, steps), " "); got != want {
				t.Errorf("%s, in %q: the pauses of %q stay, want %q", steps, name, got, want)
			}
		}
	}
}

// I11
func TestReplayPausesOfTwoPeopleInFormat11(t *testing.T) {
	testPauses(t, format.PersonalPauses, map[string]string{
		"admin:0 job:1":                       "admin job",
		"admin:0 admin:1 job:2":               "admin job",
		"admin:0 job:1 job:resume":            "admin",
		"admin:1 job:0 job:resume":            "admin",
		"job:1 admin:0 job:resume":            "admin",
		"job:0 admin:0 job:resume":            "admin",
		"admin:0 job:1 admin:resume":          "",
		"admin:0 job:1 colleague:resume":      "",
		"admin:1 job:0 later job:resume":      "",
		"admin:0 job:1 later job:resume":      "admin",
		"admin:0 job:1 job:resume job:resume": "",
		"admin:0 job:1 job:force":             "admin",
	})
}

func TestResumeEndsOnlyTheCallersOwnPause(t *testing.T) {
	testPauses(t, format.PersonalResumes, map[string]string{
		"job:0 admin:2 job:resume":                     "admin",
		"admin:0 job:1 admin:resume":                   "job",
		"admin:0 job:1 later expire":                   "admin",
		"admin:0 job:1 job:resume JOB:resume":          "admin",
		"job:0 job:resume admin:0 tomorrow job:resume": "admin",
		"admin:0 job:1 colleague:resume":               "admin job",
		"admin:0 job:1 job:force":                      "",
		"tomorrow admin:0 job:0 correct":               "admin job",
	})
}

func TestReplayResumeRemembersPausesInFormat12(t *testing.T) {
	testPauses(t, format.OwnResumes, map[string]string{
		"job:0 admin:2 job:resume":                                      "admin",
		"admin:0 job:1 admin:resume":                                    "job",
		"job:1 later expire admin:0 job:resume":                         "admin",
		"job:1 later admin:0 job:resume":                                "admin",
		"admin:0 job:1 later expire":                                    "admin",
		"admin:0 job:1 job:resume JOB:resume":                           "admin",
		"job:0 admin:0 tomorrow job:resume":                             "admin",
		"job:0 colleague:resume admin:0 job:resume":                     "admin",
		"job:0 job:resume admin:0 tomorrow job:resume":                  "",
		"admin:0 job:1 colleague:resume":                                "",
		"admin:0 job:1 job:force":                                       "",
		"tomorrow admin:0 job:0 correct":                                "admin job",
		"tomorrow admin:0 job:0 job:resume correct tomorrow job:resume": "",
	})
}

func TestRestoreKeepsThePausesOfClusterAndBackup(t *testing.T) {
	testPauses(t, format.RestoredDecisions, map[string]string{
		"backup admin:0 restore":                             "admin",
		"job:0 backup job:resume admin:0 restore":            "admin job",
		"admin:0 backup admin:1 restore later job:0":         "admin job",
		"admin:1 backup admin:0 restore later job:0":         "admin job",
		"backup job:0 job:resume admin:0 restore job:resume": "admin",
	})
}

func TestResumeNamesThePausesThatItEnded(t *testing.T) {
	l := newLab(t)
	for _, who := range []string{"admin", "job", "colleague"} {
		l.ok(l.submit(who, &pb.PauseCommand{Environment: "production", Reason: "work"}))
	}
	for _, want := range []string{"job", ""} {
		if got := l.ok(l.submit("job", &pb.ResumeCommand{Environment: "production"})).EndedPausesOf(); strings.Join(got, " ") != want {
			t.Errorf("the job has ended %q, want %q", got, want)
		}
	}
	if got := l.ok(l.submit("job", &pb.ResumeCommand{Environment: "production", Force: true})).EndedPausesOf(); !slices.Equal(got, []string{"admin", "colleague"}) {
		t.Errorf("force has ended %q", got)
	}
}
