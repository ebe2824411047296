package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
)

// dropRule reports whether a write of some bytes is lost, on a connection from one host to a port of another.
type dropRule func(from, to, port string, size int) bool

// firewall applies a rule to the connections that the nodes dial.
type firewall struct{ rule atomic.Pointer[dropRule] }

type firewalledNetwork struct {
	Network
	wall *firewall
	ip   string
}

func (n firewalledNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	to, port, _ := net.SplitHostPort(address)
	drops := func(size int) bool {
		rule := n.wall.rule.Load()
		return rule != nil && (*rule)(n.ip, to, port, size)
	}
	if drops(0) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	conn, err := n.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &firewalledConn{Conn: conn, drops: drops}, nil
}

type firewalledConn struct {
	net.Conn
	drops func(size int) bool
	// stuck is set by the first loss, because TCP delivers nothing that follows it.
	stuck atomic.Bool
}

func (c *firewalledConn) Write(p []byte) (int, error) {
	if c.stuck.Load() || c.drops(len(p)) {
		c.stuck.Store(true)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (l *lab) threeBehindFirewall(adjustments ...func(*machine)) *firewall {
	wall := &firewall{}
	var all []*machine
	for _, id := range []string{"a", "b", "c"} {
		m := l.machine(id)
		m.cfg.Network = firewalledNetwork{m.cfg.Network, wall, m.ip}
		for _, adjust := range adjustments {
			adjust(m)
		}
		all = append(all, m.start())
	}
	l.settle(all...)
	time.Sleep(10 * time.Second)
	return wall
}

// partialFaults leave Raft's heartbeats intact.
func partialFaults(sick string) map[string]dropRule {
	const (
		grpcPort = "7700"
		raftPort = "7701"
		mtu      = 1400
	)
	touches := func(from, to string) bool { return from == sick || to == sick }
	return map[string]dropRule{
		"incoming gRPC": func(_, to, port string, _ int) bool { return to == sick && port == grpcPort },
		"outgoing gRPC": func(from, _, port string, _ int) bool { return from == sick && port == grpcPort },
		"all gRPC":      func(from, to, port string, _ int) bool { return touches(from, to) && port == grpcPort },
		"large packets": func(from, to, _ string, size int) bool { return touches(from, to) && size > mtu },
		"large entries": func(from, to, port string, size int) bool { return touches(from, to) && port == raftPort && size > mtu },
	}
}

func largeCommand(id string) Command {
	c := poll(id)
	c.Payload.GetRequestPoll().Branch = strings.Repeat("b", 3000) // the state machine refuses it, after it was replicated
	return c
}

func TestLeaderWithAPartialFaultIsReplacedAndKeepsRunning(t *testing.T) {
	for name := range partialFaults("") {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				wall := l.threeBehindFirewall()
				old := l.awaitLeader()
				others := l.followers()
				wall.rule.Store(new(partialFaults(old.ip)[name]))
				_, _ = old.propose(time.Second, largeCommand("stalls"))
				l.wantCause(old, leaderchange.Network, others...)
				term := others[0].node.Status().Term
				time.Sleep(30 * time.Second)
				if _, err := others[0].propose(time.Second, largeCommand("passes")); err != nil {
					l.t.Error(err)
				}
				if now := others[0].node.Status().Term; now != term || len(l.exits) > 0 {
					l.t.Errorf("the term went from %d to %d, and %d nodes exited", term, now, len(l.exits))
				}
			})
		})
	}
}

