package linkmon

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxFailures is the number of failures in a row, a tick apart, from which a link counts as failing.
	maxFailures = 3
	// diagnosisTicks is the interval between test connections, which show whether DNS, TCP or TLS fails on a link.
	diagnosisTicks = 5
)

// peer has the links to one member. Monitor.mu guards all fields except id.
type peer struct {
	id         string
	member     Member
	grpc, raft link
	// probed is the tick of this node's last probe, and heard that of the peer's last request or response.
	probed, heard int
	// probing means that a probe is running, and tried that one has ended.
	probing, tried bool
	// wantsReports is from the peer's last message.
	wantsReports bool
}

func newPeer(id string) *peer {
	return &peer{id: id, grpc: link{port: peerreport.PortGRPC}, raft: link{port: peerreport.PortRaft}}
}

// link is the way to one port of a peer.
type link struct {
	port string
	// failures counts the failures in a row, the first of which was at since.
	failures int
	since    time.Time
	// diagnosis is nil until the failure has been diagnosed.
	diagnosis     *pb.FailingLink
	nextDiagnosis int
}

func (l *link) record(ok bool) {
	if ok {
		l.reset()
		return
	}
	if l.failures == 0 {
		l.since = time.Now()
	}
	l.failures++
}

func (l *link) reset() {
	l.failures = 0
	l.diagnosis = nil
	l.nextDiagnosis = 0
}

func (l *link) failing() bool { return l.failures >= maxFailures }

// observeRaft updates a Raft link, which needs no probes: a leader uses it all the time. Without a leader, all are suspect.
func (m *Monitor) observeRaft(p *peer) {
	if m.leads() {
		p.raft.record(p.member.InContact && !p.member.EntriesLost)
	} else {
		p.raft.record(m.view.Leader != "")
	}
}

func (m *Monitor) diagnose(ctx context.Context, id string, l *link) {
	diagnosis := &pb.FailingLink{FromId: m.cfg.Self, ToId: id, Port: l.port}
	m.cfg.Peers.Diagnose(ctx, diagnosis)
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.failures > 0 {
		l.diagnosis = diagnosis
	}
}

// failingLinks returns the links for this node's report.
func (m *Monitor) failingLinks() (links []*pb.FailingLink) {
	for _, id := range slices.Sorted(maps.Keys(m.peers)) {
		p := m.peers[id]
		for _, l := range []*link{&p.grpc, &p.raft} {
			// A node without a leader has only suspected its Raft links, so one that connects is cleared.
			cleared := l == &p.raft && !m.leads() && l.diagnosis.GetStep() == peerreport.StepResponse
			if l.failing() && l.diagnosis != nil && !cleared {
				link := proto.CloneOf(l.diagnosis)
				link.DurationMs = time.Since(l.since).Milliseconds()
				links = append(links, link)
			}
		}
	}
	return links
}
