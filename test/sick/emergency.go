//go:build linux

package sick

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The steps that Emergency times.
const (
	// Staging lasts from a fault during staging until the sound nodes serve that version.
	Staging = "staging"
	// Rollback lasts from the start of the command until the sound nodes serve its target, and Command until it exits.
	Rollback = "rollback"
	Command  = "command"
	// Commit lasts from the next commit until the sound nodes serve it.
	Commit = "commit"
	// CatchUp lasts from the repair until all nodes serve that commit.
	CatchUp = "catch-up"
)

// Each request costs a TLS handshake, so polling more often would take CPU time from the nodes.
const (
	// probeInterval is that of the load balancer's readiness checks.
	probeInterval = 250 * time.Millisecond
	// pollInterval is the resolution of the measured times.
	pollInterval = 100 * time.Millisecond
)

// Emergency is the scenario of I34. While a node is sick, an operator rolls back a bad version and commits a fix.
func Emergency(t testing.TB, c Case, times Times) {
	s := start(t, c)
	s.background(s.watchReadiness)
	if c.DuringStaging {
		s.injectDuringStaging(bad)
		s.await("the interrupted deployment", func() error { return s.checkServed(bad, s.Sound...) })
		times[Staging] = time.Since(s.began)
	} else {
		s.deploy(bad)
		s.Inject(s.Leader())
	}
	s.AwaitOperator()
	s.useNewToken()

	// The command may exit before or after the nodes switch, so the two are timed separately.
	var command harness.Result
	awaitCommand := s.background(func(context.Context) error {
		command = s.rollBack(s.sickFirst())
		if command.Code != 0 {
			return fmt.Errorf("the rollback exited with %d:\n%s%s", command.Code, command.Out, command.Err)
		}
		return nil
	})
	times[Rollback] = s.await("the rollback", func() error { return s.checkServed(good, s.Sound...) })
	awaitCommand()
	times[Command] = command.Took
	for _, n := range s.sick {
		if n.has(cutOff) && !strings.Contains(command.Err, n.ID) {
			t.Errorf("the rollback does not warn that %s is unconfirmed:\n%s", n.ID, command.Err)
		}
	}

	s.write(fixed, smallFile)
	s.commit()
	s.await("the approval", s.approveHead) // the rollback has put the layer on hold
	times[Commit] = s.await("the commit", func() error { return s.checkServed(fixed, s.Sound...) })
	s.await("the commit's verification", s.checkCompleted)

	for _, n := range s.sick {
		s.await("the sick node's readiness", func() error { return s.checkCurrentOrUnready(fixed, n) })
	}
	if c.Has(blocksPorts) {
		s.await("the status", s.checkStatus)
		s.await("the operator's status", s.checkOperatorStatus)
	}

	s.heal()
	times[CatchUp] = s.await("catching up", func() error { return s.checkServed(fixed, s.Nodes...) })
	s.AwaitReady()
	s.AwaitHealthy()
	s.await("the status after the repair", s.checkStatus)
	s.CheckJournals(environment)
}

// injectDuringStaging commits a version, and begins the faults while all followers import its data file.
func (s *Site) injectDuringStaging(v version) {
	leader := s.Leader()
	file := s.write(v, largeFile)
	var holds []*harness.ImportHold
	for _, n := range s.Others(leader) {
		holds = append(holds, n.HoldImports(file))
	}
	s.commit()
	for _, hold := range holds {
		hold.Await()
	}
	s.Inject(leader)
	for _, hold := range holds {
		hold.Release()
	}
}

// useNewToken gives the operator a token that is newer than the faults, so that a sick node may not know it.
func (s *Site) useNewToken() {
	var made struct{ Token string }
	s.await("a new token", func() error {
		r := s.run(s.Sound, "token", "create", "--identity", "on-call", "--role", "admin", "-o", "json")
		if r.Code != 0 {
			return fmt.Errorf("honua token create exited with %d:\n%s", r.Code, r.Err)
		}
		return json.Unmarshal([]byte(r.Out), &made)
	})
	s.operator = harness.Credentials{Token: made.Token}
}

