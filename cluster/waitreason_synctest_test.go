package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// says waits until a node's status contains all of the words.
func (m *machine) says(words ...string) {
	m.lab.t.Helper()
	var said string
	for start := time.Now(); time.Since(start) < 40*time.Second; time.Sleep(50 * time.Millisecond) {
		said = m.node.Status().WaitsFor
		missing := false
		for _, word := range words {
			missing = missing || !strings.Contains(said, word)
		}
		if !missing {
			return
		}
	}
	m.lab.t.Fatalf("%s says %q, without all of %q", m.cfg.NodeID, said, words)
}

// After a majority has lost its disks, every node names the one that still has the state, and the command with which
// the cluster can continue from it.
func TestWaitReasonNamesTheNodesWithState(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for _, m := range ms[:2] {
			m.kill()
			m.wipe()
		}
		for _, m := range ms[:2] {
			m.start()
		}
		for _, m := range ms {
			m.says("c has the state", recoverCommand)
		}
	})
}

// Nodes that cannot bootstrap a cluster name the values of Cluster.BootstrapExpect that they have, and the right one.
func TestWaitReasonNamesAWrongBootstrapExpect(t *testing.T) {
	for _, test := range []struct {
		name   string
		expect []int
		words  []string
	}{
		{"the default everywhere", []int{1, 1, 1}, []string{"1 on a, b, c", "set it to 3"}},
		{"one has the default", []int{1, 3, 3}, []string{"1 on a, 3 on b, c", "set it to 3"}},
		{"one is lower", []int{2, 3, 3}, []string{"2 on a, 3 on b, c", "set it to 3"}},
		{"one is missing", []int{3, 3}, []string{"begins with 3 nodes", "here are a, b"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				var ms []*machine
				for i, expect := range test.expect {
					ms = append(ms, l.machine(string(rune('a'+i)), func(c *Config) { c.BootstrapExpect = expect }).start())
				}
				for _, m := range ms {
					m.says(test.words...)
				}
			})
		})
	}
}

func TestReadReplicasDoNotCountTowardsBootstrapExpect(t *testing.T) {
	bubble(t, func(l *lab) {
		for _, id := range []string{"c", "d"} {
			l.machine(id, func(c *Config) {
				c.Voter = false
				c.BootstrapExpect = 1
			}).start()
		}
		l.machine("b", func(c *Config) { c.BootstrapExpect = 3 }).start()
		a := l.machine("a", func(c *Config) { c.BootstrapExpect = 3 }).start()
		time.Sleep(time.Minute) // so that it has heard from the replicas
		a.says("begins with 3 nodes", "here are a, b:")
	})
}

// A node whose Cluster.Join leads to another cluster says so, and a removed one that it was removed.
func TestForeignAndRemovedNodesHaveAWaitReason(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		stranger := l.machine("x", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}).start()
		l.settle(stranger)
		if err := stranger.stop(); err != nil {
			l.t.Fatal(err)
		}
		stranger.cfg.Join = ms[0].cfg.Join
		stranger.start()
		gone := l.followers()[0]
		if gone == stranger {
			gone = l.followers()[1]
		}
		if _, err := ms[0].node.Remove(l.t.Context(), nil, gone.cfg.NodeID); err != nil {
			l.t.Fatal(err)
		}
		gone.says("was removed", "restart it")
	})
}

// Nodes without persistent disks are restarted one after another, until only a learner has the state. That learner is
// named, too.
func TestALearnerWithTheStateIsNamed(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for _, m := range ms {
			m.kill()
			m.wipe()
			m.start()
			if m == ms[0] {
				l.settle(m)
			}
		}
		ms[0].says("a has the state", recoverCommand)
		ms[1].says("a has the state", recoverCommand)
	})
}

