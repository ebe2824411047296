package devcluster

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// askBranchEvery is how often the working tree is asked for its branch.
const askBranchEvery = 500 * time.Millisecond

// superviseBranch runs the nodes until another branch is checked out in the user's working tree, and returns it. It returns ""
// if they have stopped for another reason. A detached HEAD, as during a rebase, changes nothing.
func (c *Cluster) superviseBranch(ctx context.Context) (next string, err error) {
	running, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for !c.layout.ownRepo && clock.Sleep(running, askBranchEvery) {
			if branch, ok := gitsync.CheckedOutBranch(c.layout.repo); ok && branch != c.layout.branch {
				c.say("the branch %s is checked out now", branch)
				next = branch
				stop()
			}
		}
	})
	err = c.supervise(running)
	stop()
	watching.Wait()
	return next, err
}

// hideFromGit keeps the cluster's files, with its token, out of the commits of a working tree that they are in. It leaves a
// folder alone that has other files of the user.
func hideFromGit(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil || (len(entries) > 0 && filepath.Base(dir) != DefaultDir) {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ".gitignore"), []byte("*\n"), 0o644)
}
