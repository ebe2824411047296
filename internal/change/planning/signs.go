package planning

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// SignRules are what a cluster adds to the judgement of the signs of a broken export. The zero value suits a plan that is
// made offline.
type SignRules struct {
	// Feeds are those of the environment's policy, and of the gates that wait for it.
	Feeds []string
	// IgnoreLimits means that change limits do not judge the data, as in a rollback.
	IgnoreLimits bool
	// Undone is set for a rollback. It reports whether a sign of a layer only reflects the change that is undone.
	Undone func(layerID, code string) bool
	// ServedCapture returns a model with only one layer, which reads its published capture, or nil. It may be nil itself.
	ServedCapture func(layerID string) *model.Model
}

// SignRulesOf returns the rules of an environment.
func SignRulesOf(state *fsm.State, environment string) SignRules {
	rules := SignRules{Feeds: Feeds(fsm.PolicyInForce(state, environment))}
	for env, gate := range state.Gates() {
		if env.Name == environment || gate.Environment == environment {
			rules.Feeds = append(rules.Feeds, strings.Fields(gate.Feeds)...)
		}
	}
	return rules
}

// IsFeed reports whether a layer is among the Feeds.
func (s SignRules) IsFeed(layer string) bool {
	return slices.ContainsFunc(s.Feeds, func(feed string) bool { return strings.EqualFold(feed, layer) })
}

// applySignRules tells each change which of its signs count. The earlier version's policy decides.
func (r Request) applySignRules(changes []plans.LayerData) {
	rules := r.Signs
	rules.Feeds = slices.Concat(rules.Feeds, r.Before.PolicyFile.Feeds(r.Environment))
	ownLossRule := r.replacesCountDropped()
	for i := range changes {
		c := &changes[i]
		c.Feed = rules.IsFeed(c.Layer.ID)
		if c.Table != nil && c.Table.Replaced {
			c.Change.Risk = max(c.Change.Risk, policy.LossIn(r.policyOf(r.Before)).Judge(c.Change))
		}
		if rules.Undone != nil {
			rules.markUndone(c)
		}
		if ownLossRule {
			c.Change.Signs = slices.DeleteFunc(slices.Clone(c.Change.Signs), func(s datachange.Sign) bool { return s.Code == model.SignCountDropped })
		}
	}
}

// markUndone keeps the signs that a rollback undoes from raising its risk.
func (s SignRules) markUndone(c *plans.LayerData) {
	c.Change.Signs = datachange.AllSigns(c.Change)
	for i, sign := range c.Change.Signs {
		if s.Undone(c.Layer.ID, sign.Code) {
			c.Change.Signs[i].Status = datachange.SignUndone
		}
	}
}
