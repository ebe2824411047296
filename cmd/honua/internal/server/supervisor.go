package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// errReplaced ends a server whose place another one has taken.
var errReplaced = errors.New("another server has taken its place")

// roomInterval is how often a node looks whether its disk can be written again.
const roomInterval = 2 * time.Second

// supervisor runs a node as one server after the other. If the disk takes no writes, a server that only reads takes the
// place of the one before: it serves what was active, and has no part in the cluster. When the disk can be written again,
// the node begins anew, with every check of a start. Each server answers before the one before it ends.
type supervisor struct {
	config  *config.Config
	process Process
	current atomic.Pointer[Server]
}

// open opens the next server. aside is the reason why it only serves, or nil.
func (s *supervisor) open(ctx context.Context, aside error) (*Server, error) {
	srv := &Server{config: s.config, process: s.process, logger: s.process.Logger, aside: aside, before: s.current.Load()}
	if aside == nil {
		srv.left = make(chan error, 1)
	}
	if err := srv.open(ctx); err != nil {
		return nil, err
	}
	if s.current.Load() != nil && ctx.Err() != nil { // the node stops, and the server before may have closed the ports
		return nil, errors.Join(ctx.Err(), srv.abandon(context.WithoutCancel(ctx)))
	}
	if aside != nil {
		srv.logger.ErrorContext(ctx, "this node serves what it has, and takes no part in the cluster until its disk can be written", "error", aside)
	}
	return srv, nil
}

// begin opens the first server.
func (s *supervisor) begin(ctx context.Context) error {
	first, err := s.open(ctx, nil)
	if err != nil && unwritten(err) {
		aside, failed := s.open(ctx, err)
		if failed != nil { // such as on a disk that has nothing to be served
			return err
		}
		first = aside
		err = nil
	}
	if err != nil {
		return err
	}
	s.current.Store(first)
	return nil
}

// run runs the servers until the context ends, or one of them does by itself.
func (s *supervisor) run(ctx context.Context) error {
	srv := s.current.Load()
	var ending sync.WaitGroup
	defer ending.Wait()
	for {
		running, replace := context.WithCancelCause(ctx)
		done := make(chan error, 1)
		go func() { done <- srv.Run(running) }()
		next, err := s.next(ctx, srv, done)
		if next == nil {
			replace(nil)
			return err
		}
		s.current.Store(next)
		next.applyRoles(ctx) // a reload may have come while it was opened
		srv = next
		ending.Go(func() {
			replace(errReplaced)
			if err := <-done; err != nil {
				next.logger.WarnContext(ctx, "the server before did not end in order", "error", err)
			}
		})
	}
}

// next returns the server that takes the place of the present one, or nil after the end of that.
func (s *supervisor) next(ctx context.Context, srv *Server, done <-chan error) (*Server, error) {
	look := time.NewTicker(roomInterval)
	defer look.Stop()
	if srv.aside == nil { // only a server that has left Raft waits for its disk
		look.Stop()
	}
	logged := ""
	for {
		select {
		case err := <-done:
			return nil, err
		case reason := <-srv.left:
			next, err := s.open(ctx, reason)
			if err != nil && ctx.Err() != nil {
				return nil, <-done
			}
			if err != nil {
				return nil, errors.Join(reason, err)
			}
			return next, nil
		case <-look.C:
		}
		if durable.TryWrite(s.config.Cluster.DataDirectory) != nil {
			continue
		}
		next, err := s.open(ctx, nil)
		if err == nil {
			next.logger.InfoContext(ctx, "the disk can be written again: this node takes part in the cluster again")
			return next, nil
		}
		if text := fmt.Sprint(err); text != logged && ctx.Err() == nil {
			srv.logger.ErrorContext(ctx, "the disk can be written again, but this node cannot start", "error", err)
			logged = text
		}
	}
}

// closePorts makes the node refuse connections. A process whose disk hangs cannot finish its exit, and its open ports would
// let every client wait for a handshake.
func (s *supervisor) closePorts() {
	if srv := s.current.Load(); srv != nil {
		for _, port := range srv.ports {
			_ = port.Close() // the process ends next
		}
	}
}
