package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// NewStream opens a stream on a node that can be reached. The caller has to open a broken stream again, as
// WatchDeployments and WatchEnvironments do. After a node has ended a stream as unavailable, the next one goes to another node.
func (c *Client) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, node, err := c.reach(ctx, method)
	if err != nil {
		return nil, err
	}
	release := sync.OnceFunc(func() { node.release(conn) })
	ctx, err = c.authorize(ctx)
	if err != nil {
		release()
		return nil, &Error{Method: method, Reason: ErrRefused, Cause: err}
	}
	opts = append(slices.Clip(opts), grpc.OnFinish(func(err error) {
		release()
		if status.Code(err) == codes.Unavailable { // it may still accept streams, for example without a quorum
			c.moveOn(node, false, err)
		}
	}))
	stream, err := conn.NewStream(ctx, desc, method, opts...)
	if err != nil {
		release()
		c.pool.avoid(node, time.Now().Add(avoidUnhelpful))
	}
	return stream, err
}

// reach returns a connection to the first node that it can reach. The caller releases it.
func (c *Client) reach(ctx context.Context, method string) (*grpc.ClientConn, *endpoint, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	a := &attempts{client: c, started: time.Now(), call: call{method: method}}
	for {
		if ctx.Err() != nil {
			return nil, nil, a.ended(ctx)
		}
		nodes, fresh := c.pool.candidates(time.Now())
		node, conn, err := c.connect(ctx, nodes)
		if err == nil {
			c.pool.prefer(node)
			return conn, node, nil
		}
		if done, err := a.unreachable(ctx, fresh, err); done {
			return nil, nil, err
		}
	}
}
