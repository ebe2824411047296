package stopcheck

import (
	"strconv"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	kinds := map[string]Member{
		"current":    {Voter: true, Replication: Current},
		"behind":     {Voter: true, Replication: Behind},
		"silent":     {Voter: true, Replication: Silent},
		"blocked":    {Voter: true, Replication: Current, Unavailable: true},
		"unreported": {Voter: true},
		"joining":    {AwaitsVote: true, Replication: Current},
		"replica":    {Replication: Current},
	}
	for _, test := range []struct {
		members    string // the first is to be stopped
		leaderless bool
		ok         bool
		reason     Reason
		waitsFor   string
		tolerance  int
	}{
		{members: "current current current", ok: true, reason: QuorumRemains, tolerance: 1},
		{members: "behind current current", ok: true, reason: QuorumRemains},
		{members: "silent current behind", ok: true, reason: AlreadySilent},
		{members: "current current silent", reason: QuorumAtRisk, waitsFor: "2"},
		{members: "behind current behind", reason: QuorumAtRisk, waitsFor: "2"},
		{members: "current current unreported", reason: QuorumAtRisk, waitsFor: "2"},
		{members: "current current joining", reason: QuorumAtRisk, waitsFor: "2"},
		{members: "current current silent replica", reason: QuorumAtRisk, waitsFor: "2"},
		{members: "current current current silent", reason: QuorumAtRisk, waitsFor: "3"},
		{members: "current current current current current", ok: true, reason: QuorumRemains, tolerance: 2},
		{members: "current current current current silent", ok: true, reason: QuorumRemains, tolerance: 1},
		{members: "current current current behind silent", reason: QuorumAtRisk, waitsFor: "34"},
		{members: "current current blocked", reason: RollbacksAtRisk, waitsFor: "2"},
		{members: "blocked current current", ok: true, reason: QuorumRemains},
		{members: "current blocked blocked", ok: true, reason: QuorumRemains},
		{members: "current current current current blocked", ok: true, reason: QuorumRemains, tolerance: 1},
		{members: "current current current blocked silent", reason: RollbacksAtRisk, waitsFor: "34"},
		{members: "current blocked", reason: TooFewVoters},
		{members: "current", reason: TooFewVoters},
		{members: "current current replica", reason: TooFewVoters},
		{members: "current behind", reason: QuorumAtRisk, waitsFor: "1"},
		{members: "joining current current", ok: true, reason: NotVoter},
		{members: "replica silent", leaderless: true, ok: true, reason: NotVoter},
		{members: "silent silent behind", leaderless: true, ok: true, reason: AlreadySilent},
		{members: "current current current", leaderless: true, reason: NoLeader},
		{members: "", leaderless: true, reason: NoLeader},
	} {
		c := Cluster{HasLeader: !test.leaderless}
		for i, kind := range strings.Fields(test.members) {
			m := kinds[kind]
			m.ID = strconv.Itoa(i)
			c.Members = append(c.Members, m)
		}
		got := c.Check("0")
		waitsFor := ""
		for _, m := range got.WaitsFor {
			waitsFor += m.ID
		}
		if got.OK() != test.ok || got.Reason != test.reason || waitsFor != test.waitsFor {
			t.Errorf("%+v: got %+v", test, got)
		}
		if got := c.FailureTolerance(); got != test.tolerance {
			t.Errorf("%+v: the failure tolerance is %d", test, got)
		}
		if got := c.Check("other"); got.OK() || (len(c.Members) > 0 && got.Reason != UnknownNode) {
			t.Errorf("%+v: an unknown node gets %+v", test, got)
		}
	}
}
