package server

import (
	"context"
	"log/slog"
	"os"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
)

// reloading reads a node's configuration again on SIGHUP and takes the log
// levels and the roles from it. Replaced certificates are noticed without a signal, and every
// other change needs a restart.
type reloading struct {
	file    string
	levels  *logging.Levels
	logger  *slog.Logger
	hangups chan os.Signal
	// auth is Process.reloadedAuth.
	auth *atomic.Pointer[config.Auth]
	// server returns the running server, or nil.
	server func() *Server
}

// run handles signals until the context ends.
func (r *reloading) run(ctx context.Context, around func(ctx context.Context, work func())) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.hangups:
			around(ctx, func() { r.reload(ctx) })
		}
	}
}

func (r *reloading) reload(ctx context.Context) {
	settings, err := config.Load(r.file, os.Environ())
	if err == nil {
		err = r.levels.Set(settings.Serilog.MinimumLevel.Default, settings.Serilog.MinimumLevel.Override)
	}
	if err != nil {
		r.logger.ErrorContext(ctx, "the configuration was not read again; the log levels and the roles stay as they are", "file", r.file, "error", err)
		return
	}
	r.auth.Store(&settings.Auth)
	if srv := r.server(); srv != nil {
		srv.applyRoles(ctx)
		if settings.AuthEnabled() != srv.config.AuthEnabled() {
			r.logger.WarnContext(ctx, "authentication is only turned on or off by a restart", "enabled", srv.config.AuthEnabled())
		}
		srv.noteReloadedSettings(settings, srv.cluster.Store().State())
	}
	r.logger.InfoContext(ctx, "roles and log levels were read again; anything else in the file needs a restart",
		"default", settings.Serilog.MinimumLevel.Default, "overrides", len(settings.Serilog.MinimumLevel.Override))
}
