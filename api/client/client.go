package client

import (
	"context"
	"math/rand/v2"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxMessage is the largest answer that is accepted. Lists are paged, and stay far below it.
const maxMessage = 64 << 20

// Client calls a cluster. It implements grpc.ClientConnInterface and may be used by many goroutines.
type Client struct {
	config Config
	pool   *pool
}

var _ grpc.ClientConnInterface = (*Client)(nil)

// New returns a client, or an error that wraps ErrConfig. It connects when it is first used.
func New(config Config) (*Client, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	config = config.withDefaults()
	options := dialOptions(config)
	open := func(address string) *endpoint {
		return &endpoint{address: address, timeout: config.ConnectTimeout, options: options}
	}
	return &Client{config: config, pool: newPool(config.Addresses, open)}, nil
}

// FromEnvironment returns a client for the cluster that the command honua would call: the one of HONUA_ADDRESS, HONUA_CA,
// HONUA_CERT, HONUA_KEY and HONUA_TOKEN or HONUA_TOKEN_FILE, else the one of HONUA_CONTEXT or of the current context. It
// renews the sign-in of honua login.
func FromEnvironment() (*Client, error) {
	target, err := connection.Resolve(connection.Options{}, os.Getenv)
	if err != nil {
		return nil, err
	}
	return New(Config{Addresses: target.Addresses, TLS: target.TLS, CertFile: target.CertFile, Token: target.Token, TokenSource: target.TokenSource})
}

// Close closes all connections. Running calls fail, and later ones return ErrClosed.
func (c *Client) Close() { c.pool.close() }

// Deployments returns the deployment service.
func (c *Client) Deployments() pb.DeploymentServiceClient { return pb.NewDeploymentServiceClient(c) }

// Environments returns the environment service.
func (c *Client) Environments() pb.EnvironmentServiceClient {
	return pb.NewEnvironmentServiceClient(c)
}

// Commits returns the service that says whether a commit is served.
func (c *Client) Commits() pb.CommitServiceClient { return pb.NewCommitServiceClient(c) }

// Cluster returns the cluster service.
func (c *Client) Cluster() pb.ClusterServiceClient { return pb.NewClusterServiceClient(c) }

// DataFiles returns the service for the data files that came with commits.
func (c *Client) DataFiles() pb.DataServiceClient { return pb.NewDataServiceClient(c) }

// Retirement returns the service that removes retired environments.
func (c *Client) Retirement() pb.RetirementServiceClient { return pb.NewRetirementServiceClient(c) }

// Rollbacks returns the service that looks up rollbacks.
func (c *Client) Rollbacks() pb.RollbackServiceClient { return pb.NewRollbackServiceClient(c) }

// Captures returns the service for captured tables.
func (c *Client) Captures() pb.CaptureServiceClient { return pb.NewCaptureServiceClient(c) }

// Erasures returns the service that erases captures.
func (c *Client) Erasures() pb.ErasureServiceClient { return pb.NewErasureServiceClient(c) }

// Tokens returns the token service.
func (c *Client) Tokens() pb.TokenServiceClient { return pb.NewTokenServiceClient(c) }

// Settings returns the settings service.
func (c *Client) Settings() pb.SettingsServiceClient { return pb.NewSettingsServiceClient(c) }

// Debug returns the debug service.
func (c *Client) Debug() pb.DebugServiceClient { return pb.NewDebugServiceClient(c) }

// Notifications returns the notification service.
func (c *Client) Notifications() pb.NotificationServiceClient {
	return pb.NewNotificationServiceClient(c)
}

// Audit returns the audit service.
func (c *Client) Audit() pb.AuditServiceClient { return pb.NewAuditServiceClient(c) }

// Identity returns the service that says who the caller is.
func (c *Client) Identity() pb.IdentityServiceClient { return pb.NewIdentityServiceClient(c) }

// authorize adds the caller's token to a call. Validate has made sure that it only travels encrypted or on this machine.
func (c *Client) authorize(ctx context.Context) (context.Context, error) {
	token := c.config.Token
	if c.config.TokenSource != nil {
		var err error
		token, err = c.config.TokenSource(ctx)
		if err != nil {
			return nil, status.Error(codes.Unauthenticated, err.Error())
		}
	}
	if token == "" {
		return ctx, nil
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token), nil
}

func dialOptions(config Config) []grpc.DialOption {
	transport := insecure.NewCredentials()
	if config.TLS != nil {
		transport = credentials.NewTLS(config.TLS)
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(transport),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 25 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 200 * time.Millisecond},
			MinConnectTimeout: config.ConnectTimeout,
		}),
		// Keepalives notice a node that vanished during a long watch. Idle connections send none.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessage)),
		grpc.WithIdleTimeout(0),
		// gRPC must not repeat calls, because only this package knows which ones may be repeated.
		grpc.WithDisableRetry(),
		grpc.WithDisableServiceConfig(),
	}
	return append(options, config.DialOptions...)
}

// Pauses between attempts are short at first, because a failover ends soon, and longer after shortPausesFor.
const (
	shortPauseLeast = 5 * time.Millisecond
	shortPauseMost  = 25 * time.Millisecond
	longPauseLeast  = 50 * time.Millisecond
	longPauseMost   = 250 * time.Millisecond
	shortPausesFor  = 3 * time.Second
)

// pause waits a little before the next attempt, or until the context ends.
func pause(ctx context.Context, since time.Duration) {
	least := shortPauseLeast
	limit := shortPauseMost
	if since > shortPausesFor {
		least = longPauseLeast
		limit = longPauseMost
	}
	clock.Sleep(ctx, least+rand.N(limit-least)) //nolint:gosec // spreads load, keeps no secret
}
