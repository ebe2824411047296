package web

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"math"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/network/connlimit"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/platform/cpubudget"
)

// Config is what a Server needs.
type Config struct {
	// Health answers /health/…. Required.
	Health *Health
	// Metrics answers /metrics. Required.
	Metrics *Metrics
	// Logger receives failures that an answer cannot show. Required.
	Logger *slog.Logger

	// Member gives Health the reports of the node's peers. If it is nil, readiness depends on the node's own state alone.
	Member clusterMember
	// ClusterTime is the cluster clock, with which Health compares replicated times. If it is nil, Health uses its own clock.
	ClusterTime func() time.Time
	// Features answers /ogc, /ogc/… and /environments/…. If it is nil, they are not found.
	Features http.Handler
	// Webhook answers /webhooks/git. If it is nil, the path is not found, and the response says how to turn webhooks
	// on.
	Webhook http.Handler
	// Console answers /ui/ and, for browsers, /. If it is nil, browsers get the landing page of the layers instead.
	Console Console
	// Assets answers /ui/static/ for the console and the pages of the layers. If it is nil, the path is not found.
	Assets http.Handler
	// SeparateConsole means that only ServeConsole answers the console.
	SeparateConsole bool
	// Origin says at which addresses clients reach the node, and ConsoleOrigin the same for ServeConsole.
	Origin, ConsoleOrigin origin.Config
	// LoopbackOnly refuses every request whose Host is no loopback address. A node without authentication needs it, because the
	// owner of any other name could make it resolve to this computer, and let a web page read the responses.
	LoopbackOnly bool
	// TLS has the certificates for encrypted connections. If it is nil, connections are not encrypted.
	TLS *tls.Config
	// SeparateMetrics means that only ServeMetrics answers /metrics.
	SeparateMetrics bool
	// MaxConnections bounds the connections of each listener that has no limits of its own. Default 4096.
	MaxConnections int
	// WriteTimeout bounds the time from a request's header to the end of its
	// answer. Default 5 minutes: features are streamed to slow clients too.
	WriteTimeout time.Duration
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case c.Health == nil:
		return fmt.Errorf("%w: Health is required", errConfig)
	case c.Metrics == nil:
		return fmt.Errorf("%w: Metrics is required", errConfig)
	case c.Logger == nil:
		return fmt.Errorf("%w: Logger is required", errConfig)
	case c.MaxConnections < 0 || c.WriteTimeout < 0:
		return fmt.Errorf("%w: a limit is negative", errConfig)
	}
	return nil
}

// Limits of every connection.
const (
	headerTimeout  = 10 * time.Second
	readTimeout    = 30 * time.Second
	maxHeaderBytes = 96 << 10 // a filter of 64 KiB in the address, and the cookies of a session
	// idleTimeout outlasts that of load balancers, which respond with 502 if the node closes a connection that they are
	// about to reuse. Google's is ten minutes, and the manual advises eleven for others.
	idleTimeout = 15 * time.Minute
)

// Server is a node's HTTP server.
type Server struct {
	main    *http.Server
	metrics *http.Server
	console *http.Server
	limit   int
	logger  *slog.Logger
	drainer *drainer
}

// New makes a server; Serve starts it.
func New(cfg Config) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.MaxConnections == 0 {
		cfg.MaxConnections = 4096
	}
	if cfg.WriteTimeout == 0 {
		cfg.WriteTimeout = 5 * time.Minute
	}
	if cfg.Member != nil {
		cfg.Health.member = cfg.Member
	}
	if cfg.ClusterTime != nil {
		cfg.Health.clusterTime = cfg.ClusterTime
	}
	budget := cpubudget.Get()
	queue := admission.NewCPUQueue(budget.Readers, min(budget.CPUs, budget.Readers), &cfg.Metrics.queues)
	cfg.TLS = queuedTLS(queue, cfg.TLS)
	s := &Server{
		main:    cfg.server(cfg.Origin.Handler(queued(queue, cfg.routes(), cfg.busyRoutes()))),
		metrics: cfg.server(cfg.metricsRoutes()),
		console: cfg.server(cfg.ConsoleOrigin.Handler(queued(queue, cfg.consoleRoutes(), cfg.busyRoutes()))),
		limit:   cfg.MaxConnections,
		logger:  cfg.Logger,
		drainer: newDrainer(),
	}
	for _, server := range []*http.Server{s.main, s.metrics, s.console} {
		server.ConnContext = connlimit.ConnContext
		server.ConnState = func(conn net.Conn, state http.ConnState) {
			s.drainer.track(conn, state)
			connlimit.ConnState(conn, state)
		}
	}
	return s, nil
}

func (c Config) server(handler http.Handler) *http.Server {
	if c.LoopbackOnly {
		handler = origin.LoopbackOnly(handler)
	}
	return &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      c.WriteTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		TLSConfig:         c.TLS,
		ErrorLog:          log.New(connectionLog{c.Logger}, "", 0),
	}
}

// connectionLog gets the messages of net/http about connections. It logs refused handshakes as warnings, because
// operators search for them, and everything else at level Debug.
type connectionLog struct{ logger *slog.Logger }

// Write logs one line.
func (c connectionLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	level := slog.LevelDebug
	if strings.Contains(text, "TLS handshake error") && !strings.HasSuffix(text, "EOF") {
		level = slog.LevelWarn
	}
	c.logger.Log(context.Background(), level, "HTTP connection refused", "error", text) //nolint:forbidigo // net/http logs without a context
	return len(line), nil
}

// Handler returns the handler of Serve, for tests and other servers.
func (s *Server) Handler() http.Handler { return s.main.Handler }

// Serve answers requests on a listener, which it closes, until Shutdown.
func (s *Server) Serve(l net.Listener) error { return s.serve(s.main, l) }

// ServeMetrics answers /metrics alone on a listener, until Shutdown.
func (s *Server) ServeMetrics(l net.Listener) error { return s.serve(s.metrics, l) }

// ServeConsole answers the console, and the layers that it shows, on a listener, until Shutdown.
func (s *Server) ServeConsole(l net.Listener) error { return s.serve(s.console, l) }

func (s *Server) serve(server *http.Server, l net.Listener) error {
	if _, limited := l.(*connlimit.Listener); !limited {
		l = connlimit.New(l, connlimit.Limits{Total: s.limit, PerHost: math.MaxInt}, connlimit.Options{Queue: true, Logger: s.logger})
	}
	serve := server.Serve
	if server.TLSConfig != nil {
		serve = func(l net.Listener) error { return server.ServeTLS(l, "", "") }
	}
	err := s.drainer.serve(l, serve)
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("HTTP on %s: %w", l.Addr(), err)
}

// Shutdown stops the server: it accepts no new requests and lets the current ones finish. Requests that are not
// finished when ctx ends are cut off, and the error says so.
func (s *Server) Shutdown(ctx context.Context) error {
	s.drainer.drain(ctx)
	err := errors.Join(s.main.Shutdown(ctx), s.metrics.Shutdown(ctx), s.console.Shutdown(ctx))
	if err == nil {
		return nil
	}
	return errors.Join(fmt.Errorf("requests were cut off: %w", err), s.main.Close(), s.metrics.Close(), s.console.Close())
}
