// Package linkmon finds the network faults that Raft's heartbeats do not show, such as a port that is closed in one
// direction, or a path that drops full packets (I34). It owns the state of this node's outgoing links. It needs a view of
// the Raft group, a way to call peers, and a table for their reports.
//
// In a healthy cluster, each follower probes the leader every few seconds. Once a node notices a fault, it and the
// voters probe each other every second, and the probes carry reports. Nodes relay them, so one working link in either
// direction keeps a node informed.
package linkmon

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// tick is the interval of probes during a fault. The other periods are counted in ticks, so that a pause of this
	// process does not count against its peers (I33).
	tick = time.Second
	// leaderTicks is the interval at which a healthy follower probes the leader, and voterTicks the other voters.
	leaderTicks = 3
	voterTicks  = 30
	// alertTicks is how long a voter keeps probing after a peer has requested reports.
	alertTicks = 3
	// settleTicks is how long a new leader has to restore its connections, which may have failed while it was away.
	settleTicks = 4
	// electionTicks is longer than an ordinary election.
	electionTicks = 2
)

// View is this node's view of the Raft group at one moment.
type View struct {
	// Leader is empty unless this node leads, or is in contact with a leader.
	Leader string
	Term   uint64
	// Members includes this node.
	Members []Member
	// LogTerm and LogIndex identify the last entry of the log that names the members.
	LogTerm, LogIndex uint64
}

func (v View) voters() peerreport.VoterList {
	list := peerreport.VoterList{Term: v.LogTerm, Index: v.LogIndex}
	for _, member := range v.Members {
		if member.Voter {
			list.IDs = append(list.IDs, member.ID)
		}
	}
	return list
}

// Member is a member of the Raft configuration.
type Member struct {
	ID    string
	Voter bool
	// InContact means that this node leads, and that the member responds to heartbeats.
	InContact bool
	// EntriesLost means that this node leads, and that its entries do not reach the member.
	EntriesLost bool
}

// Peers gives a Monitor access to the other nodes.
type Peers interface {
	View() View
	// Probe calls Monitor.Respond on a peer.
	Probe(ctx context.Context, id string, request *pb.ProbePayload) (*pb.ProbePayload, error)
	// LastResponse returns when a peer last responded to any call, and when with more than one packet.
	LastResponse(id string) (anySize, large time.Time)
	// Diagnose opens a new connection to a peer's port. It sets the link's address, step and error.
	Diagnose(ctx context.Context, link *pb.FailingLink)
}

// Config is what a Monitor needs.
type Config struct {
	Self    string
	Peers   Peers
	Reports *peerreport.Table
	// Timeline returns the id of this node's last recovery.
	Timeline func() string
	// Timeout limits one probe.
	Timeout time.Duration
	Logger  *slog.Logger
}

// Monitor probes the links from one node to its peers. It is safe for concurrent use.
type Monitor struct {
	cfg     Config
	started time.Time
	padding []byte

	mu    sync.Mutex
	view  View
	peers map[string]*peer
	// voters are those of the view, or of a newer log.
	voters peerreport.VoterList
	// now counts the ticks. The view's leader and term have not changed since leaderSince.
	now, leaderSince int
	// alertUntil is the tick until which a peer wants reports.
	alertUntil int
	// behind is the result of peerreport.Local.Behind at the last tick.
	behind  bool
	contact peerreport.Contact
}

// New returns a Monitor that has not probed anything.
func New(cfg Config) *Monitor {
	return &Monitor{cfg: cfg, started: time.Now(), padding: make([]byte, peerconn.LargeResponse), peers: map[string]*peer{}}
}

// Run probes the peers until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	for {
		for _, call := range m.advance() {
			calls.Go(func() { call(ctx) })
		}
		if !clock.Tick(ctx, tick) {
			return nil
		}
	}
}

