package security

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// revocationBound is the time after which every node has to refuse a revoked token.
const revocationBound = 5 * time.Second

// forger signs certificates that `honua tls` would not make: expired ones, and those of another authority.
type forger struct {
	cert *x509.Certificate
	key  any
}

func stolenAuthority(t *testing.T, c *harness.Cluster) forger {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(c.CAFile(), strings.TrimSuffix(c.CAFile(), ".pem")+".key")
	if err != nil {
		t.Fatal(err)
	}
	return forger{pair.Leaf, pair.PrivateKey}
}

func otherAuthority(t *testing.T) forger {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return forger{&x509.Certificate{Subject: pkix.Name{CommonName: "another"}}, key}
}

// forge makes a certificate for a name that is valid between two times.
func (f forger) forge(t *testing.T, dns string, from, to time.Time) *tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(from.UnixNano()), Subject: pkix.Name{CommonName: "mallory"}, NotBefore: from, NotAfter: to,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if dns != "" {
		template.DNSNames = []string{dns}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, f.cert, &key.PublicKey, f.key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func load(t *testing.T, files harness.Credentials) *tls.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	return &pair
}

// port is one way into a node.
type port struct {
	name string
	// enter connects with a certificate, or without one if it is nil. Its error is the refusal.
	enter func(*tls.Certificate) error
	// logs is what the node logs when it refuses; empty for a port that needs no certificate.
	logs string
}

func ports(t *testing.T, c *harness.Cluster, n *harness.Node) []port {
	role := "server." + harness.ClusterName + ".honua"
	config := func(cert *tls.Certificate, server string) *tls.Config {
		base := c.TLS(harness.Credentials{})
		base.ServerName = server
		if cert != nil {
			base.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil }
		}
		return base
	}
	return []port{
		{"raft", func(cert *tls.Certificate) error { return dial(t.Context(), n.Raft, config(cert, role)) }, "raft connection refused"},
		{"gRPC between nodes", func(cert *tls.Certificate) error {
			return call(t, n.GRPC, config(cert, role), func(ctx context.Context, conn *grpc.ClientConn) error {
				_, err := pb.NewPeerServiceClient(conn).GetPeerState(ctx, &pb.GetPeerStateRequest{NodeId: "x", ClusterName: harness.ClusterName})
				return err
			})
		}, "gRPC connection refused"},
		{"node's services for a client", func(cert *tls.Certificate) error {
			return call(t, n.GRPC, config(cert, "localhost"), func(ctx context.Context, conn *grpc.ClientConn) error {
				_, err := pb.NewNodeServiceClient(conn).GetNodeStatus(ctx, &pb.GetNodeStatusRequest{})
				return err
			})
		}, "call denied"},
		{"admin API", func(cert *tls.Certificate) error {
			return call(t, n.GRPC, config(cert, "localhost"), func(ctx context.Context, conn *grpc.ClientConn) error {
				_, err := pb.NewClusterServiceClient(conn).GetStatus(ctx, &pb.GetStatusRequest{})
				return err
			})
		}, "call denied"},
		{"HTTP", func(cert *tls.Certificate) error { return fetch(t.Context(), n.HTTP, config(cert, "localhost")) }, ""},
	}
}

// dial makes a handshake and waits to see whether the server closes the connection. In TLS 1.3 a client learns only
// by reading that it was refused.
func dial(ctx context.Context, address string, config *tls.Config) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(2 * time.Second)); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	var timeout net.Error
	if e, ok := err.(net.Error); ok {
		timeout = e
	}
	if timeout != nil && timeout.Timeout() {
		return nil // the server waits for a command
	}
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// fetch makes one request over HTTP.
func fetch(ctx context.Context, address string, config *tls.Config) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/health/live", nil)
	if err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}

