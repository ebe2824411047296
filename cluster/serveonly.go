package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
)

// A node whose disk is unwritable must not vote, acknowledge or activate anything, because it could not persist that.
// Serving layers needs no writes, so the node runs in serve-only mode until it is reopened. Exported names call this mode
// "aside".

// openServeOnly opens a node without Raft. It only reads the data directory, which must have been in a cluster.
func openServeOnly(cfg Config) (*Node, error) {
	stored, err := identity.Read(cfg.DataDirectory)
	if err != nil {
		return nil, err
	}
	cfg.NodeID = cmp.Or(stored.Lineage().NodeID, cfg.NodeID)
	n, err := openParts(cfg, stored, storage.None(), cmp.Or(cfg.State, fsm.New()))
	if err != nil {
		return nil, err
	}
	n.waitReason.set("%s", cfg.Aside)
	return n, nil
}

// Aside returns an error if this node is in serve-only mode.
func (n *Node) Aside() error {
	if n.cfg.Aside == "" {
		return nil
	}
	return fmt.Errorf("%w: %s%s", ErrNoLeader, serveOnlyPrefix, n.cfg.Aside)
}

// serveOnlyPrefix precedes the reason in the errors of a serve-only node. Released builds parse it, so it must not
// change.
const serveOnlyPrefix = "this node only serves what it has: "

// AsideReason returns the reason why a node is in serve-only mode, from the error of Aside or of a call to that node. It
// returns "" for other errors.
func AsideReason(err error) string {
	if errorInfo(err) == nil && !errors.Is(err, ErrNoLeader) {
		return ""
	}
	_, reason, _ := strings.Cut(status.Convert(err).Message(), serveOnlyPrefix)
	return reason
}

// runServeOnly only probes the peers, until the context ends. The server reopens the node once its disk is writable.
func (n *Node) runServeOnly(ctx context.Context) error {
	err := n.links.Run(ctx)
	return errors.Join(err, n.Close())
}

// diskFailureHandler returns the callback for a failed write or a corrupt file.
func (c *Config) diskFailureHandler(failed chan<- error) func(error) {
	if !c.Outlives {
		return c.Exit
	}
	return func(err error) {
		if !errors.Is(err, ErrDiskFailed) {
			c.Exit(err)
			return
		}
		failed <- err // only the first failure comes here
	}
}