// advance begins the next tick, and returns the probes and diagnoses that are due.
func (m *Monitor) advance() (calls []func(context.Context)) {
	view := m.cfg.Peers.View()
	local := m.cfg.Reports.Local
	behind := local != nil && local.Behind()

	m.mu.Lock()
	defer m.mu.Unlock()
	m.now++
	m.behind = behind
	m.setView(view)
	alert := m.alert()
	for _, p := range m.peers {
		m.observeRaft(p)
		if !p.probing && m.probeIsDue(p, alert) {
			p.probing = true
			p.probed = m.now
			calls = append(calls, func(ctx context.Context) { m.probe(ctx, p) })
		}
		for _, l := range []*link{&p.grpc, &p.raft} {
			if l.failures > 1 && m.now >= l.nextDiagnosis {
				l.nextDiagnosis = m.now + diagnosisTicks
				calls = append(calls, func(ctx context.Context) { m.diagnose(ctx, p.id, l) })
			}
		}
	}
	m.publishContact()
	return calls
}

func (m *Monitor) setView(view View) {
	if view.Leader != m.view.Leader || view.Term != m.view.Term {
		m.leaderSince = m.now
		for _, p := range m.peers {
			p.raft.reset() // only the leader's links carry Raft's traffic
		}
	}
	m.view = view
	m.voters = view.voters()
	members := view.Members
	if !m.leads() {
		m.voters = m.voters.Newer(m.cfg.Reports.Voters())
		members = nil
		for _, id := range m.voters.IDs {
			members = append(members, Member{ID: id, Voter: true})
		}
	}
	peers := make(map[string]*peer, len(members))
	for _, member := range members {
		if member.ID == m.cfg.Self {
			continue
		}
		p := m.peers[member.ID]
		if p == nil {
			p = newPeer(member.ID)
		}
		p.member = member
		peers[member.ID] = p
	}
	m.peers = peers
	if len(m.voters.IDs) > 0 {
		m.contact.Voters = m.voters.IDs
	}
	if view.Leader != "" {
		m.contact.LastLeader = time.Now()
	}
}

func (m *Monitor) leads() bool { return m.view.Leader == m.cfg.Self }

// wantsReports reports whether this node has noticed a fault itself, or has just started.
func (m *Monitor) wantsReports() bool {
	for _, p := range m.peers {
		if p.grpc.failures > 0 || p.raft.failures > 0 {
			return true
		}
	}
	return m.view.Leader == "" || m.behind || !m.contact.Probed
}

// alert reports whether any node wants reports from this one. Nobody needs those of a healthy read replica.
func (m *Monitor) alert() bool {
	return m.wantsReports() || (m.now < m.alertUntil && slices.Contains(m.contact.Voters, m.cfg.Self))
}

func (m *Monitor) probeIsDue(p *peer, alert bool) bool {
	switch {
	case p.grpc.failures > 0, p.wantsReports, alert && p.member.Voter:
		return true
	case m.leads():
		// The control loop's status calls test this link already, and the member's probes bring it the reports.
		responded, _ := m.cfg.Peers.LastResponse(p.id)
		return time.Since(responded) > tick+tick/2 || m.now-max(p.heard, p.probed) > leaderTicks+1
	case p.id == m.view.Leader:
		return m.now-p.probed >= leaderTicks
	default:
		return !p.tried || m.now-p.probed >= voterTicks
	}
}

func (m *Monitor) publishContact() {
	untried := false
	for _, p := range m.peers {
		untried = untried || (p.member.Voter && !p.tried)
	}
	if !untried && len(m.view.Members) > 0 {
		m.contact.Probed = true
	}
	leader := m.peers[m.view.Leader]
	leaderless := m.view.Leader == "" && m.now-m.leaderSince >= electionTicks
	m.contact.CutOff = leaderless || (leader != nil && (leader.grpc.failures > 0 || m.reportedBy(leader)))
	m.cfg.Reports.SetContact(m.contact)
}

// LeaderUnreachable reports whether this node follows the leader of a term, but cannot exchange calls or entries with it.
func (m *Monitor) LeaderUnreachable(term uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	leader := m.peers[m.view.Leader]
	if leader == nil || m.view.Term != term || m.now-m.leaderSince < settleTicks {
		return false
	}
	return leader.grpc.failing() || m.reportedBy(leader)
}

// reportedBy reports whether a peer says that it cannot use one of this node's ports.
func (m *Monitor) reportedBy(p *peer) bool {
	return m.cfg.Reports.Fresh().Link(p.id, m.cfg.Self) != nil
}
