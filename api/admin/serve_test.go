package admin

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	testwait "github.com/honua-io/honua-gitops/test/lib/wait"
)

// api is a server for the tests' cluster, with clients.
type api struct {
	node         *oneNode
	server       *Server
	conn         *grpc.ClientConn
	log          *lockedBuffer
	deployments  pb.DeploymentServiceClient
	environments pb.EnvironmentServiceClient
	clusters     pb.ClusterServiceClient
	audits       pb.AuditServiceClient
}

// requiredConfig returns a Config that has only the required fields.
func requiredConfig(t *testing.T, node *oneNode) Config {
	t.Helper()
	return Config{
		Proposer: node, Reader: node, Store: node.Store(), Membership: node, Classify: classify, Logger: slog.Default(),
		Data: admintest.NewData(t), HolderGuard: node, DiskGuard: admintest.Guards{},
	}
}

func serve(t *testing.T, alter ...func(*Config)) *api {
	t.Helper()
	node := newOneNode(t)
	log := &lockedBuffer{}
	cfg := requiredConfig(t, node)
	cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
	cfg.Now = func() time.Time { return epoch }
	for _, a := range alter {
		a(&cfg)
	}
	server, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	listener := bufconn.Listen(1 << 20)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	conn, err := grpc.NewClient("passthrough:///admin",
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithUnaryInterceptor(checkAppliedIndex(t, node)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		server.Drain(ctx)
		if err := testwait.Receive(t, served); err != nil && !errors.Is(err, grpc.ErrServerStopped) { // a short test may end before the server has begun to serve
			t.Error(err)
		}
	})
	return &api{
		node: node, server: server, conn: conn, log: log,
		deployments: pb.NewDeploymentServiceClient(conn), environments: pb.NewEnvironmentServiceClient(conn),
		clusters: pb.NewClusterServiceClient(conn), audits: pb.NewAuditServiceClient(conn),
	}
}

// checkAppliedIndex fails a test if the index in a response is lower than the index before the call (I9).
func checkAppliedIndex(t *testing.T, node *oneNode) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		before := node.Store().State().Index()
		err := invoke(ctx, method, request, reply, conn, options...)
		if response, ok := reply.(interface{ GetAppliedIndex() uint64 }); ok && err == nil && response.GetAppliedIndex() < before {
			t.Errorf("%s answers with index %d after index %d", method, response.GetAppliedIndex(), before)
		}
		return err
	}
}

// must returns a response, and fails the test if there was an error.
func must[T any](response T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
}

// state returns the newest state. A test may change its records, to get to a situation without the commands that lead there.
func (a *api) state() *fsm.State { return a.node.Store().State() }

// clientError has the contents of an error that a client gets.
type clientError struct {
	code     codes.Code
	message  string
	reason   string
	metadata map[string]string
	fields   []string
}

func clientErrorOf(t *testing.T, err error) clientError {
	t.Helper()
	s, ok := status.FromError(err)
	if !ok || err == nil {
		t.Fatalf("not a status: %v", err)
	}
	found := clientError{code: s.Code(), message: s.Message()}
	for _, d := range s.Details() {
		switch d := d.(type) {
		case *errdetails.ErrorInfo:
			if d.GetDomain() != "gitops.honua.io" {
				t.Errorf("domain %q", d.GetDomain())
			}
			found.reason = d.GetReason()
			found.metadata = d.GetMetadata()
		case *errdetails.BadRequest:
			for _, v := range d.GetFieldViolations() {
				found.fields = append(found.fields, v.GetField())
			}
		}
	}
	return found
}

// wantCode checks the code and the reason of an error.
func wantCode(t *testing.T, err error, code codes.Code, reason string) clientError {
	t.Helper()
	found := clientErrorOf(t, err)
	if found.code != code || found.reason != reason {
		t.Errorf("got %v %s (%s), want %v %s", found.code, found.reason, found.message, code, reason)
	}
	return found
}

func TestConfigNamesAMissingField(t *testing.T) {
	if _, err := New(Config{}); !errors.Is(err, errConfig) {
		t.Errorf("got %v", err)
	}
	node := newOneNode(t)
	full := requiredConfig(t, node)
	if err := full.Validate(); err != nil {
		t.Error(err)
	}
	full.Limits.Handshake = -1
	if err := full.Validate(); !errors.Is(err, errConfig) {
		t.Errorf("got %v", err)
	}
}

func TestConfigNeedsItsParts(t *testing.T) {
	node := newOneNode(t)
	good := requiredConfig(t, node)
	for name, spoil := range map[string]func(*Config){
		"Proposer": func(c *Config) { c.Proposer = nil }, "Reader": func(c *Config) { c.Reader = nil }, "Store": func(c *Config) { c.Store = nil },
		"Membership": func(c *Config) { c.Membership = nil }, "Classify": func(c *Config) { c.Classify = nil }, "Logger": func(c *Config) { c.Logger = nil },
		"Data": func(c *Config) { c.Data = nil }, "HolderGuard": func(c *Config) { c.HolderGuard = nil }, "DiskGuard": func(c *Config) { c.DiskGuard = nil },
		"MaxMessageBytes": func(c *Config) { c.Limits.MaxMessageBytes = -1 }, "KeepaliveMin": func(c *Config) { c.Limits.KeepaliveMin = -1 },
		"Call": func(c *Config) { c.Limits.Call = -1 }, "Idle": func(c *Config) { c.Limits.Idle = -1 },
	} {
		bad := good
		spoil(&bad)
		if err := bad.Validate(); !errors.Is(err, errConfig) {
			t.Errorf("with a wrong %s: %v", name, err)
		}
	}
}

// What this server was configured without is refused with its reason, also for admins.
func TestPartsThatAServerLacks(t *testing.T) {
	a := serve(t)
	_, err := a.clusters.FinishUpgrade(t.Context(), &pb.FinishUpgradeRequest{})
	wantCode(t, err, codes.Unimplemented, "")
	_, err = a.clusters.ListGossipKeys(t.Context(), &pb.ListGossipKeysRequest{})
	wantCode(t, err, codes.FailedPrecondition, "NO_KEYRING")
	_, err = a.clusters.ChangeGossipKey(t.Context(), &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE, Key: make([]byte, 16)})
	wantCode(t, err, codes.FailedPrecondition, "NO_KEYRING")
	a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "webhook"})
	_, err = pb.NewNotificationServiceClient(a.conn).TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"})
	wantCode(t, err, codes.NotFound, "UNKNOWN_NOTIFICATION")
}
