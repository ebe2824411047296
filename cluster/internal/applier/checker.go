package applier

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// CompareInterval is the time between two comparisons with the peers.
const CompareInterval = 5 * time.Second

// Checker detects that this node's state or its members have diverged from the cluster's.
type Checker struct {
	Applier *Applier
	Group   *raftgroup.Group
	Disk    *storage.Disk
	// Self returns the identity of this process.
	Self func() peerconn.Identity
	// Dial returns the gRPC connection to a node.
	Dial          func(nodeID string) (*grpc.ClientConn, error)
	DataDirectory string
	Logger        *slog.Logger

	members memberCheck
}

// Run compares the state of this node with those of the others (I11). They can differ because of a wrong bit in memory,
// or because a build decides differently. If a majority of the voters has another state, this node exits, and restarts
// with an empty log.
func (c *Checker) Run(ctx context.Context) error {
	for clock.Tick(ctx, CompareInterval) {
		index, own, ok := c.Applier.hashes.last()
		if !ok {
			continue
		}
		mismatch := c.Compare(ctx, index, own)
		if mismatch != nil {
			c.Logger.Error("this node's state differs from that of the other nodes", "index", index, "error", mismatch)
		}
		if !errors.Is(mismatch, failure.ErrDiverged) {
			continue
		}
		if err := identity.Quarantine.Set(c.DataDirectory, mismatch.Error()); err != nil {
			return errors.Join(mismatch, err)
		}
		return mismatch
	}
	return nil
}

// Compare compares a hash with the other voters' state hashes at the same index. See compareHashes for the errors. It
// also compares the members.
func (c *Checker) Compare(ctx context.Context, index uint64, own [32]byte) error {
	voters := c.Group.Voters()
	responses := map[string]*pb.GetStateHashResponse{}
	others := map[string]int{}
	for _, id := range voters {
		if id == c.Group.Self() {
			continue
		}
		responses[id] = c.fetchHash(ctx, id, index)
		if hash := string(responses[id].GetHash()); hash != "" && hash != string(own[:]) {
			others[hash]++
		}
	}
	c.compareMembers(responses)
	return compareHashes(index, own, len(voters), others)
}

// compareHashes returns nil if no voter differs, ErrDiverged if a majority shares another hash, and another error
// otherwise. others counts the voters with each other hash.
func compareHashes(index uint64, own [32]byte, voters int, others map[string]int) error {
	for hash, count := range others {
		if count*2 > voters {
			return fmt.Errorf("%w: at index %d it has hash %s, %d of %d voters have %s", failure.ErrDiverged, index,
				hex.EncodeToString(own[:]), count, voters, hex.EncodeToString([]byte(hash)))
		}
	}
	if len(others) > 0 {
		return fmt.Errorf("at index %d %d voters have another state, which is no majority of %d: compare `honua cluster status -o json` on each node", index, len(others), voters)
	}
	return nil
}

// fetchHash returns nil if the peer does not respond.
func (c *Checker) fetchHash(ctx context.Context, id string, index uint64) *pb.GetStateHashResponse {
	conn, err := c.Dial(id)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, peerconn.CallTimeout)
	defer cancel()
	response, err := pb.NewPeerServiceClient(conn).GetStateHash(ctx, &pb.GetStateHashRequest{
		Index: index, NodeId: c.Group.Self(), Incarnation: c.Self().Incarnation, Term: c.Group.Raft().CurrentTerm(),
		RecoveryId: c.Self().RecoveryID,
	})
	if err != nil {
		return nil
	}
	return response
}

// retainedStates is the number of recent states that a node keeps for
// comparisons, because a peer can be a little behind. They need little
// memory, because they share nearly all records.
const retainedStates = 128

// stateHashes retains the most recent states, and hashes them on demand. Hashing every state would cost as much as
// applying its entry.
type stateHashes struct {
	mu     sync.Mutex
	newest uint64
	ring   [retainedStates]*fsm.State
}

func (h *stateHashes) record(state *fsm.State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.newest = state.Index()
	h.ring[h.newest%retainedStates] = state
}

// reset forgets the earlier states after a snapshot was restored.
func (h *stateHashes) reset(state *fsm.State) {
	h.mu.Lock()
	h.ring = [retainedStates]*fsm.State{}
	h.mu.Unlock()
	h.record(state)
}

// at returns the hash at an index; ok is false if it is not known.
func (h *stateHashes) at(index uint64) (hash [32]byte, ok bool) {
	h.mu.Lock()
	known := h.ring[index%retainedStates]
	h.mu.Unlock()
	if known == nil || index == 0 || known.Index() != index {
		return hash, false
	}
	return known.Hash(), true
}

func (h *stateHashes) last() (index uint64, hash [32]byte, ok bool) {
	h.mu.Lock()
	index = h.newest
	h.mu.Unlock()
	hash, ok = h.at(index)
	return index, hash, ok
}

// HashAt returns the state hash at a recent index. ok is false if it is not known.
func (a *Applier) HashAt(index uint64) (hash [32]byte, ok bool) { return a.hashes.at(index) }
