//go:build linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// repository is the configuration repository, which the committer and the faults change.
type repository struct {
	mu       sync.Mutex
	repo     *harness.Repo
	commits  int
	layers   int
	rewrites int
	// broken maps each invalid commit to the environment that it breaks.
	broken map[string]string
}

// maxLayers is how many layers are added to an environment at most.
const maxLayers = 20

// Commit changes an environment in one of several ways; one in fifteen is broken.
func (r *repository) Commit(environment string, random *rand.Rand) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.commits++
	chance := random.IntN(15)
	switch {
	case chance == 0:
		r.repo.Write("environments/"+environment+"/metadata.json", fmt.Sprintf("{\n  \"services\": [ broken %d\n", r.commits))
		commit := r.repo.Commit(fmt.Sprintf("Break %s, %d", environment, r.commits))
		r.broken[commit] = environment
		r.repo.WriteMetadata(environment) // the next commit repairs it
		return commit
	case chance < 4 && r.layers < maxLayers:
		r.layers++
		return r.repo.AddLayer(environment, fmt.Sprintf("layer-%d", r.commits))
	case chance < 9:
		return r.commitData(environment)
	default:
		return r.repo.SetTitle(environment, fmt.Sprintf("Cities %d", r.commits))
	}
}

// CommitData commits a new version of development's data file.
func (r *repository) CommitData() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.commits++
	return r.commitData(development)
}

// dataFeatures makes a data file of 1.2 MB. Faults can meet its transfer, and child processes import and compare it.
const dataFeatures = 10_000

// commitData commits another version of the file that an environment's layers read.
func (r *repository) commitData(environment string) string {
	r.repo.WriteCities(environment, fmt.Sprint("Aosta ", r.commits), dataFeatures)
	return r.repo.Commit(fmt.Sprintf("Data of %s, %d", environment, r.commits))
}

// Rewrite replaces the newest commits of the branch by another one.
func (r *repository) Rewrite(random *rand.Rand) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.commits++
	r.rewrites++
	back := min(1+random.IntN(3), len(r.repo.Commits())-1)
	if back > 0 {
		r.repo.Git("reset", "-q", "--soft", fmt.Sprintf("HEAD~%d", min(back, r.depth()-1)))
	}
	r.repo.Write("README.md", fmt.Sprintf("Rewritten, %d.\n", r.commits))
	return r.repo.Commit(fmt.Sprintf("Rewrite, %d", r.commits))
}

// depth is how many commits the branch has.
func (r *repository) depth() (n int) {
	_, _ = fmt.Sscan(r.repo.Git("rev-list", "--count", "HEAD"), &n)
	return n
}
