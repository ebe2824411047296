package planning

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
)

const (
	// feedHistory is the number of an environment's newest deployments in which feeds are looked for.
	feedHistory = 30
	// feedChanges is how often a layer has to change there. Twice is a mistake and its correction.
	feedChanges = 3
)

// Feeds returns the layers that a stored policy lists as feeds.
func Feeds(p *fsm.Policy) []string {
	parsed, _ := enforced(p) // one that cannot be read has none
	return parsed.AllFeeds()
}

// UnlistedFeeds returns the layers that keep a deployment of an environment waiting, because their data files change again and
// again before it can start. Their ids are in lower case, and sorted.
func UnlistedFeeds(state *fsm.State, env *fsm.Environment) (feeds []string) {
	for _, id := range env.Waiting {
		d := state.Deployment(id)
		isReplaced := d.Evidence != nil && len(d.Evidence.Replaced) > 0
		if !slices.Contains(d.ApprovalReasons, fsm.ReasonCorrected) && !isReplaced {
			continue
		}
		listed := SignRules{Feeds: Feeds(d.Policy)}
		for _, change := range d.Changes {
			if change.FilesOnly && !listed.IsFeed(change.Name) {
				feeds = append(feeds, change.Name)
			}
		}
	}
	if len(feeds) == 0 {
		return nil
	}
	counts := overtakenChanges(state, env.Name)
	slices.Sort(feeds)
	return slices.DeleteFunc(slices.Compact(feeds), func(layer string) bool { return counts[layer] < feedChanges })
}

// overtakenChanges counts for each layer the different data that recent deployments brought, and that did not go live.
func overtakenChanges(state *fsm.State, environment string) map[string]int {
	counts := map[string]int{}
	known := map[string]bool{}
	seen := 0
	for d := range state.Deployments(environment) {
		seen++
		if seen > feedHistory {
			break
		}
		for _, change := range d.Changes {
			if data := key(change.Name, change.Files); !known[data] && d.State != fsm.Failed {
				known[data] = true
				counts[change.Name]++
			}
		}
	}
	return counts
}

// FeedsNotice says what becomes of unlisted feeds, and what to do.
func FeedsNotice(p *fsm.Policy, feeds []string) string {
	return fmt.Sprintf("%s changed again before a deployment could start, and such changes need an approval; if that is a feed, write `feeds: [%s]` in the policy",
		strings.Join(feeds, ", "), strings.Join(append(Feeds(p), feeds...), ", "))
}
