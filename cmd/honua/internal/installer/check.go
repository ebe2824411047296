package installer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// commitSettings installs the settings file if `honua config check --git` accepts it. The check runs with the unit's
// binary, user and variables, so that it sees what the node will see.
func (in *installer) commitSettings(ctx context.Context, settings []byte) error {
	path := in.layout.Settings()
	staged, err := in.stage(path, settings, groupFile)
	if err != nil {
		return err
	}
	defer os.Remove(staged) //nolint:errcheck // it was renamed, or the next attempt replaces it

	check := exec.CommandContext(ctx, in.binary(), "config", "check", "--git", staged)
	check.Dir = in.layout.Var("")
	check.Env = append([]string{"HOME=" + check.Dir, "PATH=" + os.Getenv("PATH")}, in.environ...)
	if in.account != nil {
		check.SysProcAttr = in.account.processAttributes()
	}
	output, err := check.CombinedOutput()
	fmt.Fprint(in.Progress, strings.ReplaceAll(string(output), staged, path))
	if err != nil {
		return fmt.Errorf("%s is not installed, because honua config check failed (%w)\n"+
			"Fix the problem above, and run this command again\n"+
			"If the repository URL, the branch or another setting is wrong, correct settings.json in the cluster directory, "+
			"rebuild the archives with honua tls renew --dir DIR, and copy the new one here", in.archive.Node.Name, err)
	}
	return commit(staged, path)
}
