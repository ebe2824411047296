//go:build linux

package sick

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// FirstAddress is a scenario that records how much longer commands take with the sick node as their first address than
// with only the addresses of the sound nodes.
func FirstAddress(t testing.TB, c Case, times Times) {
	s := start(t, c)
	s.Inject(s.Leader())
	s.AwaitOperator()
	extra := func(command func(via []*harness.Node) harness.Result) time.Duration {
		with := command(s.sickFirst()).Expect(t, 0)
		without := command(s.Sound).Expect(t, 0)
		return with.Took - without.Took
	}
	times["list"] = extra(func(via []*harness.Node) harness.Result { return s.run(via, "deployment", "list") })
	times["status"] = extra(func(via []*harness.Node) harness.Result { return s.run(via, "status") })
	times[Rollback] = extra(func(via []*harness.Node) harness.Result {
		s.write(bad, smallFile)
		s.commit()
		s.await("the commit", func() error { return s.checkServed(bad, s.Sound...) })
		s.AwaitSettled(environment)
		return s.rollBack(via)
	})
}
