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

// judgeLosses applies the policy's rule for removed features. A layer's own limit replaces the default rule, but not one that
// the policy states. The earlier version decides both, so that a commit cannot relax them for itself.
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
// Before dialect 9, a normalised policy omits a rule that equals the default, so that one is looked up in the policy file of
// the new commit. Stating it is no change that anybody could approve.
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

// WithStatedLossRule returns a normalised policy as dialect 9 stores it: with a removedFeaturesRisk that the entry of the
// policy file states, even if that equals the default. Only a stated rule applies beside the limits of a layer.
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

// withoutNewDefaultLossRule returns the new policy without a default rule that only it states. An upgrade causes that difference.
func (r Request) withoutNewDefaultLossRule() []byte {
	rest, statesDefault := bytes.CutSuffix(r.After.Policy, defaultLossRuleSuffix())
	if !statesDefault || statesLossRule(r.policyOf(r.Before)) {
		return r.After.Policy
	}
	return append(bytes.Clone(rest), '}')
}

// earlierModel returns the model with which the new configuration is compared. If the policy states its rule for removed
// features, no layer loses that rule with the newest dialect, so the dialect of their limits is no change.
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
