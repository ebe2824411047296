package installer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// commitSettings installs the settings file if `honua config check` accepts it.
func (in *installer) commitSettings(ctx context.Context, settings []byte) error {
	path := in.layout.Settings()
	staged, err := in.stage(path, settings, groupFile)
	if err != nil {
		return err
	}
	defer os.Remove(staged) //nolint:errcheck // it was renamed, or the next attempt replaces it

	output, err := in.configCheck(ctx, "--git", staged).CombinedOutput()
	fmt.Fprint(in.Progress, strings.ReplaceAll(string(output), staged, path))
	// Only a new cluster that is not paused has nothing to serve without Git.
	createsCluster := in.NewCluster || in.archive.Node.BootstrapExpect > 1
	needsGit := createsCluster && !in.Paused
	if err != nil && !needsGit && in.configCheck(ctx, staged).Run() == nil {
		in.say("Warning: %s cannot read the repository. It can serve and vote, but cannot fetch new commits.", in.archive.Node.Name)
		err = nil
	}
	if err != nil {
		return fmt.Errorf("%s is not installed, because honua config check failed (%w)\n"+
			"Fix the problem above, and run this command again\n"+
			"If the repository URL, the branch or another setting is wrong, correct settings.json in the cluster directory. "+
			"Then run honua cluster apply, or rebuild the archives with honua tls renew --dir DIR, and copy the new one here", in.archive.Node.Name, err)
	}
	return commit(staged, path)
}

// readsGit reports whether the installed node can read the repository.
func (in *installer) readsGit(ctx context.Context) bool {
	// For a node with state, the check succeeds even without Git, so it gets an empty data directory.
	empty := in.layout.Var(".git-check")
	defer os.RemoveAll(empty) //nolint:errcheck // it has no content
	check := in.configCheck(ctx, "--git", in.layout.Settings())
	check.Env = append(check.Env, "Cluster__DataDirectory="+empty)
	return check.Run() == nil
}

// configCheck returns `honua config check` with the unit's binary, user and variables, so that it sees what the node sees.
func (in *installer) configCheck(ctx context.Context, args ...string) *exec.Cmd {
	check := exec.CommandContext(ctx, in.binary(), append([]string{"config", "check"}, args...)...)
	check.Dir = in.layout.Var("")
	check.Env = append([]string{"HOME=" + check.Dir, "PATH=" + os.Getenv("PATH")}, in.environ...)
	if in.account != nil {
		check.SysProcAttr = in.account.processAttributes()
	}
	return check
}
