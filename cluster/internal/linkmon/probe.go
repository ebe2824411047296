package linkmon

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// probe tests the gRPC link to a peer, and exchanges reports with it.
func (m *Monitor) probe(ctx context.Context, p *peer) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.Timeout)
	defer cancel()
	started := time.Now()
	response, err := m.cfg.Peers.Probe(ctx, p.id, m.payload(false))
	if err == nil {
		m.receive(response)
	}
	// A download can fill a slow link so that probes time out, but then the download itself proves the link.
	_, lastLarge := m.cfg.Peers.LastResponse(p.id)

	m.mu.Lock()
	defer m.mu.Unlock()
	p.probing = false
	p.tried = true
	p.grpc.record(err == nil || lastLarge.After(started))
	if p.grpc.failures == maxFailures {
		m.cfg.Logger.Warn("a peer does not respond on its gRPC port", "peer", p.id, "error", err)
	}
	m.publishContact()
}

// Respond handles a peer's probe.
func (m *Monitor) Respond(request *pb.ProbePayload) *pb.ProbePayload {
	m.receive(request)
	return m.payload(request.GetWantsReports())
}

func (m *Monitor) receive(payload *pb.ProbePayload) {
	if payload.GetRecoveryId() != m.cfg.Timeline() { // its activation indexes mean something else
		return
	}
	m.cfg.Reports.Add(payload.GetSenderId(), payload.GetReports()...)
	m.cfg.Reports.NoteVoters(peerreport.VoterList{Term: payload.GetLastLogTerm(), Index: payload.GetLastLogIndex(), IDs: payload.GetVoters()})
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.peers[payload.GetSenderId()]; p != nil {
		p.heard = m.now
		p.wantsReports = payload.GetWantsReports()
	}
	if payload.GetWantsReports() {
		m.alertUntil = m.now + alertTicks
	}
}

// payload returns the content of a request or a response. This node creates no report while nobody wants one.
func (m *Monitor) payload(requested bool) *pb.ProbePayload {
	payload := &pb.ProbePayload{SenderId: m.cfg.Self, RecoveryId: m.cfg.Timeline(), Padding: m.padding}
	m.mu.Lock()
	payload.WantsReports = m.wantsReports()
	payload.Voters = m.voters.IDs
	payload.LastLogTerm = m.voters.Term
	payload.LastLogIndex = m.voters.Index
	alert := m.alert()
	m.mu.Unlock()
	// Peers must also learn at once that a link has recovered, or they could replace a healthy leader.
	hadFailures := len(m.cfg.Reports.Fresh().Of(m.cfg.Self).GetFailingLinks()) > 0
	if requested || alert || hadFailures {
		m.cfg.Reports.Add(m.cfg.Self, m.ownReport())
	}
	payload.Reports = m.cfg.Reports.Fresh()
	return payload
}

func (m *Monitor) ownReport() *pb.PeerReport {
	report := &pb.PeerReport{}
	if local := m.cfg.Reports.Local; local != nil {
		report = local.Serving()
	}
	report.NodeId = m.cfg.Self
	report.CreatedNs = time.Now().UnixNano()
	report.UptimeMs = time.Since(m.started).Milliseconds()
	for _, member := range m.cfg.Peers.View().Members {
		if member.InContact {
			report.RaftContacts = append(report.RaftContacts, member.ID)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	report.FailingLinks = m.failingLinks()
	return report
}
