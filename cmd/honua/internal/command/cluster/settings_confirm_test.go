package cluster

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestSettingsApplyAsksBeforeItWeakensOrRetires(t *testing.T) {
	settings := func() *pb.Settings {
		return &pb.Settings{Identities: map[string]string{"ann@example.org": "ann"}, Environments: []*pb.EnvironmentSettings{
			{Name: "production", Tag: "1.x", PolicyJson: `{"after":{"environment":"staging"}}`, VerificationMode: "required", VerifyEveryCommit: true},
			{Name: "staging", PolicyJson: "{}", VerificationMode: "none"},
		}}
	}
	for _, test := range []struct {
		asks string
		edit func(*pb.Settings)
	}{
		{"", func(s *pb.Settings) { s.HistoryLimit = 9 }},
		{"", func(s *pb.Settings) { s.Environments[1].VerificationMode = "required" }},
		{"", func(s *pb.Settings) { s.Identities = map[string]string{"Ann@example.org": "ann"} }},
		{"staging is retired", func(s *pb.Settings) { s.Environments = s.Environments[:1] }},
		{"production is retired", func(s *pb.Settings) { s.Environments = s.Environments[1:] }},
		{"production weakens after", func(s *pb.Settings) { s.Environments[0].PolicyJson = "{}" }},
		{"fewer signatures", func(s *pb.Settings) { s.Environments[0].VerificationMode = "warn" }},
		{"fewer signatures", func(s *pb.Settings) { s.Environments[0].VerifyEveryCommit = false }},
		{"no longer waits for a tag", func(s *pb.Settings) { s.Environments[0].Tag = "" }},
		{"ann can approve", func(s *pb.Settings) { s.Identities = nil }},
	} {
		wanted := settings()
		test.edit(wanted)
		var shown strings.Builder
		s := cli.NewSession(strings.NewReader("no\n"), io.Discard, &shown, func(string) string { return "" })
		lost := losses(view.NewSettings(settings()).GitOps, view.NewSettings(wanted).GitOps, time.Now())
		err := confirmSettings(s, []view.SettingChange{{Key: "some.key"}}, lost)
		asked := errors.Is(err, cli.ErrNotConfirmed) && strings.Contains(shown.String(), "some.key")
		if asked != (test.asks != "") || !strings.Contains(shown.String(), test.asks) {
			t.Errorf("want %q: %v\n%s", test.asks, err, &shown)
		}
	}
}
