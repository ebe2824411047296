//go:build linux

package data_test

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	_ "modernc.org/sqlite" // the driver "sqlite"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The findings that 0.6.0 has raised stay open after the upgrade, and are not announced again. Only that about the new
// column of "homes" ends, because new columns are no longer published.
func TestFindingsSurviveTheUpgrade(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Watched)
	start(c)
	finishUpgrade(t, c)
	var open []string
	for _, finding := range c.AwaitSettled("production").GetRowFindings() {
		open = append(open, finding.GetLayer())
	}
	if !slices.Contains(open, "hydrants") || !slices.Contains(open, "wells") {
		t.Errorf("after the upgrade, %q have findings", open)
	}

	// Once this finding is cleared, the build has checked the rows.
	db, err := sql.Open("sqlite", filepath.Join(c.DataDirectory(), "town.db")+"?_pragma=busy_timeout(10000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), "UPDATE wells SET name = 'first'"); err != nil {
		t.Fatal(err)
	}
	awaitFindings(t, c, "hydrants")

	// Each notification about findings has an audit record.
	before := string(data.File(t, data.Watched, "answers.json"))
	after := c.CLI("audit", "list", "--limit", "0", "-o", "json").Expect(t, 0).Out
	for action, want := range map[string]bool{"environment.data_cleared": true, "environment.data_alert": false} {
		if got := strings.Count(after, action) - strings.Count(before, action); (got > 0) != want {
			t.Errorf("%d new records of %s:\n%s", got, action, after)
		}
	}
}

func awaitFindings(t *testing.T, c *harness.Cluster, layers ...string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment("production")
		if err != nil {
			return err
		}
		var got []string
		for _, finding := range e.GetRowFindings() {
			got = append(got, finding.GetLayer())
		}
		slices.Sort(got)
		if !slices.Equal(got, layers) {
			return fmt.Errorf("the findings are %v, want one for each of %q", e.GetRowFindings(), layers)
		}
		return nil
	})
}
