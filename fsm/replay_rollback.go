package fsm

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// layerDigestSize is the number of bytes with which a record stores the digest of a layer.
	layerDigestSize = 8
	// maxRememberedRollbacks limits the rollbacks whose layers an environment remembers.
	maxRememberedRollbacks = 100
)

// RolledBackLayers yields the digests of layers that rollbacks took from readers, and that no deployment or rollback has served
// since. Each comes with the id of the deployment that was rolled back. They outlive that deployment and its version.
func (e *Environment) RolledBackLayers() iter.Seq2[uint64, string] {
	return func(yield func(uint64, string) bool) {
		for _, w := range e.rolledBack {
			for _, digest := range w.digests() {
				if !yield(digest, w.DeploymentID) {
					return
				}
			}
		}
	}
}

// noteRolledBackLayers records what the leader found when it compared an activation's version with the one before.
func (c *change) noteRolledBackLayers(env *Environment, op *Operation, command *pb.Activate) {
	if c.meta.Format < format.RolledBackLayers || c.meta.Format >= format.LayerHolds {
		return
	}
	env.forgetRolledBack(command.GetServedAgain())
	if op.Kind == Rollback && !c.rolledForward(env) {
		env.rememberRolledBack(op.DeploymentID, command.GetWithdrawn())
	}
}

// rememberRolledBack records digests as rolled back with a deployment, and with no earlier one.
func (e *Environment) rememberRolledBack(deploymentID string, digests []uint64) {
	if len(digests) == 0 {
		return
	}
	e.forgetRolledBack(digests)
	all := append(slices.Clip(e.rolledBack), newRolledBackLayers(deploymentID, digests))
	e.rolledBack = all[max(0, len(all)-maxRememberedRollbacks):]
}

func (e *Environment) forgetRolledBack(digests []uint64) {
	if len(digests) == 0 {
		return
	}
	forgotten := make(map[uint64]bool, len(digests))
	for _, digest := range digests {
		forgotten[digest] = true
	}
	var remaining []rolledBackLayers
	for _, w := range e.rolledBack {
		if rest := slices.DeleteFunc(w.digests(), func(digest uint64) bool { return forgotten[digest] }); len(rest) > 0 {
			remaining = append(remaining, newRolledBackLayers(w.DeploymentID, rest))
		}
	}
	e.rolledBack = remaining
}

func newRolledBackLayers(deploymentID string, digests []uint64) rolledBackLayers {
	w := rolledBackLayers{DeploymentID: deploymentID}
	for _, digest := range digests {
		w.Digests = binary.BigEndian.AppendUint64(w.Digests, digest)
	}
	return w
}

func (w rolledBackLayers) digests() (digests []uint64) {
	for rest := w.Digests; len(rest) >= layerDigestSize; rest = rest[layerDigestSize:] {
		digests = append(digests, binary.BigEndian.Uint64(rest))
	}
	return digests
}
