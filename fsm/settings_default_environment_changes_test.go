package fsm_test

import (
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I40. Each step lists the environments of new settings, or deploys to qa.
func TestLaterSettingsChooseTheDefaultEnvironmentOnlyIfReadersKnowNone(t *testing.T) {
	for steps, want := range map[string]string{
		"qa; prod production":                 "production",
		"qa; qa production":                   "production",
		"qa; qa live":                         "",
		"qa; deploy; qa production":           "qa",
		"qa live; deploy; qa live test":       "",
		"qa live; deploy; qa live prod":       "prod",
		"qa live; deploy; qa":                 "qa",
		"qa prod; deploy; qa prod production": "prod",
		"qa live; deploy; qa prod; qa prod a": "prod",
	} {
		var l *lab
		for step := range strings.SplitSeq(steps, "; ") {
			var environments []*pb.EnvironmentValue
			for name := range strings.FieldsSeq(step) {
				environments = append(environments, environment(name, plainPolicy()))
			}
			switch {
			case l == nil:
				l = newLab(t, environments...)
			case step == "deploy":
				l.deploy("qa", "c1")
			default:
				l.ok(l.submit("ann", &pb.SetSettings{Settings: settings(environments...)}))
			}
		}
		if got := l.state.DefaultEnvironment(); got != want {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}
