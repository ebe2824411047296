package server

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/ogc"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// files returns the disk of this node. A server that only serves writes nothing.
func (srv *Server) files() durable.Files {
	if srv.aside != nil {
		return durable.Files{FS: durable.Unwritten{}}
	}
	return durable.Files{FS: durable.Counting{FS: durable.Disk{}, Syncs: &srv.fileSyncs}}
}

// openCredentials reads the tokens and sessions that this node knew last.
func (srv *Server) openCredentials() {
	srv.credentials = &credentialStore{
		store: srv.cluster.Store(), files: srv.files(), path: filepath.Join(srv.config.Cluster.DataDirectory, "credentials.json"),
		logger: srv.component("admin"), now: time.Now, limit: srv.config.Auth.ReadersWithoutLeader,
		clock: srv.clock, caughtUp: func() bool { return srv.cluster.Status().CaughtUp },
		connected: func() bool {
			status := srv.cluster.Status()
			return status.CaughtUp && status.HasQuorum && status.Fatal == nil
		},
	}
	srv.credentials.load()
	if srv.before != nil { // it may know what the disk did not take
		srv.credentials.loaded.Store(srv.before.credentials.State().Credentials())
		srv.credentials.leaderSeen.Store(srv.before.credentials.leaderSeen.Load())
		srv.clock.Resume(srv.before.clock.LowerBound())
	}
}

// identifyReader implements ogc.Config.Identify. An Authorization header that is not addressed to this cluster, such as
// the password of a reverse proxy, counts as none.
func (srv *Server) identifyReader(w http.ResponseWriter, r *http.Request) (ogc.Reader, error) {
	if srv.readers == nil {
		return nil, nil
	}
	token, err := auth.TokenOf(r)
	inHeader := err == nil && srv.readers.Recognizes(token)
	if !inHeader {
		token = ""
	}
	if !inHeader && srv.console != nil {
		token = srv.console.Session(w, r)
	}
	if token == "" {
		return nil, nil
	}
	identity, err := srv.readers.IdentifyReader(r.Context(), token, srv.credentials.upToDate())
	switch {
	case err == nil:
		return identity, nil
	case errors.Is(err, admin.ErrUnverifiable), errors.Is(err, auth.ErrIssuerUnavailable):
		return nil, fmt.Errorf("%w: %w", ogc.ErrUnverifiable, err)
	case inHeader:
		srv.metrics.ObserveDenial(false)
		return nil, err
	}
	return nil, nil // a session that has ended counts as none
}

// accessDefaults returns the rule by which environments are private unless they set Ogc.Access.
func (srv *Server) accessDefaults() planning.AccessDefaults {
	return planning.AccessDefaults{OpenPreviews: srv.process.Dev, Enforced: srv.config.EnforcedAt != ""}
}