// approveHead approves the deployment of the last commit, whose layer the rollback has put on hold.
func (s *Site) approveHead() error {
	commits := s.Repo.Commits()
	approve := []string{"deployment", "approve", "-e", environment, "--commit", commits[len(commits)-1], "--async"}
	shown := s.run(s.Sound, "deployment", "show", "-e", environment, "-o", "json")
	var waiting struct{ Review []struct{ Key string } }
	if err := json.Unmarshal([]byte(shown.Out), &waiting); err != nil {
		return fmt.Errorf("no deployment is shown: %w\n%s", err, shown.Err)
	}
	for _, reason := range waiting.Review {
		approve = append(approve, "--accept", reason.Key)
	}
	if r := s.run(s.Sound, approve...); r.Code != 0 {
		return fmt.Errorf("the approval exited with %d:\n%s%s", r.Code, r.Out, r.Err)
	}
	return nil
}

// sickFirst returns all nodes in the order of the operator's addresses.
func (s *Site) sickFirst() []*harness.Node {
	nodes := slices.Concat(s.Others(s.Sound...), s.Sound)
	if s.played.Role == Leader {
		i := slices.Index(nodes, s.firstLeader)
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	return nodes
}

func (s *Site) rollBack(via []*harness.Node) harness.Result {
	return s.run(via, "deployment", "rollback", "-e", environment, "--reason", "wrong data")
}

// run runs the CLI with the addresses of some nodes.
func (s *Site) run(via []*harness.Node, args ...string) harness.Result {
	var addresses []string
	for _, n := range via {
		addresses = append(addresses, n.GRPC)
	}
	return s.As(s.operator, append(args, "--address", strings.Join(addresses, ","))...)
}

// await returns how long it took until a check passed. It fails the scenario as soon as a process exits. Its deadline
// is shorter than the default staging timeout, so a deployment that waits that long for the sick node fails it too.
func (s *Site) await(step string, check func() error) time.Duration {
	began := time.Now()
	for {
		for _, n := range s.Others(s.killed...) {
			if !n.Running() {
				s.t.Fatalf("%s: %s has exited", step, n.ID)
			}
		}
		err := check()
		if err == nil {
			return time.Since(began)
		}
		if time.Since(began) > harness.DeployWithin || !harness.Pause(s.t.Context(), pollInterval) {
			status := s.run(slices.Concat(s.Sound, s.Others(s.Sound...)), "status")
			s.t.Fatalf("%s timed out: %v\n$ honua status\n%s%s", step, err, status.Out, status.Err)
		}
	}
}

// checkCurrentOrUnready returns an error if a load balancer would send readers to an old version (I23).
func (s *Site) checkCurrentOrUnready(current version, n sickNode) error {
	if n.has(keepsUp) {
		return errors.Join(s.checkFile(current, n.Node), n.Ready(s.t.Context()))
	}
	path := "/health/ready"
	if n.has(cutOff) {
		path += "?for=current"
	}
	r, err := n.Get(s.t.Context(), path)
	switch {
	case err != nil && !n.has(unresponsive):
		return err
	case r.Code != http.StatusOK:
		return nil
	}
	if err := s.checkFile(current, n.Node); err != nil {
		return fmt.Errorf("%s passes, but %w", path, err)
	}
	return nil
}

// watchReadiness returns an error as soon as no node is ready (I14).
func (s *Site) watchReadiness(ctx context.Context) error {
	// It stays with a ready node, so that a frozen one does not hold up every round.
	current := 0
	for harness.Pause(ctx, probeInterval) {
		var failures []error
		for range s.Nodes {
			err := s.Nodes[current].Ready(ctx)
			if err == nil {
				break
			}
			failures = append(failures, err)
			current = (current + 1) % len(s.Nodes)
		}
		if len(failures) == len(s.Nodes) && ctx.Err() == nil {
			return fmt.Errorf("no node is ready at %s: %w", time.Now().Format(time.TimeOnly), errors.Join(failures...))
		}
	}
	return nil
}
