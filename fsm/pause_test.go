package fsm_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRestoreEndsOnlyThePauseOfANewCluster(t *testing.T) {
	for _, test := range []struct {
		format uint32
		reason string
		stays  bool
	}{
		{fsm.FourthFormat, fsm.StartPausedReason, false},
		{fsm.FourthFormat, "look first", true},
		{fsm.ThirdFormat, fsm.StartPausedReason, true}, // I11: as in earlier builds
	} {
		l := newLab(t, environment("production", plainPolicy()))
		l.knows(test.format, "a", "b", "c")
		l.ok(l.lead(&pb.RaiseFormat{Format: test.format}))
		backup := l.save()
		l.ok(l.lead(&pb.PauseCommand{All: true, Reason: test.reason}))
		l.ok(l.restore(l.bringBackup(backup, 1000), false))
		if freeze := l.state.Meta().Freeze; (freeze != nil) != test.stays {
			t.Errorf("%+v: after the restore %+v", test, freeze)
		}
	}
}

func TestPausesOfTwoPeople(t *testing.T) {
	// A step is a person's pause for some hours, of which 0 never expires, or their resume.
	for steps, want := range map[string]string{
		"admin:0 job:1":                       "admin",
		"job:1 admin:0":                       "admin",
		"admin:0 admin:1 job:2":               "job",
		"admin:0 job:1 job:resume":            "admin",
		"admin:1 job:0 job:resume":            "admin",
		"job:1 admin:0 job:resume":            "admin",
		"job:0 admin:0 job:resume":            "admin",
		"admin:0 job:1 admin:resume":          "",
		"admin:0 job:1 colleague:resume":      "",
		"admin:1 job:0 later job:resume":      "",
		"admin:0 job:1 later job:resume":      "admin",
		"admin:0 job:1 job:resume job:resume": "",
	} {
		for _, name := range []string{"production", ""} {
			l := newLab(t, environment("production", plainPolicy()))
			l.knows(format.PersonalPauses, "a", "b", "c")
			l.ok(l.lead(&pb.RaiseFormat{Format: format.PersonalPauses}))
			l.ok(l.lead(&pb.PauseCommand{All: true, Reason: fsm.StartPausedReason}))
			for step := range strings.FieldsSeq(steps) {
				const hour = 3_600_000
				who, what, _ := strings.Cut(step, ":")
				switch what {
				case "":
					l.advance(2 * hour)
				case "resume":
					l.ok(l.submit(who, &pb.ResumeCommand{Environment: name, All: name == ""}))
				default:
					until := map[string]int64{"1": l.now + hour, "2": l.now + 2*hour}[what]
					l.ok(l.submit(who, &pb.PauseCommand{Environment: name, All: name == "", Reason: "work", UntilMs: until}))
				}
			}
			pause := l.env("production").Pause
			if name == "" {
				pause = l.state.Meta().Freeze
			}
			if got := cmp.Or(pause, &fsm.Pause{}).Actor; got != want {
				t.Errorf("%s, in %q: the pause of %q stays, want %q", steps, name, got, want)
			}
		}
	}
}
