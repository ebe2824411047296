package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/ogc"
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
		connected: func() bool {
			status := srv.cluster.Status()
			return status.CaughtUp && status.HasQuorum && status.Fatal == nil
		},
	}
	srv.credentials.load()
	if srv.before != nil { // it may know what the disk did not take
		srv.credentials.loaded.Store(srv.before.credentials.State().Credentials())
		srv.credentials.leaderSeen.Store(srv.before.credentials.leaderSeen.Load())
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
	case errors.Is(err, auth.ErrOutdated), errors.Is(err, auth.ErrIssuerUnavailable):
		return nil, fmt.Errorf("%w: %w", ogc.ErrUnverifiable, err)
	case inHeader:
		srv.metrics.ObserveDenial(false)
		return nil, err
	}
	return nil, nil // a session that has ended counts as none
}

// accessWarnings names the environments that are public although the settings of a Honua.Server demand credentials.
func (srv *Server) accessWarnings() (found []string) {
	if srv.config.EnforcedAt == "" {
		return nil
	}
	for _, name := range srv.registry.Environments() {
		if current, release, ok := srv.registry.Current(name); ok {
			if !current.Model().Settings.HasAccess() {
				found = append(found, fmt.Sprintf("%s: layers are public, because honua.authentication.enforce (%s) has no effect here: "+
					`set Ogc.Access to "private" or "public" in environments/%[1]s/appsettings.json`, name, srv.config.EnforcedAt))
			}
			release()
		}
	}
	return found
}

// logAccessWarnings logs each of the accessWarnings when it begins to hold, until the context ends.
func (srv *Server) logAccessWarnings(ctx context.Context) error {
	if srv.config.EnforcedAt == "" {
		return nil
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for logged := []string(nil); ; {
		warnings := srv.accessWarnings()
		for _, warning := range warnings {
			if !slices.Contains(logged, warning) {
				srv.component("ogc").WarnContext(ctx, warning)
			}
		}
		logged = warnings
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}
