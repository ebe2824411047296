package postgis

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// Defaults and limits of connections.
const (
	defaultConnections      = 10
	defaultConnectTimeout   = 5 * time.Second
	defaultStatementTimeout = 30 * time.Second
	// lockTimeout is how long a statement waits for a table that another session has locked. It occupies a connection
	// meanwhile.
	lockTimeout = 5 * time.Second
	// healthPeriod is the interval at which idle connections are checked.
	healthPeriod = 30 * time.Second
	// unsetIdleTime is the default of MaxConnIdleTime in pgxpool.
	unsetIdleTime = 30 * time.Minute
	// pooledIdleTime is how long an idle connection to a pooler is kept. With session pooling it occupies one of few
	// sessions, for which other clients wait, and a new connection to a pooler takes almost no time.
	pooledIdleTime = 5 * time.Second
	// cancelDelay is how long a statement that nobody waits for may run before it is cancelled. PostGIS 3.3 allocates memory in
	// its signal handler during the statement that loads it. So a cancellation at that moment can crash the whole server.
	cancelDelay = 500 * time.Millisecond
	// cancelGrace is how long a cancelled statement may take to end before its connection is closed.
	cancelGrace = 2 * time.Second
)

// parseConnection reads a connection string in Npgsql's or libpq's style. Its errors show nothing of the string except
// known keywords.
func parseConnection(text string) (*pgxpool.Config, error) {
	text = strings.TrimSpace(text)
	isURL := strings.HasPrefix(text, "postgres://") || strings.HasPrefix(text, "postgresql://")
	dsn := text
	if !isURL {
		pairs, err := parsePairs(text)
		if err != nil {
			return nil, err
		}
		dsn, err = translate(pairs)
		if err != nil {
			return nil, err
		}
	}
	config, err := pgxpool.ParseConfig(dsn)
	if err != nil {
		// The parser's error quotes the part that it could not read, which may be a password.
		remedy := "look at port, SSL mode and the files of certificates"
		if isURL {
			remedy = "write postgres://user:password@host:port/database?sslmode=…, special characters of user and password percent-encoded"
		}
		return nil, fmt.Errorf("%w: %s", registry.ErrConnectionString, remedy)
	}
	if isURL && config.ConnConfig.ValidateConnect != nil {
		readable(config.ConnConfig, text)
	}
	restrict(config, strings.Contains(dsn, "pool_max_conns"))
	return config, nil
}

// readable replaces libpq's check for a server that accepts writes by a check for the primary or a standby. Sessions are
// always read-only here, so the original check would never find a server.
func readable(c *pgx.ConnConfig, text string) {
	address, err := url.Parse(text)
	if err != nil {
		return // it was parsed already
	}
	switch address.Query().Get("target_session_attrs") {
	case "read-write":
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsPrimary
	case "read-only":
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsStandby
	}
}

// restrict makes every connection read-only, limits its times, and makes its answers independent of the server's
// settings.
func restrict(config *pgxpool.Config, bounded bool) {
	if !bounded {
		config.MaxConns = defaultConnections
	}
	config.MinConns = min(config.MinConns, config.MaxConns)
	config.HealthCheckPeriod = min(healthPeriod, max(config.MaxConnIdleTime, time.Second))
	config.AfterConnect = waitForSession
	c := config.ConnConfig
	if c.ConnectTimeout == 0 {
		c.ConnectTimeout = defaultConnectTimeout
	}
	p := c.RuntimeParams
	p["default_transaction_read_only"] = "on"
	p["datestyle"] = "ISO"
	p["intervalstyle"] = "iso_8601"
	p["bytea_output"] = "hex"
	p["timezone"] = "UTC"
	p["extra_float_digits"] = "1"
	if p["application_name"] == "" {
		p["application_name"] = "honua"
	}
	if p["statement_timeout"] == "" {
		p["statement_timeout"] = strconv.FormatInt(defaultStatementTimeout.Milliseconds(), 10)
	}
	if p["lock_timeout"] == "" {
		p["lock_timeout"] = strconv.FormatInt(lockTimeout.Milliseconds(), 10)
	}
	// Queries about tables are rare, and behind a pooler a prepared statement may be missing.
	c.DefaultQueryExecMode = pgx.QueryExecModeExec
	// If a client goes away, only its statement is cancelled, and the connection stays open.
	c.BuildContextWatcherHandler = func(conn *pgconn.PgConn) ctxwatch.Handler {
		return &pgconn.CancelRequestContextWatcherHandler{Conn: conn, CancelRequestDelay: cancelDelay, DeadlineDelay: cancelDelay + cancelGrace}
	}
}

