//go:build linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/test/harness"
)

// repository is the configuration repository, which the committer and the faults change.
type repository struct {
	mu       sync.Mutex
	repo     *harness.Repo
	commits  int
	layers   int
	rewrites int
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

// dataPadding makes a data file large enough for faults to meet its transfer.
const dataPadding = 1 << 20

// commitData commits another version of the file that an environment's layers read.
func (r *repository) commitData(environment string) string {
	folder := "environments/" + environment
	r.repo.Write(folder+"/data/cities.geojson", fmt.Sprintf(`{"type": "FeatureCollection", "features": [{"type": "Feature", "id": 1,
  "properties": {"name": "Aosta", "population": %d}, "geometry": {"type": "Point", "coordinates": [7.3, 45.7]}}]}`, r.commits)+strings.Repeat(" ", dataPadding))
	r.repo.Write(folder+"/datasources.json", `{"datasources": [{"id": "files", "type": "GeoJSON", "path": "data/cities.geojson"}]}`)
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