func call(t *testing.T, address string, config *tls.Config, ask func(context.Context, *grpc.ClientConn) error) error {
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(credentials.NewTLS(config)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	return ask(ctx, conn)
}

// Each port refuses certificates that are expired, not yet valid, of another authority, of another role, or missing,
// and the node logs why.
func TestCertificatesThatAreRefused(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true})
	node := c.Nodes[0]
	now := time.Now()
	role := "server." + harness.ClusterName + ".honua"
	stolen := stolenAuthority(t, c)
	other := otherAuthority(t)
	long := 24 * time.Hour
	admin := load(t, c.IssueClient("alice", "--role", "admin"))
	own := load(t, c.NodeFiles(node))
	const (
		noRole  = "does not have the role"
		denied  = "this needs the role"
		unnamed = "only nodes of the cluster"
	)
	tests := []struct {
		name string
		cert *tls.Certificate
		// admitted are the ports that accept the certificate, besides HTTP, which needs none.
		admitted string
		// why are possible reasons. The refusal has to give one of them.
		why []string
	}{
		{"expired", stolen.forge(t, role, now.Add(-long), now.Add(-time.Hour)), "", []string{"certificate has expired", "is after"}},
		{"not yet valid", stolen.forge(t, role, now.Add(time.Hour), now.Add(long)), "", []string{"is before"}},
		{"another authority", other.forge(t, role, now.Add(-time.Hour), now.Add(long)), "", []string{"unknown authority"}},
		{"a client without a role", load(t, c.IssueClient("bob")), "", []string{noRole, denied, unnamed}},
		{"a node of another cluster", stolen.forge(t, "server.other.honua", now.Add(-time.Hour), now.Add(long)), "", []string{noRole, denied, unnamed}},
		{"a wildcard is no role", stolen.forge(t, "*."+harness.ClusterName+".honua", now.Add(-time.Hour), now.Add(long)), "", []string{noRole, denied, unnamed}},
		{"no certificate", nil, "", []string{"didn't provide a certificate", "no credentials"}},
		{"a client with a role", admin, "admin API", []string{noRole, unnamed}},
		{"a node", own, "raft, gRPC between nodes", []string{denied, unnamed}},
	}
	for _, test := range tests {
		for _, p := range ports(t, c, node) {
			t.Run(test.name+"/"+p.name, func(t *testing.T) {
				before := len(node.Log())
				err := p.enter(test.cert)
				if admitted := p.logs == "" || strings.Contains(test.admitted, p.name); admitted != (err == nil) {
					t.Fatalf("let in: %v, want %v (%v)", err == nil, admitted, err)
				}
				if err == nil {
					return
				}
				harness.Eventually(t, 10*time.Second, func() error {
					said := node.Log()[before:]
					if !explains(said, []string{p.logs, "connection refused", "call without valid credentials"}, test.why) {
						return fmt.Errorf("the log does not say %q and one of %q: %s", p.logs, test.why, said)
					}
					return nil
				})
			})
		}
	}
	// HTTP needs no client certificate. Here the clients check the server.
	wrong := c.TLS(harness.Credentials{})
	wrong.RootCAs = x509.NewCertPool()
	if err := dial(t.Context(), node.HTTP, wrong); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Errorf("HTTP: %v", err)
	}
	old := c.TLS(harness.Credentials{})
	old.MinVersion = tls.VersionTLS12
	old.MaxVersion = tls.VersionTLS12
	for _, address := range []string{node.GRPC, node.Raft} {
		if err := dial(t.Context(), address, old); err == nil || !strings.Contains(err.Error(), "protocol version") {
			t.Errorf("TLS 1.2 at %s: %v", address, err)
		}
	}
	if err := dial(t.Context(), node.HTTP, old); err != nil {
		t.Errorf("TLS 1.2 for readers: %v", err)
	}
	old.CipherSuites = []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA}
	if err := dial(t.Context(), node.HTTP, old); err == nil {
		t.Error("readers can use a CBC cipher")
	}
}

// explains reports whether a line of a log has one of the messages and one of the reasons.
func explains(log string, messages, reasons []string) bool {
	holds := func(line string) func(string) bool {
		return func(text string) bool { return strings.Contains(line, text) }
	}
	for line := range strings.Lines(log) {
		if strings.Contains(line, "[Warning]") && slices.ContainsFunc(messages, holds(line)) && slices.ContainsFunc(reasons, holds(line)) {
			return true
		}
	}
	return false
}

