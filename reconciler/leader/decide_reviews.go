package leader

import (
	"cmp"
	"math"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// gateHeartbeat is the longest time without an entry of the log while a gate counts time, in milliseconds. The state machine
// takes a minute without one for an outage.
const gateHeartbeat = 10_000

// decideReviews requests new plans of the deployments whose base is not active any more (I18), and checks of whether those
// that wait are still on the branch (I21).
func decideReviews(in Inputs, env *fsm.Environment, d *Decisions) {
	for _, id := range env.Waiting {
		waiting := in.State.Deployment(id)
		switch {
		case waiting == nil, in.State.Unreviewed(waiting): // the first review needs the plan that earlier approvals were for
		case waiting.AncestryUnknown(env) && in.headRecorded(env):
			d.Reviews = append(d.Reviews, Review{Branch: env.Branch, kind: reviewAncestry, environment: env.Name, object: id})
		case in.State.PlanStale(waiting):
			d.Reviews = append(d.Reviews, Review{Branch: env.Branch, kind: reviewPlan, environment: env.Name, object: id})
		}
	}
}

// headRecorded reports whether the state has the newest head that this leader has seen. A deployment is recorded before
// the poll that found it, and is no ancestor of the head before.
func (in *Inputs) headRecorded(env *fsm.Environment) bool {
	if env.Head != "" {
		return in.sightings[env.Name].Head == env.Head
	}
	c := in.Candidates[env.Name]
	head := cmp.Or(in.pinned[env.Branch][env.Name].Head, in.heads[env.Branch])
	return env.LatestCommit != "" && head == env.LatestCommit && (c == nil || c.Commit == env.LatestCommit)
}

// decideGates gives the state machine what it needs to weigh the deployments at gates: manifests, and the time.
func decideGates(in Inputs, d *Decisions) {
	manifest := func(env *fsm.Environment, digest string) {
		if in.State.Manifest(env.Name, digest) == nil && in.State.Version(digest) != nil {
			d.Reviews = append(d.Reviews, Review{Branch: env.Branch, kind: reviewManifest, environment: env.Name, object: digest})
		}
	}
	due := int64(math.MaxInt64)
	seen := map[string]bool{}
	for env, gate := range in.State.Gates() {
		other := in.State.Environment(gate.Environment)
		if other == nil || other.Retired {
			continue
		}
		if gate.HealthyFor > 0 {
			due = min(due, in.State.Now()+gateHeartbeat)
		}
		if !seen[other.Name] {
			seen[other.Name] = true
			for _, digest := range other.Kept {
				manifest(other, digest)
			}
		}
		manifest(env, activeDigest(env))
		for _, id := range env.Waiting {
			waiting := in.State.Deployment(id)
			manifest(env, waiting.Digest)
			p := in.State.GateStatus(waiting, in.Now)
			if gate.HealthyFor > 0 && (p.Asks || (p.Replaced && p.Opens > in.Now)) {
				due = min(due, p.Opens)
			}
			for _, test := range review.Awaited(review.Tests(in.State, waiting)) {
				due = min(due, cmp.Or(test.Timeout, due)) // a review reads the replicated clock
			}
		}
	}
	switch {
	case due == math.MaxInt64:
	case in.ClockTrusted && in.Now >= due:
		d.propose("gates", &pb.Payload{Command: &pb.Payload_ObserveGates{ObserveGates: &pb.ObserveGates{DueMs: due}}})
	default:
		d.wakeAt(due)
	}
}
