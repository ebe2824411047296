package recovery

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// I23: a frozen node keeps its listener, and serves the earlier data once it resumes.
func TestRestoreNamesTheNodesThatItCannotConfirm(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{})
	c.AwaitSettled(development)
	backup := filepath.Join(t.TempDir(), "backup")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	leader := c.Leader()
	frozen := c.Others(leader)[0]

	resume := c.Freeze(frozen)
	restore := leader.CLI("cluster", "snapshot", "restore", backup, "--yes", "--reason", "a drill").Expect(t, 0)
	resume()
	_, warning, _ := strings.Cut(restore.Err, "Warning: ")
	if !strings.Contains(warning, frozen.ID) || !strings.Contains(warning, "may still serve the earlier data") {
		t.Errorf("the restore does not name %s:\n%s", frozen.ID, restore.Err)
	}

	harness.Eventually(t, harness.DeployWithin, func() error {
		status, err := leader.Status(t.Context())
		for _, server := range status.GetServers() {
			if server.GetWithdrawalUnconfirmed() {
				return fmt.Errorf("%s has not confirmed the restore", server.GetId())
			}
		}
		return err
	})
}
