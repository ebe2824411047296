package cluster

import (
	"testing"
	"time"
)

// A new leader has never heard from a replica that is away, which does not mean that it has been away for ever.
func TestNewLeaderGivesAnAbsentReplicaTheWholeGracePeriod(t *testing.T) {
	bubble(t, func(l *lab) {
		const expiry = 40 * time.Second
		var voters []*machine
		for _, id := range []string{"a", "b", "c"} {
			voters = append(voters, l.machine(id, func(c *Config) { c.NonvoterExpiry = expiry }).start())
		}
		l.settle(voters...)
		replica := l.machine("d", asReplica).start()
		l.settle(replica)
		replica.kill()
		time.Sleep(expiry / 2)
		l.awaitLeader().kill()
		leader := l.awaitLeader()
		time.Sleep(expiry * 9 / 10)
		if leader.suffrage("d") == "" {
			l.t.Fatal("the new leader removed the replica before NonvoterExpiry had passed in its own term")
		}
		l.eventually(expiry/2, "the replica is removed", func() bool { return leader.suffrage("d") == "" })
	})
}
