package cloneguard

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// CheckJoin decides whether a data directory may take the place of the one on record. A retired one never may, and a new
// one only while the recorded one does not respond. Only the leader calls it.
func (g *Guard) CheckJoin(ctx context.Context, r *pb.JoinRequest) error {
	id := r.GetNodeId()
	record := g.cfg.Store.State().Node(id)
	if record == nil || record.Incarnation == r.GetIncarnation() || g.cfg.Self().Incarnation == r.GetIncarnation() {
		return nil
	}
	// Either sign is enough: this leader may have joined after the replacement, and a copy may predate its first membership.
	if r.GetWasMember() || g.cfg.Starts.Replaced(id, r.GetIncarnation()) {
		return fmt.Errorf("%w: %s was replaced by the machine at %s", failure.ErrCopy, id, record.GRPCAddress)
	}
	if id != g.cfg.Group.Self() {
		running, _ := g.Probe(ctx, id, identity.Start{Incarnation: record.Incarnation, GRPC: record.GRPCAddress})
		if running == nil {
			return nil
		}
	}
	return fmt.Errorf("%w: %s still runs at %s; stop it first", failure.ErrDenied, id, record.GRPCAddress)
}

// Retire marks the data directory, so that no process starts on it again, and returns failure.ErrCopy.
func (g *Guard) Retire(reason string) error {
	if err := g.cfg.Identity.UpdateLineage(func(l *identity.Lineage) { l.CopyOf = reason }); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", failure.ErrCopy, reason)
}
