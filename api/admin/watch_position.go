package admin

import (
	"cmp"
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
)

// watchPosition is how far a watch has come. An index is not enough, because a cluster that was recovered, or rebuilt
// from a backup, uses the same indexes for other entries. The hash of an audit record identifies the history up to it.
type watchPosition struct {
	index    uint64
	sequence uint64
	// hash is that of the audit record with the sequence. It is empty if a client sent only an index.
	hash string
}

const positionFormat = "%d-%d-%s"

func (p watchPosition) token() string {
	return fmt.Sprintf(positionFormat, p.index, p.sequence, p.hash)
}

func newestPosition(state *fsm.State) watchPosition {
	return positionAfter(state, state.Index(), state.Meta().AuditSequence)
}

func positionAfter(state *fsm.State, index, sequence uint64) watchPosition {
	return watchPosition{index: index, sequence: sequence, hash: cmp.Or(hashBefore(state, sequence+1), "none")}
}

// check fails unless the audit log of a state continues from the position.
func (p watchPosition) check(state *fsm.State) error {
	switch {
	case state.FirstAudit() > p.sequence+1:
		return tooOld(p.index)
	case p.sequence > state.Meta().AuditSequence || p != positionAfter(state, p.index, p.sequence):
		return &problem{
			failure: OutOfRange, reason: codeHistoryChanged,
			message: "the cluster was recovered or rebuilt, and has another history now: start a new watch",
		}
	}
	return nil
}

type watchRequest interface {
	GetAfterIndex() uint64
	GetResumeToken() string
	GetHeartbeats() bool
}

// resume returns the position that a request names, once this node has reached it.
func (c *core) resume(ctx context.Context, r watchRequest) (watchPosition, error) {
	p := watchPosition{index: r.GetAfterIndex()}
	if token := r.GetResumeToken(); token != "" {
		if _, err := fmt.Sscanf(token, positionFormat, &p.index, &p.sequence, &p.hash); err != nil {
			var invalid check
			invalid.add("resume_token", "is not the token of a watch")
			return p, invalid.err()
		}
	}
	if err := c.reach(ctx, p.index, r.GetHeartbeats()); err != nil || p.hash == "" {
		return p, err
	}
	return p, p.check(c.Store.State())
}
