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

// judgeLosses sets the risk of each element of changes by the policy's removedFeaturesRisk, which rates the share of
// features that are removed. If the policy leaves that rule at its default, a layer's own limit on removed features
// replaces it. If the policy sets the rule explicitly, it always applies.
//
// A commit must not be able to relax the rule for its own data. The policy is therefore taken from the earlier version,
// and a layer's limit replaces the rule only if both versions have such a limit.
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

// hasOwnLossRule reports whether the policy sets removedFeaturesRisk explicitly. That rule then replaces the built-in
// check for a shrinking layer (model.SignCountDropped).
//
// It normally looks at the policy of the earlier version. But before dialect 9, a stored policy omits a
// removedFeaturesRisk that has the default value, so that case is looked up in the new commit's policy file. Such a rule
// thus applies to the very commit that adds it. Waiting for the next commit would gain nothing, because a plan does not
// list the addition as a change, so there is nothing to approve first.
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

// WithStatedLossRule adds removedFeaturesRisk to a normalised policy if entry sets that rule explicitly to its default
// value, which normalisation omits. Versions store the policy in this form from format.DialectOneLossRule on. The
// difference matters, because a layer's limits replace the rule only if the policy does not set it explicitly.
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

// withoutNewDefaultLossRule returns r.After.Policy, prepared for a comparison with the old policy. From dialect 9 on, a
// stored policy includes a removedFeaturesRisk that is explicitly set to its default value, whereas earlier dialects omit
// it. The upgrade alone must not appear as a change of the policy, so such a rule is removed if the old policy has no
// removedFeaturesRisk.
func (r Request) withoutNewDefaultLossRule() []byte {
	rest, statesDefault := bytes.CutSuffix(r.After.Policy, defaultLossRuleSuffix())
	if !statesDefault || statesLossRule(r.policyOf(r.Before)) {
		return r.After.Policy
	}
	return append(bytes.Clone(rest), '}')
}

// earlierModel returns the model that the new configuration is compared with, which is normally r.Before.Model.
//
// The exception is a deployment that switches change limits to changelimit.NewestRules. A plan can report that switch as
// a risk, because under those rules a layer's limits replace the default of the policy's removedFeaturesRisk. If the
// policy sets removedFeaturesRisk explicitly, nothing is replaced, and there is no such risk. earlierModel then returns a
// copy whose limits already have the newest rules, so that the plan shows no switch.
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
