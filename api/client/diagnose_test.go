package client

import (
	"crypto/tls"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/testports"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const year = 365 * 24 * time.Hour

// authority issues certificates for the nodes and people of a test.
type authority struct {
	t    *testing.T
	dir  string
	pair tlsfiles.Pair
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	pair, err := tlsfiles.NewAuthority("test", time.Now().Add(-2*year), 10*year)
	if err != nil {
		t.Fatal(err)
	}
	a := &authority{t: t, dir: t.TempDir(), pair: pair}
	if err := pair.Write(a.file("ca.pem"), a.file("ca.key")); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *authority) file(name string) string { return filepath.Join(a.dir, name) }

// issue writes a certificate that was made some time ago for a year, and returns its files.
func (a *authority) issue(name string, ago time.Duration, issue func(*tlsfiles.Authority) (tlsfiles.Pair, error)) (cert, key string) {
	a.t.Helper()
	ca, err := tlsfiles.OpenAuthority(a.pair, time.Now().Add(-ago))
	if err != nil {
		a.t.Fatal(err)
	}
	pair, err := issue(ca)
	if err != nil {
		a.t.Fatal(err)
	}
	cert = a.file(name + ".pem")
	key = a.file(name + ".key")
	if err := pair.Write(cert, key); err != nil {
		a.t.Fatal(err)
	}
	return cert, key
}

// node runs a node with a certificate for a name, and returns its address.
func (a *authority) node(name string, ago time.Duration) string {
	a.t.Helper()
	cert, key := a.issue("node-"+name+ago.String(), ago, func(ca *tlsfiles.Authority) (tlsfiles.Pair, error) {
		return ca.IssueServer("honua", []string{name}, year)
	})
	source, err := tlsfiles.Open(tlsfiles.Config{Files: tlsfiles.Files{CAFile: a.file("ca.pem"), CertFile: cert, KeyFile: key}, EvenOutdated: true})
	if err != nil {
		a.t.Fatal(err)
	}
	config, err := source.ServerConfig(tlsfiles.OptionalClientCerts, "", "h2")
	if err != nil {
		a.t.Fatal(err)
	}
	return serve(a.t, grpc.NewServer(grpc.Creds(credentials.NewTLS(config))))
}

func serve(t *testing.T, server *grpc.Server) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener)
	}()
	t.Cleanup(func() {
		server.Stop()
		wait.Receive(t, served)
	})
	return listener.Addr().String()
}

// If the two ends do not agree about a certificate, or about TLS, the error names the cause, the date and what to do. It
// says that no node answers only if none does.
func TestWhyANodeCannotBeCalled(t *testing.T) {
	ours := newAuthority(t)
	theirs := newAuthority(t)
	person := func(ago time.Duration) (cert, key string) {
		return ours.issue("ann"+ago.String(), ago, func(ca *tlsfiles.Authority) (tlsfiles.Pair, error) { return ca.IssueClient("ann", year) })
	}
	old, oldKey := person(year + time.Hour)
	foreign, foreignKey := theirs.issue("eve", 0, func(ca *tlsfiles.Authority) (tlsfiles.Pair, error) { return ca.IssueClient("eve", year) })
	secured := func(ca, cert, key string) *tls.Config {
		config, err := connection.LoadTLS(ca, cert, key)
		if err != nil {
			t.Fatal(err)
		}
		return config
	}
	named := func(config *tls.Config, name string) *tls.Config {
		config.ServerName = name
		return config
	}
	ca := ours.file("ca.pem")
	good := ours.node("127.0.0.1", 0)
	for name, test := range map[string]struct {
		address string
		tls     *tls.Config
		file    string
		want    string
	}{
		"the node's certificate has expired": {ours.node("127.0.0.1", year+time.Hour), secured(ca, "", ""), "", "replace its file on that node"},
		"another authority":                  {good, secured(theirs.file("ca.pem"), "", ""), "", "which is not trusted here: name its file with --ca"},
		"another name":                       {good, named(secured(ca, "", ""), "gis.example.org"), "", ", and not gis.example.org"},
		"TLS is expected":                    {good, nil, "", "expects TLS: name the cluster's CA certificate with --ca"},
		"there is no TLS":                    {serve(t, grpc.NewServer()), secured(ca, "", ""), "", "has no TLS: leave out --ca"},
		"the caller's certificate expired":   {good, secured(ca, old, oldKey), old, "your own certificate " + old + " expired at"},
		"the caller's authority":             {good, secured(ca, foreign, foreignKey), foreign, "refuses your certificate"},
		"nobody is there":                    {testports.Address(t), secured(ca, "", ""), "", "no node answers"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestClient(t, Config{Addresses: []string{test.address}, TLS: test.tls, CertFile: test.file, GiveUp: time.Millisecond})
			_, err := c.Cluster().GetStatus(t.Context(), &pb.GetStatusRequest{})
			if !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%v", err)
			}
			if answers := name != "nobody is there"; errors.Is(err, ErrTrust) != answers || strings.Contains(err.Error(), "no node answers") == answers {
				t.Errorf("it says the wrong thing about whether a node is there: %v", err)
			}
		})
	}
}

// If no node can be called, the error says why for the first node that is there.
func TestWhyTheOnlyNodeThatRunsCannotBeCalled(t *testing.T) {
	secured := newAuthority(t).node("127.0.0.1", 0)
	c := newTestClient(t, Config{Addresses: []string{testports.Address(t), secured}, GiveUp: time.Millisecond})
	_, err := c.Cluster().GetStatus(t.Context(), &pb.GetStatusRequest{})
	if want := "the node at " + secured + " expects TLS"; !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}
