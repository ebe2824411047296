package peerconn

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
)

// clientTLS is the TLS of a node that only dials.
type clientTLS struct{ TLS }

func (clientTLS) ClientConfig(name string) *tls.Config {
	return &tls.Config{ServerName: name, MinVersion: tls.VersionTLS13}
}

// A node that cannot reach its peers keeps its Raft port disabled. Its certificates are not the cause.
func TestDiagnosisBlamesTLSOnlyAfterAnAlert(t *testing.T) {
	badCertificate := []byte{21, 3, 3, 0, 2, 2, 42} // a fatal alert; see RFC 8446, section 6
	for want, response := range map[string][]byte{peerreport.StepResponse: nil, peerreport.StepTLS: badCertificate} {
		client, server := net.Pipe()
		pool := &Pool{cfg: Config{
			TLS: clientTLS{}, Role: "node.gis",
			Dial: func(context.Context, string) (net.Conn, error) { return client, nil },
		}}
		served := make(chan struct{})
		go func() {
			defer close(served)
			defer server.Close()
			_, _ = io.ReadAtLeast(server, make([]byte, 16<<10), 1) // the client's hello
			_, _ = server.Write(response)
		}()
		if step, err := pool.Diagnose(t.Context(), "peer:7701", time.Minute); step != want || err == nil {
			t.Errorf("got the step %q and %v, want %q and an error", step, err, want)
		}
		<-served
	}
}
