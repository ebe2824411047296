package postgis

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/filecheck"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// loginInterval is how often the files of a connection string are read.
	loginInterval = time.Second
	// loginRetryInterval is the pause after the server has refused a new login, so that the role is not locked for that.
	loginRetryInterval = 15 * time.Second
)

// login is a connection string whose secrets may be replaced while its source is open.
type login struct {
	spec   registry.Spec
	logger *slog.Logger
	files  filecheck.Runner
	// newest is the last expansion that could be parsed.
	newest atomic.Pointer[string]
	// unreadable is set while the files give no such expansion.
	unreadable atomic.Bool
	where      string
}

func newLogin(spec registry.Spec, logger *slog.Logger, where string) *login {
	l := &login{spec: spec, logger: logger, where: where}
	l.newest.Store(&spec.ConnectionString)
	return l
}

// read updates newest. It stays as it is if the secrets cannot be used, as while a file is replaced.
func (l *login) read() {
	text, err := l.spec.Secrets.Expand(l.spec.Template)
	if err == nil && text != *l.newest.Load() {
		_, err = parseConnection(text)
	}
	if err == nil {
		l.newest.Store(&text)
	}
	if known := l.unreadable.Swap(err != nil); err != nil && !known {
		l.logger.Warn("the new login of a data source cannot be read; the previous one stays in use", "place", l.where, "problem", err.Error())
	}
}

// apply gives a new connection the present user, password and certificates, together with the servers that they are meant for.
func (l *login) apply(c *pgx.ConnConfig) {
	if l.spec.Secrets == nil {
		return
	}
	l.read()
	config, err := parseConnection(*l.newest.Load())
	if err != nil { // a certificate is being replaced, so the connection tries the one that opened the source
		return
	}
	// The whole configuration is replaced, because pgx ties a client certificate to it. Only the session's settings stay,
	// which open has adapted to the server.
	settings := c.RuntimeParams
	c.Config = config.ConnConfig.Config
	c.RuntimeParams = settings
}

// follow retires a pool's connections whenever the login changes, until stop is called. A session outlives its role, and
// then has no privileges.
func (l *login) follow(ctx context.Context, pool *pgxpool.Pool) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	if l.spec.Secrets != nil && strings.Contains(l.spec.Template, "${file:") { // variables do not change
		running.Go(func() { l.retireOutdated(ctx, pool) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// retireOutdated keeps the old connections until the server accepts the new login, because the file may change first.
func (l *login) retireOutdated(ctx context.Context, pool *pgxpool.Pool) {
	pooled := l.spec.ConnectionString
	refused := ""
	var refusedAt time.Time
	for clock.Sleep(ctx, loginInterval) {
		l.files.Run(l.read)
		newest := *l.newest.Load()
		if newest == pooled || (newest == refused && time.Since(refusedAt) < loginRetryInterval) {
			continue
		}
		err := tryLogin(ctx, pool.Config())
		if err == nil || isFull(err) { // the old connections may be what fills the server
			pool.Reset()
			pooled = newest
			l.logger.InfoContext(ctx, "the login of a data source has changed; its connections are replaced", "place", l.where)
			continue
		}
		if newest != refused && ctx.Err() == nil {
			l.logger.WarnContext(ctx, "the new login of a data source fails; open connections stay in use", "problem", unreachable(ctx, l.where, err).Error())
		}
		refused = newest
		refusedAt = time.Now()
	}
}

// tryLogin opens one connection as a pool would, and closes it.
func tryLogin(ctx context.Context, config *pgxpool.Config) error {
	if err := config.BeforeConnect(ctx, config.ConnConfig); err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, config.ConnConfig)
	if err == nil {
		_ = conn.Close(ctx) // the login has worked
	}
	return err
}
