//go:build linux

package data_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
)

// The upgrade publishes none of the changes that 0.12.0 rolled back, rejected or cancelled, although the head has them.
func TestUpgradePublishesNoRefusedChange(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Refused)
	for _, layer := range []string{"undone", "rejected", "cancelled"} {
		if rows := c.Repo.Git("show", "HEAD:data/"+layer+".csv"); !strings.Contains(rows, "Wrong") {
			t.Fatalf("the head lacks the change of %s, so this test would prove nothing", layer)
		}
	}
	start(c)
	finishUpgrade(t, c)
	c.CLI("environment", "sync", "production")
	served := c.AwaitSettled("production").GetActiveDigest()
	if want := recordedState(t, data.Refused).Environment("production").Active.Digest; served != want {
		t.Errorf("production serves %s, want %s", served, want)
	}
	wantReleasedFeatures(t, c, data.Refused)
}
