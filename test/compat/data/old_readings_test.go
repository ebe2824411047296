//go:build linux

package data_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// oldReadings finishes the upgrade, and returns the warnings about readings once the leader has compared them all.
func oldReadings(t *testing.T, c *harness.Cluster) (warnings string) {
	t.Helper()
	finishUpgrade(t, c)
	harness.Eventually(t, harness.DeployWithin, func() error {
		warnings = strings.Join(strings.Fields(c.CLI("cluster", "finish-upgrade").Expect(t, 0).Err), " ")
		if strings.Contains(warnings, "honua status will list") {
			return errors.New(warnings)
		}
		return nil
	})
	return warnings
}

// Only the clusters that were recorded for their differences have any, so an upgrade raises no false alarm.
func TestUpgradeNamesExactlyTheLayersThatItWouldChange(t *testing.T) {
	want := map[string][]string{
		data.Lenient: {"hidden", "quoted", "ruled", "tagged"},
		data.Pacific: {"boundary", "events", "zones"},
		data.Refused: {"departures", "markets"},
	}
	changed := regexp.MustCompile(`would change Layer (\S+):`)
	for _, name := range data.Clusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := data.Open(t, name)
			start(c)
			warnings := oldReadings(t, c)
			var layers []string
			for _, match := range changed.FindAllStringSubmatch(warnings, -1) {
				layers = append(layers, match[1])
			}
			slices.Sort(layers)
			if !slices.Equal(layers, want[name]) || (want[name] == nil && warnings != "") {
				t.Errorf("want warnings about %q, got: %s", want[name], warnings)
			}
			if name == data.Lenient && !strings.Contains(warnings, "minZoom") {
				t.Errorf("the warnings lack what is refused: %s", warnings)
			}
			if name == data.Refused && !strings.Contains(warnings, "data/stops.csv: line 2 is not UTF-8") {
				t.Errorf("the warnings lack the file whose encoding was guessed: %s", warnings)
			}
		})
	}
}

// Nobody commits anything here (I5, I6).
func TestUpgradeOffersTheNewReadingForApproval(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Pacific)
	start(c)
	status := awaitOutput(t, c, "would change Layer events", "status")
	wantOutput(t, status, 0, "would change Layer zones", "only honua cluster finish-upgrade enables it")

	oldReadings(t, c)
	awaitOutput(t, c, "new_reading", "deployment", "list", "-e", "production", "-o", "json")
	wantOutput(t, c.CLI("deployment", "plan", "-e", "production"), 0, "reads unchanged files differently: Layer events")
	wantReleasedFeatures(t, c, data.Pacific)

	c.CLI("deployment", "approve", "-e", "production", "--commit", c.Repo.Git("rev-parse", "HEAD"), "--approver", "reviewer").Expect(t, 0)
	c.AwaitSettled("production")
	wantReadings(t, c, data.Pacific, reading{"events", `08:30:00Z"`, `08:30:00"`}, reading{"boundary", `"Polygon"`, `"MultiPolygon"`})
	if warnings := oldReadings(t, c); warnings != "" {
		t.Errorf("after the approval: %s", warnings)
	}
}
