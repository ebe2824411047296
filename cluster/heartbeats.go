package cluster

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/internal/health"
)

const (
	// heartbeatQueueTime is how long a heartbeat waits for raft's main loop before the transport may answer it.
	heartbeatQueueTime = 20 * time.Millisecond
	// heartbeatSpacing is the time after a successful request in which a follower needs no heartbeat. Raft would send
	// one every 110 to 220 ms, on top of its other requests, and those are most of the work of an idle cluster.
	heartbeatSpacing = 60 * time.Millisecond
	// maxMessageGap is the longest time between two messages to a follower, with the default timeouts. It has to stay
	// below 300 ms, which is the heartbeat timeout of 0.9.0, and also what the lease leaves after a pause of 0.7 s (I33).
	maxMessageGap = heartbeatSpacing + minHeartbeatTimeout/5
)

// SetHeartbeatHandler does nothing: raft's fast path for heartbeats changes the
// term outside of its main loop, and replicas can diverge
// (https://github.com/hashicorp/raft/issues/695).
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// receiveHeartbeat hands a heartbeat to raft's main loop. If that is waiting for the disk, it answers instead, or each
// slow write would cost the leader its lease.
func (t *transport) receiveHeartbeat(request raft.RPC) {
	args, ok := request.Command.(*raft.AppendEntriesRequest)
	if !ok || !greeted(&args.RPCHeader) {
		select {
		case t.callers.heartbeats <- request:
		case <-t.stream.closing:
		}
		return
	}
	arrived := time.Now()
	t.callers.noteLeader(request)
	for t.callers.inbox.Offer(request, heartbeatQueueTime) {
		if response := t.busyResponse(args.Term); response != nil {
			request.Respond(response, nil)
			return
		}
		if time.Since(arrived) >= senderTimeout(request) {
			refuseRequest(request, errAbandoned)
			return
		}
	}
}

// busyResponse returns the response to a heartbeat if this node follows in its term and is writing, and otherwise nil.
// A hung disk gives nil too, so that a leader that needs it steps down.
//
// Unlike raft's fast path, this changes nothing. It acknowledges no entry, and only states that this node has not voted in
// a later term (I8). That is true, because raft raises its term before it grants or requests a vote.
func (n *Node) busyResponse(term uint64) *raft.AppendEntriesResponse {
	r := n.raft.Load()
	if r == nil || r.State() != raft.Follower || r.CurrentTerm() != term {
		return nil
	}
	if pending := n.disk.Latency().Pending; pending == 0 || pending > health.HungWrite {
		return nil
	}
	return &raft.AppendEntriesResponse{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.cfg.NodeID)},
		Term:      term, LastLog: r.LastIndex(), Success: true, NoRetryBackoff: true,
	}
}

// isBusy recognises a busyResponse. Raft itself sets and reads NoRetryBackoff only in refusals.
func isBusy(resp *raft.AppendEntriesResponse) bool { return resp.Success && resp.NoRetryBackoff }

// sendHeartbeat sends a heartbeat, unless the follower has just accepted a request and no read waits for it. A skipped
// heartbeat extends raft's lease by at most heartbeatSpacing. Reads do not rely on that lease: see package quorum.
func (t *transport) sendHeartbeat(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if time.Since(t.contacts.get(id).accepted) < heartbeatSpacing && t.acks.UpToDate(string(id), args.Term) {
		*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
		return nil
	}
	t.contacts.ask(id)
	defer t.contacts.unanswered(id)
	return t.append(id, target, args, resp)
}

// isHeartbeat is raft's own test for it.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}
