package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// openSecurity opens the certificates: those that nodes show each other, and
// those that clients see.
func (srv *Server) openSecurity(context.Context) (err error) {
	if srv.config.Cluster.TLS.Enabled() {
		srv.nodeFiles, err = srv.openTLS(srv.config.Cluster.TLS, srv.role())
		if err != nil {
			return err
		}
		srv.clientFiles = srv.nodeFiles
	}
	if srv.config.API.TLS.Enabled() {
		srv.clientFiles, err = srv.openTLS(srv.apiTLS(), "")
	}
	return err
}

// apiTLS returns the files of Api.Tls. Unless it names an authority for clients, that of the cluster goes on counting, so
// that a certificate for browsers locks no administrator out.
func (srv *Server) apiTLS() config.TLS {
	files := srv.config.API.TLS
	files.CAFile = cmp.Or(files.CAFile, srv.config.Cluster.TLS.CAFile)
	return files
}

// openTLS opens certificate files. If a role is given, the certificate must have it, because other nodes check it.
func (srv *Server) openTLS(files config.TLS, role string) (*tlsfiles.Source, error) {
	source, err := tlsfiles.Open(tlsfiles.Config{
		Files:  tlsfiles.Files{CAFile: files.CAFile, CertFile: files.CertFile, KeyFile: files.KeyFile},
		Role:   role,
		Logger: srv.component("tls"), EvenOutdated: true,
	})
	if err != nil {
		return nil, err
	}
	srv.tls = append(srv.tls, openedTLS{files.CertFile, source})
	return source, nil
}

// certificateNotices says which certificates in use have expired or soon will.
func (srv *Server) certificateNotices() []string {
	var found []string
	for _, opened := range srv.tls {
		if notice := opened.source.Notice(); notice != "" {
			found = append(found, notice)
		}
	}
	return found
}

// unusableCertificates says with which certificate files the node could not restart.
func (srv *Server) unusableCertificates() []string {
	var found []string
	for _, opened := range srv.tls {
		if problem := opened.source.Unusable(); problem != "" {
			found = append(found, problem)
		}
	}
	return slices.Compact(found) // Api.Tls may name the files of Cluster.Tls
}

// refused says why other nodes refuse the connections of this one: its certificate is not valid now. It is "" if it is.
func (srv *Server) refused() string {
	if srv.nodeFiles == nil || srv.nodeFiles.Valid() {
		return ""
	}
	return health.CertificateExpires.With(srv.nodeFiles.Notice()).String()
}

// certificateInterval is how often the log has the notices of the certificates.
const certificateInterval = 24 * time.Hour

// watchCertificates logs which certificates have expired or soon will: now, once a day, and when one expires.
func (srv *Server) watchCertificates(ctx context.Context) error {
	for {
		pause := certificateInterval
		for _, opened := range srv.tls {
			if notice := opened.source.Notice(); notice != "" {
				srv.component("tls").WarnContext(ctx, notice, "remedy", health.CertificateExpires.Remedy)
			}
			if left := time.Until(opened.source.NotAfter()); left > 0 {
				pause = min(pause, left+time.Second)
			}
		}
		if !clock.Sleep(ctx, pause) {
			return nil
		}
	}
}

// openedTLS is a source in use and the file of its certificate.
type openedTLS struct {
	file   string
	source *tlsfiles.Source
}

// role returns the name that every node's certificate holds.
func (srv *Server) role() string { return tlsfiles.ServerRole(srv.config.Cluster.Name) }

// nodeTLS returns mutual TLS for connections between nodes, or nil for plain text.
func (srv *Server) nodeTLS() (cluster.TLS, error) {
	if srv.nodeFiles == nil {
		return nil, nil
	}
	server, err := srv.nodeFiles.ServerConfig(tlsfiles.RequireClientCerts, srv.role())
	if err != nil {
		return nil, err
	}
	client, err := srv.nodeFiles.PeerConfig(srv.role(), "h2")
	if err != nil {
		return nil, err
	}
	return &clusterTLS{server: server, client: client}, nil
}

// clusterTLS hands the configurations to package cluster. Peers are verified by
// their role, whatever address they have.
type clusterTLS struct {
	server, client *tls.Config
}

func (t *clusterTLS) ServerConfig() *tls.Config       { return t.server.Clone() }
func (t *clusterTLS) ClientConfig(string) *tls.Config { return t.client.Clone() }

// errNodesInTheClear is returned because nodes and clients share the gRPC port.
var errNodesInTheClear = errors.New("Api.Tls needs Cluster.Tls as soon as there is more than one node: nodes call each other on Api.GrpcAddress")

// grpcCredentials returns TLS for the port that nodes and clients share, or nil
// for plain text. Nodes ask for the role's name and must show a node's
// certificate. Clients may show a certificate, and otherwise need a token.
func (srv *Server) grpcCredentials() (credentials.TransportCredentials, error) {
	if srv.clientFiles == nil {
		return nil, nil
	}
	if srv.nodeFiles == nil && (srv.config.Cluster.BootstrapExpect > 1 || len(srv.config.Cluster.Join) > 0) {
		return nil, errNodesInTheClear
	}
	ask := tlsfiles.OptionalClientCerts
	if srv.config.API.TLS.Enabled() && srv.apiTLS().CAFile == "" {
		ask = tlsfiles.NoClientCerts
	}
	server, err := srv.clientFiles.ServerConfig(ask, "", "h2")
	if err != nil {
		return nil, err
	}
	if srv.nodeFiles != nil && srv.config.API.TLS.Enabled() {
		server = srv.nodeFiles.WithAlternative(server)
	}
	if srv.nodeFiles != nil {
		nodes, err := srv.nodeFiles.ServerConfig(tlsfiles.RequireClientCerts, srv.role(), "h2")
		if err != nil {
			return nil, err
		}
		server = tlsfiles.Route(srv.role(), nodes, server)
	}
	return &grpcHandshakes{TransportCredentials: credentials.NewTLS(server), server: srv}, nil
}

// isNode reports whether a connection comes from a node. Only nodes ask for the role's name, and they have to show a
// node's certificate.
func (srv *Server) isNode(state tls.ConnectionState) bool {
	return srv.nodeFiles != nil && state.ServerName == srv.role() && tlsfiles.CheckPeer(state, srv.role()) == nil
}

// httpTLS returns TLS for HTTP, which only Api.Tls turns on, or nil for plain text.
func (srv *Server) httpTLS() (*tls.Config, error) {
	if !srv.config.API.TLS.Enabled() {
		return nil, nil
	}
	return srv.clientFiles.HTTPSConfig()
}
