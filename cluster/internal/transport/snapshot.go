package transport

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/hashicorp/raft"
)

// SnapshotStore is what the transport needs of the node's disk.
type SnapshotStore interface {
	// HasCommitted reports whether the log or a snapshot has a committed entry.
	HasCommitted(index, term uint64) (bool, error)
	// Spool copies a snapshot into a temporary file, which closing the result deletes.
	Spool(content io.Reader, size int64) (io.ReadCloser, error)
}

// receiveSnapshot handles an InstallSnapshot request outside Raft's main loop, which would otherwise wait for the sender,
// and could not vote meanwhile (I14).
func (c *inbound) receiveSnapshot(request raft.RPC, args *raft.InstallSnapshotRequest) {
	content, err := c.spoolIfNeeded(request.Reader, args)
	if err != nil {
		refuseRequest(request, err)
		return
	}
	defer content.Close()
	ctx, cancel := context.WithTimeout(context.Background(), senderTimeout(request)) //nolint:forbidigo // raft's requests have no context; the deadline bounds it
	defer cancel()
	release, ok := c.inbox.Hold(ctx)
	if !ok {
		request.Respond(nil, errAbandoned)
		return
	}
	defer release()
	request.Respond(c.installIfNeeded(ctx, args, content))
}

func (c *inbound) hasSnapshot(args *raft.InstallSnapshotRequest) (bool, error) {
	return c.stream.cfg.Snapshots.HasCommitted(args.LastLogIndex, args.LastLogTerm)
}

// spoolIfNeeded reads the whole snapshot from the connection. The result is empty if this node has the snapshot's entries.
func (c *inbound) spoolIfNeeded(from io.Reader, args *raft.InstallSnapshotRequest) (io.ReadCloser, error) {
	has, err := c.hasSnapshot(args)
	if err != nil {
		return nil, err
	}
	if !has {
		return c.stream.cfg.Snapshots.Spool(from, args.Size)
	}
	_, err = io.CopyN(io.Discard, from, args.Size)
	return io.NopCloser(from), err
}

// installIfNeeded installs a snapshot, or only confirms it if this node has its entries already. A request can arrive
// late, or after its own retry, and the node must not go back (I36). The caller holds the inbox.
func (c *inbound) installIfNeeded(ctx context.Context, args *raft.InstallSnapshotRequest, content io.Reader) (any, error) {
	// A heartbeat lets Raft check the term. Once it is answered, all earlier requests are done, so the log stands still.
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}
	response, err := c.inbox.Call(ctx, heartbeat, nil)
	if err != nil {
		return nil, err
	}
	verdict := response.(*raft.AppendEntriesResponse)
	has, err := c.hasSnapshot(args)
	if err != nil {
		return nil, err
	}
	if has || !verdict.Success {
		return &raft.InstallSnapshotResponse{RPCHeader: verdict.RPCHeader, Term: verdict.Term, Success: verdict.Success}, nil
	}

	response, err = c.inbox.Call(ctx, args, content)
	if err == nil || errors.Is(err, raft.ErrRaftShutdown) || errors.Is(err, raft.ErrTransportShutdown) {
		return response, err
	}
	if stored, _ := c.hasSnapshot(args); stored {
		// The snapshot has replaced the log, but not the state. Raft would panic at the next entry, so it gets no more requests.
		c.stream.cfg.Hooks.RestoreFailed(err)
		<-c.stream.closing
	}
	return response, err
}

// stallTimeout is how long a request that has begun may make no progress. It outlasts several of TCP's retransmissions.
const stallTimeout = 30 * time.Second

// stallGuard closes an accepted connection whose sender stalls in the middle of a request, as when its host has vanished.
// Between a response and the next request, the connection may be idle for any time.
type stallGuard struct {
	net.Conn
	// inRequest means that bytes were read since the last response, and hasDeadline that Read has set a deadline since.
	inRequest, hasDeadline bool
}

// Read reads a part of a request. Most requests take one call, and so need no deadline.
func (g *stallGuard) Read(p []byte) (int, error) {
	if g.inRequest {
		g.hasDeadline = true
		if err := g.SetReadDeadline(time.Now().Add(stallTimeout)); err != nil {
			return 0, err
		}
	}
	n, err := g.Conn.Read(p)
	g.inRequest = true
	if errors.Is(err, os.ErrDeadlineExceeded) {
		_ = g.Close() // the rest of the request would be taken for the next one
	}
	return n, err
}

// Write writes a response.
func (g *stallGuard) Write(p []byte) (int, error) {
	g.inRequest = false
	if g.hasDeadline {
		g.hasDeadline = false
		if err := g.SetReadDeadline(time.Time{}); err != nil {
			return 0, err
		}
	}
	return g.Conn.Write(p)
}
