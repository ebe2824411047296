package planning

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// judgeLosses sets the risk of each layer's data change from the share of features that the change removes. If the policy
// sets removedFeaturesRisk, that rule applies to every layer. Otherwise a default rule applies, and layers with their own
// limit on removed features are exempt.
//
// A commit must not be able to relax the rule for its own data. So judgeLosses takes the policy from r.Before, and
// exempts a layer only if it has its own limit in both r.Before and r.After.
func (r Request) judgeLosses(changes []plans.LayerData) {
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

// hasOwnLossRule reports whether the policy sets removedFeaturesRisk explicitly, so that no layer is exempt from it.
//
// Normally the policy of r.Before decides. But 0.8.0 and earlier left the rule out of the stored policy if it was set to
// its default value. So hasOwnLossRule also returns true if the new commit's policy file sets the default value.
func (r Request) hasOwnLossRule() bool {
	return statesLossRule(r.policyOf(r.Before)) || statesDefaultLossRule(r.After.PolicyFile.For(r.Environment))
}

// replacesCountDropped reports whether the policy's own rule turns off the sign count-dropped. Only the policy of r.Before
// can do that, or a commit could free its own data.
func (r Request) replacesCountDropped() bool {
	return statesLossRule(r.policyOf(r.Before))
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

// WithStatedLossRule adds removedFeaturesRisk to a normalised policy if the environment's entry in the policy file sets
// that rule explicitly to its default value.
//
// policy.Policy.Normalise omits a rule that has the default value. But a plan must tell an explicit rule from an absent
// one, because a layer's change limits cannot override an explicit rule. Versions deployed by 0.9.0 or later
// (dialects.OneLossRule) therefore store the policy that this function returns.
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

// withoutNewDefaultLossRule returns r.After.Policy, prepared for a comparison with the old policy. Versions before
// dialects.OneLossRule do not store a removedFeaturesRisk that has the default value. If the old version is one of
// those, the result omits such a rule too. Otherwise an unchanged policy file would look changed after an upgrade.
func (r Request) withoutNewDefaultLossRule() []byte {
	wouldBeStored := r.Before.Model != nil && (r.Before.Dialect == 0 || r.Before.Dialect >= dialects.OneLossRule)
	if wouldBeStored {
		return r.After.Policy
	}
	rest, statesDefault := bytes.CutSuffix(r.After.Policy, defaultLossRuleSuffix())
	if !statesDefault || statesLossRule(r.policyOf(r.Before)) {
		return r.After.Policy
	}
	return append(bytes.Clone(rest), '}')
}

// earlierModel returns the model that the new configuration is compared with, which is normally r.Before.Model.
//
// The exception is a deployment that switches change limits from the rules of 0.8.0 to changelimit.NewestRules. The plan
// normally reports that switch as a risk, because layers with their own limit on removed features become exempt from the
// default removedFeaturesRisk. But if the policy sets removedFeaturesRisk explicitly, no layer becomes exempt. To avoid a
// false report, earlierModel then returns a copy of r.Before.Model whose limits already follow the newest rules.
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
