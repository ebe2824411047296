package policy

import "github.com/honua-io/honua-gitops/internal/model"

// countDropped is the share from which the sign count-dropped is raised.
const countDropped = 0.2

// lossRule is the removedFeaturesRisk of a policy. Stating one has two effects, whatever its values: it replaces the sign
// count-dropped, and it also applies to the layers that have their own change limits.
type lossRule struct {
	RemovedFeatures

	stated bool
}

func (p Policy) lossRule() lossRule {
	return lossRule{p.RemovedFeaturesRisk, p.statesDefaultLossRule || !p.RemovedFeaturesRisk.IsDefault()}
}

// share returns the smallest loss that the rule or the sign reports.
func (r lossRule) share() float64 {
	if r.stated {
		return r.Share
	}
	return countDropped
}

func weakensLossRule(current, next *Policy) bool {
	was := current.lossRule()
	is := next.lossRule()
	hasEffect := was.Share < 1 && was.Risk > model.RiskLow
	exemptsLayers := was.stated && hasEffect && !is.stated
	return exemptsLayers || is.share() > was.share() || is.Risk < was.Risk
}

func keepLossRule(result, current, target *Policy) {
	kept := current.lossRule()
	other := target.lossRule()
	switch {
	case !weakensLossRule(current, target):
		kept = other
	case weakensLossRule(target, current):
		kept = lossRule{RemovedFeatures{Share: min(kept.share(), other.share()), Risk: max(kept.Risk, other.Risk)}, true}
	}
	result.RemovedFeaturesRisk = kept.RemovedFeatures
	result.statesDefaultLossRule = kept.stated && kept.IsDefault()
}
