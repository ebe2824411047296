package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// keyCluster responds to each change of a gossip key with its refusal, or with success if that is nil.
type keyCluster struct {
	pb.UnimplementedClusterServiceServer
	refusal error
}

func (k keyCluster) ChangeGossipKey(context.Context, *pb.ChangeGossipKeyRequest) (*pb.ChangeGossipKeyResponse, error) {
	return &pb.ChangeGossipKeyResponse{Fingerprint: "8d969eef6ecad3c2"}, k.refusal
}

// serveKeys creates a cluster directory, and returns a session whose target is a keyCluster with its certificate.
func serveKeys(t *testing.T, stdout io.Writer, refusal error) (s *cli.Session, dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "prod")
	env := map[string]string{"HONUA_CONTEXTS_FILE": dir + ".json"}
	getenv := func(name string) string { return env[name] }
	create := newClusterInitCommand(cli.NewSession(strings.NewReader(""), io.Discard, io.Discard, getenv))
	create.SetArgs([]string{"--dir", dir, "--repository", "file:///maps", "node1=127.0.0.1"})
	createErr := create.ExecuteContext(t.Context())
	pair, pairErr := tls.LoadX509KeyPair(filepath.Join(dir, "node1.pem"), filepath.Join(dir, "node1.key"))
	ca, caErr := os.ReadFile(filepath.Join(dir, "ca.pem"))
	listener, listenErr := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(createErr, pairErr, caErr, listenErr); err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewServerTLSFromCert(&pair)))
	pb.RegisterClusterServiceServer(server, keyCluster{refusal: refusal})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	s = cli.NewSession(strings.NewReader(""), stdout, io.Discard, getenv)
	s.UseTarget(connection.Target{Addresses: []string{listener.Addr().String()}, TLS: &tls.Config{RootCAs: roots}})
	return s, dir
}

func runGossipKey(t *testing.T, s *cli.Session, args ...string) error {
	command := newGossipKeyCommand(s)
	command.SilenceErrors = true
	command.SilenceUsage = true
	command.SetArgs(args)
	return command.ExecuteContext(t.Context())
}

func TestGossipKeyUseSaysThatOnlyTheDirectoryIsBehind(t *testing.T) {
	const key = "MDEyMzQ1Njc4OWFiY2RlZg=="
	s, dir := serveKeys(t, io.Discard, nil)
	if err := os.Remove(filepath.Join(dir, "settings.json")); err != nil { // the archives need it
		t.Fatal(err)
	}
	err := runGossipKey(t, s, "use", key, "--dir", dir)
	if !errors.Is(err, fs.ErrNotExist) || !strings.HasPrefix(err.Error(), "the cluster uses the new key, but "+dir) {
		t.Errorf("got %v", err)
	}
}

func TestRefusedGossipKeyInstallSaysThatTheKeyIsSaved(t *testing.T) {
	s, dir := serveKeys(t, io.Discard, status.Error(codes.PermissionDenied, "not an admin"))
	err := runGossipKey(t, s, "install", "--dir", dir)
	if cli.ExitCode(err) != cli.ExitDenied || !strings.HasPrefix(err.Error(), "the new key is saved in "+dir) {
		t.Errorf("got %v, with the exit code %d", err, cli.ExitCode(err))
	}
}

func TestGossipKeyInstallFailsIfTheGeneratedKeyIsNotPrinted(t *testing.T) {
	reader, stdout := io.Pipe()
	_ = reader.Close()
	s, _ := serveKeys(t, stdout, nil)
	err := runGossipKey(t, s, "install")
	if !errors.Is(err, io.ErrClosedPipe) || !strings.Contains(err.Error(), "gossip-key remove 8d969eef6ecad3c2") {
		t.Errorf("got %v", err)
	}
}
