package cloneguard

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// contestTimeout is how long a starting process waits for a possible clone of itself to exit.
const contestTimeout = 5 * time.Second

// CheckSelf returns the responses of the peers that accept this process. If they report a running duplicate, this process
// is a clone: CheckSelf marks the data directory, and returns failure.ErrCopy. Two processes that started together may
// each be accepted by some peers. The one that sorts first then wins. Until that is decided, a starting process gets an
// empty result.
func (g *Guard) CheckSelf(replies map[string]*pb.GetPeerStateResponse) (map[string]*pb.GetPeerStateResponse, error) {
	own, accepting := g.cfg.Self(), map[string]*pb.GetPeerStateResponse{}
	var duplicate peerconn.Identity
	var witness string
	vouched, unsettled := false, false
	for id, reply := range replies {
		if reply.GetUnsettled() {
			unsettled = true
			continue
		}
		if reply.GetRival() == nil {
			accepting[id] = reply
			vouched = vouched || reply.GetIdentity().GetStartId() != ""
			continue
		}
		if other := peerconn.IdentityOf(reply.GetRival()); witness == "" || other.Before(duplicate) {
			duplicate, witness = other, id
		}
	}
	if witness == "" {
		return accepting, nil
	}
	reason := fmt.Sprintf("%s says that the process with start %d of %s runs", witness, duplicate.Start, own.Node)
	switch {
	case duplicate.Incarnation != own.Incarnation:
		g.cfg.SetWaitReason("another node with the id %s runs, as %s says: stop it, or give this node a Cluster.NodeId of its own and an empty Cluster.DataDirectory", own.Node, witness)
		return accepting, nil
	case unsettled && !g.cfg.Group.Enabled():
		return nil, nil // the node that does not know yet may vouch for this process
	case vouched && own.Before(duplicate):
		g.cfg.SetWaitReason("a copy of this node runs too, as %s says: it is about to end", witness)
		if g.cfg.Group.Enabled() {
			return accepting, nil
		}
		// The duplicate exits if it has just started too. If it already runs Raft, this process is the clone.
		if g.contestedFor() > contestTimeout {
			return nil, fmt.Errorf("%w: %s", failure.ErrCopy, reason)
		}
		return nil, nil
	}
	if err := g.cfg.Identity.UpdateLineage(func(l *identity.Lineage) { l.CopyOf = reason }); err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("%w: %s", failure.ErrCopy, reason)
}

// contestedFor returns how long this process has known of another one that may be its copy.
func (g *Guard) contestedFor() time.Duration {
	now := time.Now()
	g.contested.CompareAndSwap(0, now.UnixNano())
	return now.Sub(time.Unix(0, g.contested.Load()))
}
