package sim

import (
	"context"
	"log/slog"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	real "github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	half "github.com/honua-io/honua-gitops/reconciler/node"
)

// open lets the product's node half serve what was active last. It does so from
// its disk, before the node has anything of the log.
func (n *node) open(then func()) {
	n.run(func() {
		opened, err := half.Open(n.w.ctx, n.halfConfig())
		n.w.task.survive()
		if err != nil {
			if !n.disturbed {
				n.w.broken("I2", "%s cannot open its disk: %v", n.id, err)
			}
			n.stopped("it cannot open its disk")
			return
		}
		n.half = opened
		n.w.book.resumed(n)
		then()
	})
}

func (n *node) halfConfig() half.Config {
	inner, err := real.New(real.Config{
		Drivers:   map[string]real.Driver{"none": nil, model.TypeGeoJSON: nil},
		LookupEnv: func(string) (string, bool) { return "", false },
		ReadFile:  func(string) ([]byte, error) { return nil, nil },
		Logger:    silent,
	})
	if err != nil {
		n.w.broken("driver", "%v", err)
	}
	n.store = fsm.NewStore(n.state)
	return half.Config{
		NodeID: n.id, Version: "sim", Incarnation: n.incarnation, DataDirectory: dataFolder, StateDirectory: stateFolder,
		ApprovalDirectory: approvalFolder, Files: n.disk, Store: n.store, Registry: &server{n: n, Registry: inner},
		Cluster: dataLink{n}, Room: n.room,
		CaughtUp: func() bool { return n.applied >= n.catchUpTo },
		Settings: func() (string, []byte) {
			file := n.settingsFile.at(n.state)
			return file.digest, file.value
		},
		Addresses: half.Addresses{Raft: n.id + ":7701", GRPC: n.id + ":7700", HTTP: n.id + ":5000", Gossip: n.id + ":7702"},
		Now:       func() time.Time { return time.UnixMilli(n.clock()) },
		Logger:    silent,
	}
}

// silent discards the log messages of all nodes: only what they do is checked.
var silent = slog.New(slog.DiscardHandler)

// server is the product's registry, in which a version is rejected or fails as
// its nature in this run says.
type server struct {
	*real.Registry
	n *node
}

// Build builds a catalog. A version that this node rejects fails the strict
// checks.
func (s *server) Build(ctx context.Context, in real.BuildInput) (*real.Catalog, []model.Problem) {
	n := s.n
	w := n.w
	if in.Checks == real.Strict {
		delay := w.between(1, 30)
		if w.harm(0.04, "slow staging") {
			delay = w.between(4_000, 70_000)
		}
		w.sleep(delay)
		if w.natures[in.Digest].rejects == n.id {
			return nil, []model.Problem{{Severity: model.Error, Message: "this node cannot serve it"}}
		}
		n.plantStaged(in.Environment, in.Digest)
		in.Checks = real.Structural
	}
	return s.Registry.Build(ctx, in)
}

// Swap serves another catalog from now on.
func (s *server) Swap(environment string, next *real.Catalog) string {
	n := s.n
	n.w.task.survive()
	if next == nil {
		n.w.count("environments no longer served")
		delete(n.registry, environment)
		return s.Registry.Swap(environment, nil)
	}
	n.w.book.swapped(n, environment, next.Digest())
	n.registry[environment] = next.Digest()
	previous := s.Registry.Swap(environment, next)
	n.w.say("%s serves %.7s in %s", n.id, next.Digest(), environment)
	if n.w.harm(dieChance, "death after the swap") {
		n.die("after the swap")
	}
	return previous
}

// ProbeLayers reports a failure if the served version is to fail on this node. Simulated layers respond at once.
func (s *server) ProbeLayers(_ context.Context, environment string, scope real.ProbeScope) ([]real.ProbeResult, bool) {
	if scope == real.ProbeNone {
		return nil, false
	}
	digest, ok := s.n.registry[environment]
	result := real.ProbeResult{Layer: faultyLayer, OK: true, PassedAtStaging: true}
	if s.n.w.natures[digest].fails == s.n.id {
		result.OK = false
		result.Reason = "it answers no more"
	}
	if s.n.w.outage == environment {
		result.Damaged = damage
		s.n.after(inspectEvery, s.n.inspect)
	}
	return []real.ProbeResult{result}, ok
}

// follow schedules, after a change of the state, to activate what the node does not
// serve yet.
func (n *node) follow() {
	if n.acting {
		n.again = true
		return
	}
	n.acting = true
	n.again = false
	n.after(n.w.between(0, 10), n.catchUp)
}

// catchUp brings every environment that is behind to its newest activation. It
// does nothing until the node has caught up with the log.
func (n *node) catchUp() {
	if n.half == nil || (!n.plantAhead() && n.applied < n.catchUpTo) || n.plantStops() {
		n.acting = false
		return
	}
	n.run(func() {
		before := n.serves()
		behind, err := n.half.CatchUp(n.w.ctx, n.plantState())
		n.w.task.survive()
		if err != nil {
			if !n.disturbed {
				n.w.broken("I2", "%s cannot write its journal: %v", n.id, err)
			}
			n.stopped("it cannot write its journal")
			return
		}
		n.acting = false
		if n.serves() != before {
			if n.w.outage != "" {
				n.after(n.w.between(100, inspectEvery), n.inspect)
			}
			n.wake()
			n.reportSoon()
		}
		n.show()
		switch {
		case n.again:
			n.follow()
		case behind:
			n.after(1000, n.follow)
		}
	})
}

// serving is what a node serves, in a form that can be compared with ==.
type serving [len(environmentNames)]half.Serving

func (n *node) serves() (s serving) {
	for _, of := range n.half.Serves() {
		for i, name := range environmentNames {
			if of.Environment == name {
				s[i] = of
			}
		}
	}
	return s
}

// reportSoon lets the leader see what this node serves.
func (n *node) reportSoon() {
	n.news++
	n.w.kickLeader()
}

// hear handles a question of the leader. It may never call answer.
func (n *node) hear(ask ask, answer func(half *pb.StageResponse, verified *pb.VerifyResponse)) {
	n.await(func() bool { return n.half != nil && n.applied >= ask.index }, func() {
		if ask.Verify != nil {
			n.verify(ask.Verify, func(r *pb.VerifyResponse) { answer(nil, r) })
			return
		}
		n.run(func() { n.stage(ask.Stage, func(r *pb.StageResponse) { answer(r, nil) }) })
	})
}

// stage lets the node half stage a version. If the same question comes again
// meanwhile, it waits for the same answer.
func (n *node) stage(request *pb.StageRequest, answer func(*pb.StageResponse)) {
	staging, err := n.half.BeginStaging(n.w.ctx, n.state, request)
	n.w.task.survive()
	if err != nil {
		return
	}
	n.await(func() bool { return closed(staging.Done()) }, func() {
		response, err := staging.Answer()
		if err != nil {
			return
		}
		n.w.say("%s staged operation %d: %t", n.id, request.GetOperation(), response.GetAccepted())
		answer(response)
	})
	n.wake()
	if n.w.harm(dieChance, "death after staging") {
		n.die("after staging")
	}
}

func closed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// verify waits, up to serveWait, for the activation in question, and then
// probes it.
func (n *node) verify(request *pb.VerifyRequest, answer func(*pb.VerifyResponse)) {
	until := n.w.now + serveWait
	n.after(serveWait, n.wake)
	n.await(func() bool { return n.half.Reached(request) || n.w.now >= until }, func() {
		if response, err := n.half.Probe(n.w.ctx, request); err == nil {
			answer(response)
		}
	})
}
