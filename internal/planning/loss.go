package planning

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// judgeLosses applies the policy's rule for removed features to changes. A layer's own limit replaces the default rule, but not
// a rule that the policy states explicitly. The policy is taken from the earlier version, and the limit must exist in both
// versions, so that a commit cannot relax the rule for its own data.
func (r Request) judgeLosses(changes []catalog.LayerData) {
	policy.LossIn(r.policyOf(r.Before)).JudgeAll(changes)
	if r.hasOwnLossRule() {
		return
	}
	for i := range changes {
		c := &changes[i]
		if c.LimitsBefore.ReplacesLossRule() && c.Limits().ReplacesLossRule() {
			c.Change.Risk = 0
		}
	}
}

// hasOwnLossRule reports whether the policy states removedFeaturesRisk, which then replaces the sign count-dropped.
//
// Before dialect 9, a normalised policy omits the rule if it equals the default. Such a rule is therefore looked up in the
// new commit's policy file. That rule takes effect with the same commit, because a plan does not show it as a change, so
// nobody could approve it first.
func (r Request) hasOwnLossRule() bool {
	return statesLossRule(r.policyOf(r.Before)) || statesDefaultLossRule(r.After.PolicyFile.For(r.Environment))
}

func statesLossRule(normalised []byte) bool {
	var keys struct {
		Rule json.RawMessage `json:"removedFeaturesRisk"`
	}
	return json.Unmarshal(normalised, &keys) == nil && keys.Rule != nil
}

func statesDefaultLossRule(entry *policy.Override) bool {
	return entry != nil && entry.RemovedFeaturesRisk != nil && entry.RemovedFeaturesRisk.IsDefault()
}

// WithStatedLossRule converts a normalised policy to the form that versions store from format.DialectOneLossRule on. That form
// keeps removedFeaturesRisk if entry states it, even with the default value. The difference matters, because a layer's limits
// replace the default rule, but not a stated one.
func WithStatedLossRule(normalised []byte, entry *policy.Override) []byte {
	if !statesDefaultLossRule(entry) {
		return normalised
	}
	return append(bytes.Clone(bytes.TrimSuffix(normalised, []byte("}"))), defaultLossRuleSuffix()...)
}

func defaultLossRuleSuffix() []byte {
	rule := policy.LossIn(nil)
	return fmt.Appendf(nil, `,"removedFeaturesRisk":{"share":%g,"risk":%q}}`, rule.Share, rule.Risk)
}

// withoutNewDefaultLossRule returns the new policy, but omits a removedFeaturesRisk with the default value if the old policy
// has no such key. That difference arises from the upgrade to dialect 9, and must not appear as a change of the policy.
func (r Request) withoutNewDefaultLossRule() []byte {
	rest, statesDefault := bytes.CutSuffix(r.After.Policy, defaultLossRuleSuffix())
	if !statesDefault || statesLossRule(r.policyOf(r.Before)) {
		return r.After.Policy
	}
	return append(bytes.Clone(rest), '}')
}

// earlierModel returns the model that the new configuration is compared with, which is normally r.Before.Model. Switching a
// layer's limits to the newest rules can be a risk, because the limits then replace the policy's default rule for removed
// features. If the policy states its own rule, nothing is replaced. In that case, earlierModel returns a copy whose limits
// already have the newest rules, so that the plan does not report the switch.
func (r Request) earlierModel() *model.Model {
	if r.Before.Model == nil || len(gainingNewestRules(r.Before.Model, r.After.Model)) == 0 || !r.hasOwnLossRule() {
		return r.Before.Model
	}
	return r.Before.Model.MapLayers(func(layer *model.Layer) {
		limits := layer.Limits()
		layer.ChangeLimits = nil
		layer.RetainedLimits = nil
		for _, one := range limits {
			one.Dialect = changelimit.NewestRules
			layer.RetainedLimits = layer.RetainedLimits.With(one)
		}
	})
}
