package postgis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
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

// connectionConfig is a parsed connection string.
type connectionConfig struct {
	*pgxpool.Config

	// ignored has the keywords that ask for a protection which the connections do not get.
	ignored []string
}

// parseConnection reads a connection string. Its errors show nothing of the string except known keywords.
func parseConnection(text string) (connectionConfig, error) {
	parsed, err := connstring.Parse(text)
	if unknown, ok := errors.AsType[connstring.UnknownKeywordError](err); ok {
		return connectionConfig{}, fmt.Errorf("%w: %w%s", registry.ErrConnectionString, err, suggestKey(unknown.Keyword))
	}
	if err != nil {
		return connectionConfig{}, fmt.Errorf("%w: %w", registry.ErrConnectionString, err)
	}
	prefersPrimary := parsed.Settings["target_session_attrs"] == connstring.PreferPrimary
	if prefersPrimary {
		parsed.Settings["target_session_attrs"] = "any"
	}
	config, err := pgxpool.ParseConfig(parsed.DSN())
	if err != nil {
		// The parser's error quotes the part that it could not read, which may be a password.
		const remedy = "look at port, SSL mode and the files of certificates; in a URL, special characters must be percent-encoded"
		return connectionConfig{}, fmt.Errorf("%w: %s", registry.ErrConnectionString, remedy)
	}
	if prefersPrimary {
		config.ConnConfig.ValidateConnect = preferPrimary
	}
	restrict(config, parsed.Settings["pool_max_conns"] != "")
	return connectionConfig{Config: config, ignored: parsed.Ignored}, nil
}

// suggestKey suggests a keyword if one is very similar. Other text is not shown, because it may be half a password.
func suggestKey(key string) string {
	return spelling.Suggest(key, []string{
		"Host", "Port", "Database", "Username", "Password", "SSL Mode", "Root Certificate", "Maximum Pool Size",
		"Minimum Pool Size", "Timeout", "Command Timeout", "Application Name", "Search Path", "Target Session Attributes",
	})
}

// restrict makes every connection read-only, limits its times, and makes its answers independent of the server's
// settings.
func restrict(config *pgxpool.Config, bounded bool) {
	if !bounded {
		config.MaxConns = defaultConnections
	}
	config.MinConns = min(config.MinConns, config.MaxConns)
	config.HealthCheckPeriod = min(healthPeriod, max(config.MaxConnIdleTime, time.Second))
	config.AfterConnect = startSession
	c := config.ConnConfig
	if c.ConnectTimeout == 0 {
		c.ConnectTimeout = defaultConnectTimeout
	}
	p := c.RuntimeParams
	p["default_transaction_read_only"] = "on"
	p["client_encoding"] = utf8Encoding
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
		return &canceller{conn: conn}
	}
}

// startSession waits until a session of the server answers on a new connection. A pooler accepts connections at once,
// but keeps the first statement of each waiting until a session is free.
func startSession(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, conn.Config().ConnectTimeout)
	defer cancel()
	if err := conn.Ping(ctx); err != nil {
		return err
	}
	return setClientEncoding(ctx, conn.PgConn())
}

// serverAddress returns host, port and database of a connection, as far as the configuration itself spells them out.
func serverAddress(config *pgxpool.Config, template string) string {
	c := config.ConnConfig
	template = connstring.Redact(template)
	return fmt.Sprintf("host %s, port %s, database %s", shown(c.Host, template),
		shown(strconv.Itoa(int(c.Port)), template), shown(c.Database, template))
}

// shown returns a part of a connection string, unless it comes from a placeholder or was redacted.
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
	pool, applied, err := try(ctx, config)
	refused := refusesSettings(err)
	if refused {
		for name := range config.ConnConfig.RuntimeParams {
			if !slices.Contains(passedOn(), name) {
				delete(config.ConnConfig.RuntimeParams, name)
			}
		}
		if config.MaxConnIdleTime == unsetIdleTime {
			config.MaxConnIdleTime = pooledIdleTime
			config.HealthCheckPeriod = pooledIdleTime
		}
		pool, applied, err = try(ctx, config)
	}
	return pool, refused || !applied, err
}

// passedOn returns the settings that PgBouncer keeps for each client (its manual, under ignore_startup_parameters).
func passedOn() []string {
	return []string{"application_name", "client_encoding", "datestyle", "timezone"}
}

// userSettings returns the session's settings that the connection string asks for, and that setLocal does not repeat.
func userSettings(config *pgxpool.Config) []string {
	own := append(passedOn(), "default_transaction_read_only", "intervalstyle", "bytea_output", "extra_float_digits", "statement_timeout", "lock_timeout")
	names := slices.Sorted(maps.Keys(config.ConnConfig.RuntimeParams))
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(own, name) })
}

// refusesSettings recognizes PgBouncer's error for settings that it does not keep.
func refusesSettings(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && strings.Contains(strings.ToLower(answer.Message), "unsupported startup parameter")
}

// settingsApplied selects "on" if the session has the settings that setLocal would repeat; $1 and $2 are the timeouts. No
// single setting proves that, because the role may have it too. set_config returns a timeout in the unit in which
// current_setting shows it, and its effect ends with this statement.
const settingsApplied = `
SELECT CASE WHEN pg_catalog.current_setting('statement_timeout') = pg_catalog.set_config('statement_timeout', $1, true)
	AND pg_catalog.current_setting('lock_timeout') = pg_catalog.set_config('lock_timeout', $2, true)
	AND pg_catalog.current_setting('intervalstyle') = 'iso_8601'
THEN pg_catalog.current_setting('default_transaction_read_only') ELSE 'off' END`

// try opens a pool, and reports whether the settings of its connections reach the server.
func try(ctx context.Context, config *pgxpool.Config) (pool *pgxpool.Pool, applied bool, err error) {
	pool, err = pgxpool.NewWithConfig(ctx, config.Copy())
	if err != nil {
		return nil, false, err
	}
	params := config.ConnConfig.RuntimeParams
	statement := cmp.Or(params["statement_timeout"], "0") // both are missing after a pooler has refused them
	lock := cmp.Or(params["lock_timeout"], "0")
	var value string
	if err = pool.QueryRow(ctx, settingsApplied, statement, lock).Scan(&value); err != nil {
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
