package review

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// New data of a feed are no correction (I21), but earlier data are: somebody has reverted an export. The next export would
// hide that, so the reverted files become refused content. The feed is not put on hold.

const (
	// refusedByRevert is the reason of such a refusal.
	refusedByRevert = "reverted"
	// feedHistory is the number of deployments of each environment in which earlier data are looked for.
	feedHistory = 30
)

// revertedFeeds returns a refusal for each feed of a waiting deployment that the head has returned to earlier data. It leaves
// out the files that the known refusals have.
func (r Reader) revertedFeeds(env *fsm.Environment, known []*fsm.RefusedVersion) (found []*fsm.RefusedVersion) {
	_, head := r.head(env)
	for _, id := range env.Waiting {
		d := r.state.Deployment(id)
		if d.Digest == head || d.InitiatedBy != fsm.Watcher { // whoever retries a commit knows that it is old
			continue
		}
		for _, change := range r.revertedChanges(env, d, head) {
			files := withoutRefused(change.NewFiles, slices.Concat(known, found))
			if len(files) == 0 {
				continue
			}
			found = append(found, &fsm.RefusedVersion{
				Environment: env.Name, ID: d.ID + "." + shortDigest(change.Name), Digest: d.Digest, Against: env.Base().Digest,
				Reason: refusedByRevert, DeploymentID: d.ID, Message: "a newer commit has earlier data of the feed", Since: d.Created,
				Items: appendItems(nil, fsm.ItemContent, change.Name, files...),
			})
		}
	}
	return found
}

// revertedChanges returns a deployment's changes of feeds for which the head has data from before that deployment. If a
// version is unreadable there are none, because the deployment then counts as corrected.
func (r Reader) revertedChanges(env *fsm.Environment, d *fsm.Deployment, head string) (reverted []planning.Change) {
	feeds := planning.SignRules{Feeds: planning.Feeds(d.Policy)}
	if len(feeds.Feeds) == 0 {
		return nil
	}
	changes, _ := r.versions.Changes(r.state, env.Name, env.Base().Digest, d.Digest)
	waiting, _ := r.versions.LayerData(r.state, env.Name, d.Digest)
	newest, _ := r.versions.LayerData(r.state, env.Name, head)
	for _, change := range changes {
		data := newest[change.Name]
		if feeds.IsFeed(change.Name) && data != "" && data != waiting[change.Name] && r.hadData(env, d, change.Name, data) {
			reverted = append(reverted, change)
		}
	}
	return reverted
}

// hadData reports whether a layer had some data before a deployment, anywhere in its chain.
func (r Reader) hadData(env *fsm.Environment, d *fsm.Deployment, layer, data string) bool {
	has := func(environment, digest string) bool {
		layers, _ := r.versions.LayerData(r.state, environment, digest) // only retained versions can be compared
		return layers[layer] == data
	}
	if has(env.Name, env.Base().Digest) {
		return true
	}
	for _, other := range append(slices.Collect(r.state.Chain(d)), env) {
		seen := 0
		for earlier := range r.state.DeploymentsBefore(other.Name, d.Ordinal) {
			seen++
			if seen > feedHistory {
				break
			}
			if has(other.Name, earlier.Digest) {
				return true
			}
		}
	}
	return false
}

// withoutRefused returns the digests that none of some refusals has as content.
func withoutRefused(digests []string, refusals []*fsm.RefusedVersion) []string {
	refused := map[string]bool{}
	for _, r := range refusals {
		for _, item := range r.Items {
			if item.Kind == fsm.ItemContent {
				refused[item.Digest] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(digests), func(digest string) bool { return refused[digest] })
}
