package planning

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/datachange"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/content"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// SignedLayer is a layer whose recent changes showed signs of a broken export that did not raise the risk, but do with format 5.
type SignedLayer struct {
	ID    string
	Codes []string
	// Stops means that such a change was deployed without an approval, and that it needs one with format 5.
	Stops bool
}

// SignedLayers returns those layers of an environment, sorted by id. It leaves out the signs that they expect by now.
func SignedLayers(state *fsm.State, env *fsm.Environment) []SignedLayer {
	if env.Active == nil {
		return nil
	}
	rules, err := policy.FromNormalised(fsm.PolicyInForce(state, env.Name).Canonical)
	if err != nil {
		rules = policy.Default(policy.LongName(env.Name))
	}
	found := recentSigns(state, env.Name, rules.RemovedFeaturesRisk.IsDefault())
	if len(found) == 0 {
		return nil
	}
	active, err := NewVersions(nil).Stored(state, env.Name, env.Active.Digest)
	if err != nil {
		return nil // nothing can be planned against it either
	}
	feeds := SignRulesOf(state, env.Name)
	var layers []SignedLayer
	for _, service := range active.Model.Services {
		for _, layer := range service.Layers {
			unattended := found[strings.ToLower(layer.ID)]
			maps.DeleteFunc(unattended, func(code string, _ bool) bool {
				expectedOfFeed := feeds.IsFeed(layer.ID) && slices.Contains(catalog.FeedSigns(), code)
				implied := code == model.SignCellsEmptied && slices.Contains(layer.ExpectedChanges(), model.SignColumnEmptied)
				return expectedOfFeed || implied || slices.Contains(layer.ExpectedChanges(), code)
			})
			if len(unattended) == 0 {
				continue
			}
			stops := slices.Contains(slices.Collect(maps.Values(unattended)), true) && rules.MinimumRiskLevelForApproval <= model.RiskHigh
			layers = append(layers, SignedLayer{ID: layer.ID, Codes: slices.Sorted(maps.Keys(unattended)), Stops: stops})
		}
	}
	slices.SortFunc(layers, func(a, b SignedLayer) int { return cmp.Compare(a.ID, b.ID) })
	return layers
}

// StoppedLayers is SignedLayers for the layers whose changes would stop.
func StoppedLayers(state *fsm.State, env *fsm.Environment) []SignedLayer {
	return slices.DeleteFunc(SignedLayers(state, env), func(l SignedLayer) bool { return !l.Stops })
}

// recentSigns returns the signs that only warned in the newest deployments, by layer and code. A sign is true if one of
// its deployments needed no approval.
func recentSigns(state *fsm.State, environment string, countsDrops bool) map[string]map[string]bool {
	found, seen := map[string]map[string]bool{}, 0
	for d := range state.Deployments(environment) {
		seen++
		if seen > feedHistory {
			break
		}
		plan, err := content.DecodePlan(d.Plan)
		if err != nil { // one that failed its checks has no plan
			continue
		}
		unattended := d.State == fsm.Completed && len(d.Approvals) == 0 && !d.Overridden
		for _, line := range plan.Modified {
			for _, code := range warnedSigns(line, countsDrops) {
				layer := strings.ToLower(line.ID)
				if found[layer] == nil {
					found[layer] = map[string]bool{}
				}
				found[layer][code] = found[layer][code] || unattended
			}
		}
	}
	return found
}

// warnedSigns returns the codes that only warned in a line of a plan. For a plan of an earlier release, these are the two
// that its counts suggest, so that a feed is found even if it has not run since the upgrade began.
func warnedSigns(line catalog.Change, countsDrops bool) (codes []string) {
	c := line.Data
	if c == nil || c.Before == nil || c.After == nil {
		return nil
	}
	for _, sign := range c.Signs {
		if sign.Status == datachange.SignWarning && !sign.IsContactDetails() { // that sign is younger than format 5
			codes = append(codes, sign.Code)
		}
	}
	if len(c.Signs) > 0 || slices.Contains(line.Fields, "filter") {
		return codes
	}
	const minMovers = 10
	kept, moved := *c.Before-c.Removed, c.Moved-c.LostGeometry
	if hasDistances := c.LargestMove > 0; !hasDistances && kept >= minMovers && 2*moved > kept {
		codes = append(codes, model.SignMostMoved)
	}
	if countsDrops && len(datachange.CountDropped(*c.Before, *c.After)) > 0 {
		codes = append(codes, model.SignCountDropped)
	}
	return codes
}

// SignsNotice names some layers with their signs, and says what to do.
func SignsNotice(layers []SignedLayer) string {
	names := make([]string, len(layers))
	for i, layer := range layers {
		names[i] = fmt.Sprintf("%s (%s)", layer.ID, strings.Join(layer.Codes, ", "))
	}
	return "recent changes of " + ListNames(names) + " look like broken exports, which have the risk High once the upgrade is finished; " +
		"where that is normal, list the codes in the layer's expectedChanges"
}
