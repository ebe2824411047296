package peerconn

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
)

// alertWait is how long Diagnose waits for the peer to reject this node's certificate. In TLS 1.3, that happens after
// the client has finished its handshake.
const alertWait = 200 * time.Millisecond

// Diagnose opens a new connection to a peer's Raft or gRPC port, and returns the step that fails. If none does, it
// returns peerreport.StepResponse and no error. The timeout applies to each step.
func (p *Pool) Diagnose(ctx context.Context, address string, timeout time.Duration) (step string, err error) {
	dialing, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := p.cfg.Dial(dialing, address)
	if _, isLookup := errors.AsType[*net.DNSError](err); isLookup {
		return peerreport.StepLookup, err
	}
	if err != nil {
		return peerreport.StepConnection, err
	}
	defer conn.Close()
	if p.cfg.TLS == nil {
		return peerreport.StepResponse, nil
	}
	_ = conn.SetDeadline(time.Now().Add(timeout)) // if the connection is closed, the handshake fails too
	client := tls.Client(conn, RequireTLS13(p.cfg.TLS.ClientConfig(p.cfg.Role)))
	err = client.HandshakeContext(ctx)
	// A peer that refuses a certificate sends an alert. One that just hangs up has not enabled its Raft port yet.
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return peerreport.StepResponse, err
	}
	if err != nil {
		return peerreport.StepTLS, err
	}
	_ = conn.SetReadDeadline(time.Now().Add(alertWait))
	_, err = client.Read(make([]byte, 1))
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "remote error" { // how crypto/tls marks an alert
		return peerreport.StepTLS, err
	}
	return peerreport.StepResponse, nil
}

// LargeResponse is the size from which a response needs more than one packet.
const LargeResponse = 2048

// responseTimes has the times of each peer's last response, and of its last large one.
type responseTimes struct {
	mu             sync.Mutex
	anySize, large map[string]time.Time
}

func (r *responseTimes) record(id string, size int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.anySize == nil {
		r.anySize = map[string]time.Time{}
		r.large = map[string]time.Time{}
	}
	r.anySize[id] = time.Now()
	if size >= LargeResponse {
		r.large[id] = time.Now()
	}
}

func (r *responseTimes) forget(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.anySize, id)
	delete(r.large, id)
}

// LastResponse returns when a peer last responded to any call, and when with at least LargeResponse bytes.
func (p *Pool) LastResponse(id string) (anySize, large time.Time) {
	p.responses.mu.Lock()
	defer p.responses.mu.Unlock()
	return p.responses.anySize[id], p.responses.large[id]
}
