package fsm_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I40. "head:a,b" is a head that hides two layers, and "fail:a" the automatic rollback of a deployment that hid one.
func TestEachActivationAndEachValidHeadReplacesWhatIsWithheld(t *testing.T) {
	serving := newLab(t)
	serving.deploy("production", "c1")
	serving.deploy("production", "c2")
	serving.index += 200 // the lab skips its slowest checks in a long log
	for steps, want := range map[string]string{
		"head:b,a,b":                 "a b",
		"head:a head:b":              "b",
		"head:a head:":               "",
		"head:a invalid":             "a",
		"head:* invalid":             fsm.AllLayers,
		"head:* head:a":              "a",
		"head:a activate":            "",
		"head:* activate":            "",
		"activate fail:b,a":          "a b",
		"activate fail:*":            fsm.AllLayers,
		"activate head:b,c fail:a,b": "a b",
		"head:a rollback":            "",
	} {
		l := *serving
		for step := range strings.FieldsSeq(steps) {
			verb, list, _ := strings.Cut(step, ":")
			layers := strings.Fields(strings.ReplaceAll(list, ",", " "))
			switch verb {
			case "head", "invalid":
				l.ok(l.lead(&pb.CompareHead{
					Environment: "production", ExpectedSequence: l.env("production").Sequence,
					HiddenLayers: layers, Invalid: verb == "invalid",
				}))
			case "activate":
				l.bring("production", l.commit("production", "c3"))
			case "fail":
				l.ok(l.finish("production", "a: broken", "b: broken", "c: broken"))
				l.activateWithVerdicts("", &pb.Activate{HiddenLayers: layers})
			case "rollback":
				l.ok(l.rollback("production", ""))
				l.run("production", "")
			}
		}
		if got := strings.Join(l.env("production").HiddenLayers, " "); got != want {
			t.Errorf("%s: %q are hidden, want %q", steps, got, want)
		}
	}
}

// I40. The backup has two environments that serve, and one that never has.
func TestEachRestoredEnvironmentStaysPrivateUntilItsOwnResume(t *testing.T) {
	environments := []*pb.EnvironmentValue{
		environment("empty", plainPolicy()), environment("production", plainPolicy()), environment("qa", plainPolicy()),
	}
	from := newLab(t, environments...)
	from.deploy("production", "c1")
	from.deploy("qa", "c2")
	backup := from.save()
	for steps, want := range map[string]string{
		"restore":             "production qa",
		"restore restore":     "production qa",
		"restore qa":          "production",
		"restore qa qa":       "production",
		"restore qa restore":  "production",
		"restore all":         "",
		"restore all restore": "",
	} {
		l := newRestoreLab(t, "other", "lab")
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "restore":
				l.ok(l.restore(l.bringBackup(backup, 1<<20), true))
			case "all":
				l.ok(l.submit("ann", &pb.ResumeCommand{All: true}))
			default:
				l.ok(l.submit("ann", &pb.ResumeCommand{Environment: step}))
			}
		}
		var private []string
		for env := range l.state.Environments() {
			if env.PrivateUntilResume {
				private = append(private, env.Name)
			}
			if env.AwaitsHead != (env.Active != nil) {
				t.Errorf("%s: %s awaits a head: %t", steps, env.Name, env.AwaitsHead)
			}
		}
		if got := strings.Join(private, " "); got != want {
			t.Errorf("%s: %q are private, want %q", steps, got, want)
		}
	}
}