func TestFollowerWithAPartialFaultIsReportedAndCausesNoElection(t *testing.T) {
	for name, want := range map[string]string{
		"incoming gRPC": "leader>sick grpc connection",
		"outgoing gRPC": "sick>leader grpc connection",
		"all gRPC":      "leader>sick grpc connection",
		"large entries": "leader>sick raft response",
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				wall := l.threeBehindFirewall()
				leader := l.awaitLeader()
				sick := l.followers()[0]
				witness := l.followers()[1]
				roles := map[string]string{leader.cfg.NodeID: "leader", sick.cfg.NodeID: "sick"}
				links := func() (all []string) {
					for _, link := range witness.node.reports.Fresh().FailingLinks() {
						all = append(all, fmt.Sprintf("%s>%s %s %s", roles[link.GetFromId()], roles[link.GetToId()], link.GetPort(), link.GetStep()))
					}
					return all
				}
				term := leader.node.Status().Term
				wall.rule.Store(new(partialFaults(sick.ip)[name]))
				_, _ = leader.propose(time.Second, largeCommand("large"))
				time.Sleep(20 * time.Second)
				if !slices.Contains(links(), want) {
					l.t.Errorf("the third node knows of %q, want %q", links(), want)
				}
				if !sick.node.reports.Contact().CutOff || witness.node.reports.Contact().CutOff {
					l.t.Error("only the sick node should send its clients on")
				}
				silent := time.Since(leader.node.LastContact(sick.cfg.NodeID)) > 2*time.Second
				if silent != (name == "large entries") {
					l.t.Errorf("counts as silent in Raft: %t", silent)
				}
				wall.rule.Store(nil)
				l.eventually(time.Minute, "nobody sends reports", func() bool { return len(witness.node.reports.Fresh()) == 0 })
				if now := leader.node.Status().Term; now != term {
					l.t.Errorf("the term went from %d to %d", term, now)
				}
			})
		})
	}
}

func TestLeaderStaysIfNoVoterIsBetterConnected(t *testing.T) {
	bubble(t, func(l *lab) {
		wall := l.threeBehindFirewall()
		leader := l.awaitLeader()
		l.followers()[0].kill()
		term := leader.node.Status().Term
		wall.rule.Store(new(partialFaults(leader.ip)["large packets"]))
		_, _ = leader.propose(time.Second, largeCommand("stalls"))
		time.Sleep(time.Minute)
		if now := leader.node.Status().Term; now != term || len(l.exits) > 0 {
			l.t.Errorf("the term went from %d to %d, and %d nodes exited", term, now, len(l.exits))
		}
	})
}

func TestDeadNodeIsNoFailingLink(t *testing.T) {
	bubble(t, func(l *lab) {
		l.threeBehindFirewall()
		leader := l.awaitLeader()
		dead := l.followers()[0]
		dead.kill()
		for step := range 200 {
			if step == 100 {
				dead.start()
			}
			time.Sleep(100 * time.Millisecond)
			if links := leader.node.reports.Fresh().FailingLinks(); len(links) > 0 {
				l.t.Fatalf("step %d: %v", step, links)
			}
		}
	})
}

func TestBusyLeaderWithAPartialFaultIsReplacedInOneElection(t *testing.T) {
	bubble(t, func(l *lab) {
		wall := l.threeBehindFirewall()
		old := l.awaitLeader()
		others := l.followers()
		term := old.node.Status().Term
		fault := partialFaults(old.ip)["outgoing gRPC"]
		wall.rule.Store(new(dropRule(func(from, to, port string, size int) bool {
			if from != old.ip && to != old.ip {
				time.Sleep(20 * time.Millisecond) // the logs grow while the followers compare them
			}
			return fault(from, to, port, size)
		})))
		for i := 0; i < 1000 && old.node.Status().Term == term; i++ {
			_, _ = old.propose(10*time.Millisecond, poll(fmt.Sprint("write ", i)))
			time.Sleep(10 * time.Millisecond)
		}
		if old.node.Status().Term == term {
			l.t.Fatal("the leader stays for as long as it writes")
		}
		l.wantCause(old, leaderchange.Network, others...)
		if now := others[0].node.Status(); now.Term != term+1 || now.LeaderID == old.cfg.NodeID {
			l.t.Errorf("after term %d, %s leads in term %d", term, now.LeaderID, now.Term)
		}
	})
}