func TestNoLeaderErrorNamesTheCause(t *testing.T) {
	bubble(t, func(l *lab) {
		refused := func(c *Config) { c.Refused = func() string { return "its certificate has expired" } }
		ms := []*machine{l.machine("a", refused), l.machine("b"), l.machine("c")}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms...)
		ms[1].kill()
		ms[2].kill()
		l.eventually(5*time.Second, "nobody leads", func() bool { return l.leader() == nil })
		if _, err := ms[0].propose(5*time.Second, poll("r")); !errors.Is(err, ErrNoLeader) || !strings.Contains(err.Error(), "its certificate has expired") {
			l.t.Errorf("%v", err)
		}
	})
}

func TestWaitReasonExplainsAMissingBootstrap(t *testing.T) {
	voter := func(expect uint32) *pb.GetPeerStateResponse {
		return &pb.GetPeerStateResponse{BootstrapExpect: expect, BootstrapIds: []string{"a"}}
	}
	replica := &pb.GetPeerStateResponse{BootstrapExpect: 1}
	for want, test := range map[string]struct {
		expect  int
		replies peerStates
	}{
		"is 1 on a; set it to the number of nodes that begin the cluster": {1, peerStates{"r": replica}},
		"is 2 on b, 3 on a, c; set it to 3":                               {3, peerStates{"b": voter(2), "c": voter(3), "r": replica}},
		"here are a, b: start the others":                                 {3, peerStates{"b": voter(3), "r": replica, "s": replica}},
		"a, b, c are here to begin a cluster":                             {3, peerStates{"b": voter(3), "c": voter(3), "r": replica}},
	} {
		if got := explainNoBootstrap("a", test.expect, test.replies); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWaitReasonExplainsAMissingLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.three()[0].node
		keeps := &pb.GetPeerStateResponse{HasState: true, ClusterId: a.expectedClusterID()}
		empty := &pb.GetPeerStateResponse{ClusterId: a.expectedClusterID()}
		for want, replies := range map[string]peerStates{
			"":           {"b": keeps},
			"start b, c": nil,
			"start c (b: running with an empty data directory)":              {"b": empty},
			"the data directories of b, c were lost, and a has the state of": {"b": empty, "c": {HasState: true}},
			"b belongs to cluster theirs":                                    {"b": {ClusterId: "theirs"}},
		} {
			if got := a.explainNoLeader(replies); !strings.Contains(got, want) || (got == "") != (want == "") {
				l.t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

func TestRecoveryAdviceForOneAndSeveralNodes(t *testing.T) {
	for want, test := range map[string]struct{ emptied, keepers []string }{
		"the data directory of a was lost, and b has the state":           {[]string{"a"}, []string{"b"}},
		"the data directory of a was lost, and b, c have the state":       {[]string{"a"}, []string{"b", "c"}},
		"the data directories of a, d were lost, and b, c have the state": {[]string{"a", "d"}, []string{"b", "c"}},
	} {
		var survivors logRanking
		for _, id := range test.keepers {
			survivors = append(survivors, logEnd{node: id})
		}
		got := explainRecovery(test.emptied, []string{"e"}, survivors)
		if !strings.Contains(got, want) || !strings.Contains(got, "stop b, run there") || !strings.Contains(got, "First start e") {
			t.Errorf("got %q, want %q and the advice to stop b", got, want)
		}
	}
}

func TestWaitReasonIsLoggedOnChangeAndEveryMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		n := offlineNode()
		n.waitReason.log = slog.New(slog.NewTextHandler(&log, nil))
		for i, step := range []struct {
			after  time.Duration
			reason string
			logged bool
		}{
			{0, "no leader", false}, {4 * time.Second, "no leader", false}, {time.Second, "no leader", true}, {59 * time.Second, "no leader", false},
			{time.Second, "no leader", true}, {0, "a copy", true}, {0, "", false}, {time.Hour, "a copy", false},
		} {
			time.Sleep(step.after)
			log.Reset()
			n.waitReason.set("%s", step.reason)
			if (log.Len() > 0) != step.logged || n.waitReason.get() != step.reason {
				t.Errorf("step %d: it waits for %q, and logs %q", i, n.waitReason.get(), log.String())
			}
		}
	})
}
