//go:build linux

package sick

import (
	"errors"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// MaintenanceCases returns the cases of Maintenance. ok-to-stop ignores broken layers, so they have no lost database.
func MaintenanceCases() []Case {
	return slices.DeleteFunc(Cases(), func(c Case) bool { return c.Has(needsDatabase) })
}

// Maintenance is the scenario of ok-to-stop (I14). While a node is sick, an operator stops the first node that the command
// allows, and tries the sound ones first. A rollback must then still work.
func Maintenance(t testing.TB, c Case, _ Times) {
	s := start(t, c)
	s.deploy(bad)
	s.Inject(s.Leader())
	s.AwaitOperator()

	var allowed *harness.Node
	s.await("a node that may stop", func() error {
		for _, n := range slices.Concat(s.Sound, s.Others(s.Sound...)) {
			via := s.sickFirst()
			if !slices.Contains(s.Sound, n) { // a node that lacks a leader refuses every stop, even its own
				via = s.Sound
			}
			if s.run(via, "cluster", "ok-to-stop", n.ID).Code == 0 {
				allowed = n
				return nil
			}
		}
		return errors.New("ok-to-stop refuses every node")
	})
	addresses := s.sickFirst()
	if slices.Contains(s.Sound, allowed) {
		allowed.Stop()
	}
	kill(s, s.hostOf(allowed)) // a sick process may not react to a signal
	s.Sound = slices.DeleteFunc(s.Sound, func(n *harness.Node) bool { return n == allowed })

	s.useNewToken()
	if r := s.rollBack(addresses); r.Code != 0 {
		t.Fatalf("after the stop of %s, which was allowed, the rollback exited with %d:\n%s%s", allowed.ID, r.Code, r.Out, r.Err)
	}
	s.await("the rollback", func() error { return s.checkServed(good, s.Sound...) })
}
