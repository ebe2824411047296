package client

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/network/dialer"
)

// connect races the connections to some nodes, in order, so that a frozen one costs only its head start. No request is
// sent before one has won. The caller releases the connection.
func (c *Client) connect(ctx context.Context, nodes []*endpoint) (*endpoint, *grpc.ClientConn, error) {
	if conn := nodes[0].acquireIfReady(); conn != nil {
		return nodes[0], conn, nil
	}
	type connected struct {
		node *endpoint
		conn *grpc.ClientConn
	}
	connect := func(ctx context.Context, node *endpoint) (connected, error) {
		conn, err := node.connect(ctx)
		if err != nil {
			c.pool.avoid(node, time.Now().Add(avoidUnreachable))
			c.config.Logger.Debug("node unreachable", "address", node.address, "error", err)
		}
		return connected{node, conn}, err
	}
	winner, err := dialer.Race(ctx, nodes, connect, func(loser connected) { loser.node.release(loser.conn) })
	return winner.node, winner.conn, err
}
