package leader

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (f *fakes) newLeader(t *testing.T, adjust func(*Config)) *Leader {
	t.Helper()
	config := Config{
		NodeID: "a", Store: f.rig.store, Proposer: f, Group: f, Nodes: f, Now: time.Now, Random: func() float64 { return 0.5 }, Logger: slog.New(slog.DiscardHandler),
		Data: localData{f.rig.blobs},
		Open: func(*fsm.Settings, string) (Repository, error) { return f, nil },
	}
	adjust(&config)
	l, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// leadOneTerm returns after the leader has had time for two polls.
func leadOneTerm(t *testing.T, l *Leader) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
	defer cancel()
	if err := l.Lead(ctx, 1); err != nil {
		t.Fatal(err)
	}
}

// I13, I17. Each step has a leader that knows nothing but the state.
func TestFollowingTags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakes{rig: newRigInBubble(t)}
		follow := func(tags string) {
			f.rig.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
				PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: tagrange.AsBranch(tags), Policy: &pb.PolicyValue{}}},
			}}}})
		}
		step := func(head, content, want string) {
			t.Helper()
			f.push(head, `{"services":[],"note":`+content+`}`, nil)
			leadOneTerm(t, f.newLeader(t, func(*Config) {}))
			env := f.rig.env()
			got := "nothing: " + env.PollError
			if env.Active != nil {
				d := f.rig.store.State().Deployment(env.Active.DeploymentID)
				got = fmt.Sprintf("%s@%s rewritten=%v [%s]", d.Commit, d.Tag, d.Rewritten, env.PollErrorCode)
			}
			if !strings.HasPrefix(got, want) {
				t.Fatalf("after %s: %s, want %s", head, got, want)
			}
		}
		follow(">=1.0.0")
		step("c1@v1.9.0", "1", "c1@v1.9.0 rewritten=false []")
		step("c2@v1.10.0", "2", "c2@v1.10.0 rewritten=false []")
		step("c3@v2.0.0", "broken", "c2@v1.10.0 rewritten=false []")
		step("c1@v1.9.0", "1", "c2@v1.10.0 rewritten=false [tag_not_found]")
		step("c4@v1.10.0", "4", "c4@v1.10.0 rewritten=true []") // the tag that failed holds nothing back
		step("c5@v1.12.0", "4", "c4@v1.10.0 rewritten=true []")
		step("c7@v1.12.0", "7", "c7@v1.12.0 rewritten=true []")
		step("c6@v1.11.0", "6", "c7@v1.12.0 rewritten=true [tag_not_found]")
		step("c7@v1.130.0", "7", "c7@v1.12.0 rewritten=true []") // a typo on the deployed commit
		step("c8@v1.13.0", "8", "c8@v1.13.0 rewritten=false []")
		step("c9@v1.140.0", "8", "c8@v1.13.0 rewritten=false []") // a typo on a later commit that changes nothing
		step("c6@v1.11.0", "6", "c8@v1.13.0 rewritten=false [tag_not_found]")
		step("c10@v1.14.0", "10", "c10@v1.14.0 rewritten=false []")
		follow("~1.9")
		step("c1@v1.9.0", "1", "c1@v1.9.0")
	})
}