// A node does not start with a certificate that the others would refuse, or with a key that other users can read. It
// says why.
func TestNodesThatDoNotStart(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true, Idle: true})
	node := c.Nodes[0]
	now := time.Now()
	role := "server." + harness.ClusterName + ".honua"
	stolen := stolenAuthority(t, c)
	other := otherAuthority(t)
	files := c.NodeFiles(node)
	for _, test := range []struct {
		name string
		harm func()
		says string
	}{
		{"another authority", func() { replace(t, c, files, other.forge(t, role, now.Add(-time.Hour), now.Add(time.Hour))) }, "unknown authority"},
		{"another cluster", func() {
			replace(t, c, files, stolen.forge(t, "server.x.honua", now.Add(-time.Hour), now.Add(time.Hour)))
		}, "does not have the role " + role},
		{"readable key", func() {
			replace(t, c, files, stolen.forge(t, role, now.Add(-time.Hour), now.Add(time.Hour)))
			if err := os.Chmod(files.Key, 0o640); err != nil {
				t.Fatal(err)
			}
		}, "run: chmod 600"},
		{"missing", func() {
			if err := os.Remove(files.Cert); err != nil {
				t.Fatal(err)
			}
			if err := os.Chmod(files.Key, 0o600); err != nil {
				t.Fatal(err)
			}
		}, "no such file"},
	} {
		test.harm()
		before := len(node.Log())
		node.Start()
		harness.Eventually(t, harness.StartWithin, func() error {
			if node.Running() {
				return fmt.Errorf("%s: it runs", test.name)
			}
			return nil
		})
		if said := node.Log()[before:]; !strings.Contains(said, test.says) {
			t.Errorf("%s: the log does not say %q: %s", test.name, test.says, said)
		}
	}
}

// replace replaces a node's certificate and key.
func replace(t *testing.T, c *harness.Cluster, files harness.Credentials, cert *tls.Certificate) {
	t.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	for path, block := range map[string]*pem.Block{
		files.Cert: {Type: "CERTIFICATE", Bytes: cert.Certificate[0]}, files.Key: {Type: "PRIVATE KEY", Bytes: key},
	} {
		fresh := path + ".fresh"
		if err := os.WriteFile(fresh, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
		c.ReplaceFile(fresh, path)
	}
}

// Certificates are replaced under load. No request fails, and the nodes use the new certificates.
func TestRotationUnderLoad(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Secure: true})
	c.AwaitServed(development, c.Repo.Commits()[0])
	observer := harness.Observe(t.Context(), development, c.Nodes...)
	ctx, stop := context.WithCancel(t.Context())
	calls := make(chan error, 1)
	go func() { calls <- keepCalling(ctx, c) }()
	for round := range 2 {
		for _, n := range c.Nodes {
			name := fmt.Sprintf("%s-%d", n.ID, round)
			harness.CLI(t, nil, "tls", "server", "--dir", filepath.Dir(c.CAFile()), "--cluster", harness.ClusterName, "--name", name).Expect(t, 0)
			fresh := harness.Credentials{Cert: filepath.Join(filepath.Dir(c.CAFile()), name+".pem"), Key: filepath.Join(filepath.Dir(c.CAFile()), name+".key")}
			c.ReplaceFile(fresh.Cert, c.NodeFiles(n).Cert)
			c.ReplaceFile(fresh.Key, c.NodeFiles(n).Key)
			want := load(t, fresh).Certificate[0]
			for _, address := range []string{n.HTTP, n.GRPC} {
				harness.Eventually(t, 20*time.Second, func() error { return shows(t.Context(), c, address, want) })
			}
		}
		c.AwaitServed(development, c.Repo.AddLayer(development, fmt.Sprintf("layer%d", round)))
	}
	stop()
	if err := wait.Receive(t, calls); err != nil {
		t.Error(err)
	}
	_, requests, failures := observer.Stop()
	if len(failures) > 0 || requests < 100 {
		t.Errorf("%d of %d requests failed: %v", len(failures), requests, failures)
	}
	c.AwaitEqualStates()
}

// keepCalling makes linearizable reads until ctx ends. It returns the first error.
func keepCalling(ctx context.Context, c *harness.Cluster) error {
	for ctx.Err() == nil {
		if _, err := c.Environment(development); err != nil && ctx.Err() == nil {
			return fmt.Errorf("a call failed: %w (%s)", err, status.Code(err))
		}
		if !harness.Pause(ctx, 5*time.Millisecond) {
			return nil
		}
	}
	return nil
}

func shows(ctx context.Context, c *harness.Cluster, address string, want []byte) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	config := c.TLS(harness.Credentials{})
	config.NextProtos = []string{"h2"}
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if string(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw) != string(want) {
		return fmt.Errorf("%s shows the old certificate", address)
	}
	return nil
}
