package review

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

func requiredByPolicy(r *draft) {
	r.ask(fsm.ReasonPolicy, "the policy requires approval for every deployment", func(p *fsm.Policy) bool { return p.RequiresApproval })
}

func risky(r *draft) {
	r.ask(fsm.ReasonRisk, "the policy requires approval at this risk", func(p *fsm.Policy) bool {
		return p.MinimumRisk != fsm.RiskNone && r.d.RiskToDecide() >= p.MinimumRisk
	})
}

// forcePushed applies I13.
func forcePushed(r *draft) {
	r.ask(fsm.ReasonRewritten, "the branch was rewritten", func(p *fsm.Policy) bool { return r.d.Rewritten && p.ApproveRewrite })
}

func newReading(r *draft) {
	r.ask(fsm.ReasonNewReading, "this release reads unchanged files differently than they are served", func(*fsm.Policy) bool {
		return r.d.NewReading
	})
}

// corrected applies I21. The key names what the head has instead, so an approval covers the branch as it was at that moment.
func corrected(r *draft) {
	if r.Correction.Digest == "" {
		return
	}
	prefix := correctedPrefix
	if len(r.Correction.Reverted) > 0 {
		prefix = revertedPrefix
	}
	r.askExplicitly(fsm.ReasonCorrected, prefix+shortDigest(r.Correction.Digest), "a newer commit "+r.Correction.Summary)
}

// replacedAtGate asks about changes that the environment at the gate did not serve for long enough. That may be the only
// sign of a correction, because the two environments can define a layer differently.
func replacedAtGate(r *draft) {
	gate := r.d.Gate()
	if gate == nil || r.d.Evidence == nil || len(r.d.Evidence.Replaced) == 0 || r.Correction.Digest != "" {
		return
	}
	names := r.d.Evidence.ReplacedNames()
	message := gate.Environment + " replaced " + planning.ListNames(names) + " before the time was over"
	r.askExplicitly(fsm.ReasonCorrected, replacedPrefix+shortDigest(gate.Environment, names), message)
}

// upgraded keeps an upgrade from starting a deployment, whatever the earlier release had against it (I5).
func upgraded(r *draft) {
	if !r.d.WaitedAtUpgrade {
		return
	}
	approvers, keys := inheritedApprovals(r.d)
	for _, reason := range r.review.Reasons {
		if approvers < reason.Approvers || !slices.Contains(keys, reason.Key) {
			return
		}
	}
	r.askExplicitly(fsm.ReasonUpgraded, fsm.ReasonUpgraded, "it waited for a person before the upgrade, and an upgrade starts no deployment")
}
