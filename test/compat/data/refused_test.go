//go:build linux

package data_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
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
	harness.Eventually(t, harness.DeployWithin, func() error {
		var held []string
		for _, hold := range c.AwaitSettled("production").GetLayerHolds() {
			held = append(held, hold.GetLayer())
		}
		if want := []string{"cancelled", "rejected", "undone"}; !slices.Equal(held, want) { // and not the layer "fixed"
			return fmt.Errorf("the layers on hold are %q, want %q", held, want)
		}
		return nil
	})
	served := c.AwaitSettled("production").GetActiveDigest()
	if want := recordedState(t, data.Refused).Environment("production").Active.Digest; served != want {
		t.Errorf("production serves %s, want %s", served, want)
	}
	wantReleasedFeatures(t, c, data.Refused)
}