// waitForSession waits until a session of the server answers on a new connection. A pooler accepts connections at once,
// but keeps the first statement of each waiting until a session is free.
func waitForSession(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, conn.Config().ConnectTimeout)
	defer cancel()
	return conn.Ping(ctx)
}

// serverAddress returns host, port and database of a connection, as far as the configuration itself spells them out.
func serverAddress(config *pgxpool.Config, template string) string {
	c := config.ConnConfig
	return fmt.Sprintf("host %s, port %s, database %s", shown(c.Host, template),
		shown(strconv.Itoa(int(c.Port)), template), shown(c.Database, template))
}

// shown returns a part of a connection string, unless it comes from a placeholder.
func shown(part, template string) string {
	if part == "" || !strings.Contains(strings.ToLower(template), strings.ToLower(part)) {
		return "as configured"
	}
	return strconv.Quote(part)
}

// open connects once, to find out now what is wrong with the connection. shared says that a pooler such as PgBouncer is
// between this node and the server. A pooler refuses or ignores settings, and can give a session to another client after
// each transaction.
func open(ctx context.Context, config *pgxpool.Config) (pool *pgxpool.Pool, shared bool, err error) {
	pool, readOnly, err := try(ctx, config)
	if refusesSettings(err) {
		for name := range config.ConnConfig.RuntimeParams {
			if !slices.Contains(passedOn(), name) {
				delete(config.ConnConfig.RuntimeParams, name)
			}
		}
		if config.MaxConnIdleTime == unsetIdleTime {
			config.MaxConnIdleTime, config.HealthCheckPeriod = pooledIdleTime, pooledIdleTime
		}
		pool, readOnly, err = try(ctx, config)
	}
	return pool, !readOnly, err
}

// passedOn returns the settings that PgBouncer keeps for each client (its manual, under ignore_startup_parameters).
func passedOn() []string { return []string{"application_name", "datestyle", "timezone"} }

// refusesSettings recognizes PgBouncer's error for settings that it does not keep.
func refusesSettings(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && strings.Contains(strings.ToLower(answer.Message), "unsupported startup parameter")
}

func try(ctx context.Context, config *pgxpool.Config) (pool *pgxpool.Pool, readOnly bool, err error) {
	pool, err = pgxpool.NewWithConfig(ctx, config.Copy())
	if err != nil {
		return nil, false, err
	}
	var value string
	if err = pool.QueryRow(ctx, "SELECT pg_catalog.current_setting('default_transaction_read_only')").Scan(&value); err != nil {
		pool.Close()
		return nil, false, err
	}
	return pool, value == "on", nil
}

// searchPath removes the search path from the connection's settings and returns its schemas, or nil if there is none.
// Statements use them directly, because a pooler does not keep the setting.
func searchPath(config *pgxpool.Config) []string {
	text := config.ConnConfig.RuntimeParams["search_path"]
	delete(config.ConnConfig.RuntimeParams, "search_path")
	var schemas []string
	for schema := range strings.SplitSeq(text, ",") {
		schema = strings.TrimSpace(schema)
		if schema == "$user" || schema == `"$user"` {
			schema = config.ConnConfig.User
		}
		if unquoted := strings.Trim(schema, `"`); unquoted != schema {
			schema = unquoted
		} else {
			schema = strings.ToLower(schema) // as PostgreSQL reads it
		}
		if schema != "" {
			schemas = append(schemas, schema)
		}
	}
	return schemas
}
