package devcluster

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// portsFreeWithin is how long the processes of an earlier run may take to free their ports.
const portsFreeWithin = 3 * time.Second

// checkPorts makes sure that every port is free before anything is started. Its error names the first port that is in
// use, and the flag that changes it.
func (l Layout) checkPorts(ctx context.Context) error {
	deadline := time.Now()
	if _, err := os.Stat(l.nodesFile()); err == nil {
		deadline = deadline.Add(portsFreeWithin)
	}
	for {
		err := l.tryPorts(ctx)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if !clock.Sleep(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
}

func (l Layout) tryPorts(ctx context.Context) error {
	for _, node := range l.nodes {
		uses := []struct{ network, address, what, flag string }{
			{"tcp", node.http, "HTTP", "--base-http"},
			{"tcp", node.grpc, "gRPC", "--base-port"},
			{"tcp", node.raft, "raft", "--base-port"},
			{"tcp", node.gossip, "gossip", "--base-port"},
			{"udp", node.gossip, "gossip", "--base-port"},
		}
		for _, use := range uses {
			if err := tryListen(ctx, use.network, use.address); err != nil {
				return fmt.Errorf("%s is in use (%s of %s, %s): is another cluster running? Move it with %s: %w",
					use.address, use.what, node.id, use.network, use.flag, err)
			}
		}
	}
	return nil
}

func tryListen(ctx context.Context, network, address string) error {
	var config net.ListenConfig
	if network == "udp" {
		conn, err := config.ListenPacket(ctx, network, address)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	listener, err := config.Listen(ctx, network, address)
	if err != nil {
		return err
	}
	return listener.Close()
}
