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

// judgeLosses sets the risk of each layer's data change from the share of features that it removes, according to the
// policy's removedFeaturesRisk. If the policy sets that rule, it always applies. If the policy omits it, a default rule
// applies, except to layers that have their own limit on removed features.
//
// A commit must not be able to relax the rule for its own data. The policy is therefore taken from the earlier version,
// and a layer is exempt from the default rule only if it has such a limit in both versions.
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
// The policy of the earlier version normally decides. But a version deployed by 0.8.0 or earlier does not record a
// removedFeaturesRisk that is explicitly set to its default value. hasOwnLossRule therefore also returns true if the new
// commit's policy file sets the default value. As a result, such a rule already applies to the commit that adds it. This
// bypasses no review, because a plan does not list that addition as a change that needs approval.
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

// WithStatedLossRule takes the result of policy.Policy.Normalise, and returns it with removedFeaturesRisk added if the
// environment's entry in the policy file sets that rule explicitly to its default value.
//
// Normalise omits a rule with the default value. But the plan must know whether the rule was set, because a layer's
// change limits replace it only if it was not. Versions deployed by 0.9.0 or later (format.DialectOneLossRule) therefore
// store the policy that this function returns.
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

// withoutNewDefaultLossRule returns r.After.Policy, prepared for a comparison with the old policy. If a policy file sets
// removedFeaturesRisk to its default value, a version deployed by 0.9.0 or later stores that rule, but an older version
// does not. The same file would then look like a policy change after an upgrade. To prevent that, the result omits a
// rule with the default value if the old policy has no removedFeaturesRisk.
func (r Request) withoutNewDefaultLossRule() []byte {
	rest, statesDefault := bytes.CutSuffix(r.After.Policy, defaultLossRuleSuffix())
	if !statesDefault || statesLossRule(r.policyOf(r.Before)) {
		return r.After.Policy
	}
	return append(bytes.Clone(rest), '}')
}

// earlierModel returns the model that the new configuration is compared with, which is normally r.Before.Model.
//
// The exception is a deployment that switches change limits from the rules of 0.8.0 to changelimit.NewestRules. Under
// the newest rules, a layer with its own limit on removed features is exempt from the default removedFeaturesRisk. The
// layer loses a safeguard, so the plan reports the switch as a risk. But if the policy sets removedFeaturesRisk
// explicitly, no layer is exempt, and that report would be wrong. earlierModel then returns a copy of r.Before.Model
// whose limits already follow the newest rules, so that the plan shows no switch.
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
