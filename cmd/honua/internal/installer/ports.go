package installer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

// listener is a socket of a node.
type listener struct{ network, address string }

func listenersOf(c *config.Config) []listener {
	listeners := []listener{{"udp", c.Cluster.GossipAddress}}
	for _, address := range []string{
		c.API.GRPCAddress, c.Cluster.RaftAddress, c.Cluster.GossipAddress, c.API.HTTPAddress, c.API.MetricsAddress, c.ConsoleAddress(),
	} {
		if next := (listener{"tcp", address}); !slices.Contains(listeners, next) {
			listeners = append(listeners, next)
		}
	}
	return listeners
}

func (l listener) samePort(other listener) bool {
	_, port, _ := net.SplitHostPort(l.address) // the settings are valid
	_, otherPort, _ := net.SplitHostPort(other.address)
	return l.network == other.network && port == otherPort
}

func (l listener) try(ctx context.Context) error {
	var listen net.ListenConfig
	if l.network == "udp" {
		conn, err := listen.ListenPacket(ctx, l.network, l.address)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	socket, err := listen.Listen(ctx, l.network, l.address)
	if err != nil {
		return err
	}
	return socket.Close()
}

// checkPorts opens each port that the node will need, unless its own process may hold it.
func (in *installer) checkPorts(ctx context.Context, next *config.Config) error {
	var own []listener
	if in.installed != nil && !in.stopped(ctx) {
		own = listenersOf(in.installed)
		if loaded := in.loadedSettings(ctx); loaded != nil {
			own = append(own, listenersOf(loaded)...)
		}
	}
	var problems []error
	for _, wanted := range listenersOf(next) {
		if !slices.ContainsFunc(own, wanted.samePort) {
			problems = append(problems, wanted.try(ctx))
		}
	}
	if err := errors.Join(problems...); err != nil {
		node := nodearchive.Node{Name: next.Cluster.NodeID, Replica: !next.Cluster.Voter}
		return fmt.Errorf("%w\nStop the process that uses the port (sudo ss -tulpn shows it), correct the setting, "+
			"or move the node's ports with: %s", err, node.AddCommand("HOST:PORT"))
	}
	return nil
}
