package planning

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

const (
	// feedHistory is the number of an environment's newest deployments in which feeds are looked for.
	feedHistory = 30
	// feedChanges is how often in a row a layer has to change within the time of a gate. Twice is a mistake and its correction.
	feedChanges = 3
)

// UnlistedFeeds returns the layers of an environment that have changed more often than its gate lasts, and are not in
// after.feeds. Their ids are in lower case, and sorted.
func UnlistedFeeds(state *fsm.State, environment string, gate *fsm.Gate) (feeds []string) {
	if gate == nil || gate.HealthyFor == 0 {
		return nil
	}
	for layer, times := range modifications(state, gate.Environment) {
		run := 1
		for i := 1; i < len(times) && run < feedChanges; i++ {
			run++
			if times[i-1]-times[i] >= gate.HealthyFor {
				run = 1
			}
		}
		if run == feedChanges && !gate.HasFeed(layer) {
			feeds = append(feeds, layer)
		}
	}
	if len(feeds) == 0 {
		return nil
	}
	own := modifications(state, environment)
	slices.Sort(feeds)
	return slices.DeleteFunc(feeds, func(layer string) bool { return own[layer] == nil })
}

// modifications returns for each layer when commits were found that modify it, the newest first.
func modifications(state *fsm.State, environment string) map[string][]int64 {
	times, seen := map[string][]int64{}, 0
	for d := range state.Deployments(environment) {
		seen++
		if seen > feedHistory {
			break
		}
		plan, err := plans.Decode(d.Plan)
		if err != nil || d.State == fsm.Failed { // one that failed its checks has no plan
			continue
		}
		for _, change := range plan.Modified {
			if layer := strings.ToLower(change.ID); change.Kind == plans.KindLayer {
				times[layer] = append(times[layer], d.Created)
			}
		}
	}
	return times
}

// FeedsNotice says what becomes of unlisted feeds, and what to do.
func FeedsNotice(gate *fsm.Gate, feeds []string) string {
	return fmt.Sprintf("%s changed in %s more often than the gate lasts, and such changes need an approval; if that is a feed, write `feeds: [%s]` under `after` in the policy",
		strings.Join(feeds, ", "), gate.Environment, strings.Join(append(strings.Fields(gate.Feeds), feeds...), ", "))
}
