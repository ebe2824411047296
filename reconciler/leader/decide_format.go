package leader

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/health/participation"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// settled is the time, in milliseconds, for which every node has to run a build
// before its format comes into force without an operator. Until then each node
// can go back to the build before.
const settled = 24 * 60 * 60 * 1000

// decideFormat puts the newest format into force that every node's build knows. A
// node that is away counts with the build that it had last. A node that
// responds to Raft has to have reported its build to this leader.
func decideFormat(in Inputs, d *Decisions) {
	common := in.Format
	started := int64(0)
	unavailable := unavailableMembers(in.Voters, in.Peers)
	for _, id := range in.Members {
		n := in.State.Node(id)
		if n == nil {
			return
		}
		common = min(common, n.Format)
		if !n.Available && unavailable[id] == participation.SilentInRaft {
			continue
		}
		s := in.Peers[id].Status
		if s == nil || in.Peers[id].failedCalls > 0 || s.GetIncarnation() != n.Incarnation {
			return
		}
		common = min(common, s.GetFormat())
		started = max(started, in.Peers[id].clusterTime(s.GetStartedMs()))
	}
	for n := range in.State.Nodes() {
		common = min(common, n.Format) // includes nodes that are no longer members, but are still recorded
	}
	if common <= in.State.Meta().Format {
		return
	}
	if due := started + settled; started > 0 && in.Now < due {
		d.wakeAt(due)
		return
	}
	if in.OldReadings || closesEnvironment(in) {
		return // the upgrade would change what readers get, so an operator has to finish it
	}
	if in.ClockTrusted || started == 0 {
		d.propose("format", &pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: common}}})
	}
}

// closesEnvironment reports whether the next deployment after the upgrade would make a public environment private (I40).
func closesEnvironment(in Inputs) bool {
	for env := range in.State.Environments() {
		if !in.State.FormatEnabled(format.PrivateEnvironments) && in.Access.WillClose(in.versions, in.State, env) {
			return true
		}
	}
	return false
}
