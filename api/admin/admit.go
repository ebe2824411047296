package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"runtime/debug"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/remote"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// admit identifies the caller, and checks whether they may make the call.
func (c *core) admit(ctx context.Context, method string) (context.Context, error) {
	need, listed := methods[method]
	switch {
	case !listed:
		return nil, c.deny(ctx, Identity{Source: source(ctx)}, method, "no rule allows this method")
	case need.public:
		return ctx, nil
	}
	identity, err := c.Authenticator.Identify(ctx)
	if err != nil {
		if !errors.Is(err, ErrUnverifiable) {
			c.callerLog.Write(ctx, slog.LevelWarn, remote.Host(source(ctx)), "call without valid credentials", "method", method, "source", source(ctx), "error", err)
			c.Denied(false)
		}
		return nil, credentialsRefusal(err)
	}
	switch {
	case need.node && !identity.Node:
		return nil, c.deny(ctx, identity, method, "only nodes of the cluster may call this method")
	case need.orBackup && identity.hasBackupRole():
	case need.orBackup && identity.RoleIn(AllEnvironments) < need.least:
		return nil, c.deny(ctx, identity, method, fmt.Sprintf("this needs the role backup, or %s in every environment", need.least))
	case need.everywhere && identity.RoleIn(AllEnvironments) < need.least:
		return nil, c.deny(ctx, identity, method, fmt.Sprintf("this needs the role %s in every environment", need.least))
	case !need.node && identity.RoleIn("") < need.least:
		return nil, c.deny(ctx, identity, method, fmt.Sprintf("this needs the role %s", need.least))
	}
	return withIdentity(ctx, identity), nil
}

// credentialsRefusal returns the response to an error of the Authenticator. A client gives up if its credentials are wrong,
// and tries the next node if this one cannot tell (I34).
func credentialsRefusal(err error) error {
	if errors.Is(err, ErrUnverifiable) {
		return &problem{failure: NoQuorum, message: err.Error()}
	}
	return &problem{failure: Unauthenticated, message: err.Error()}
}

// checkNotRevoked refuses a call whose credentials were revoked since it was admitted. Call it after reading a state, so that
// the call is authorised by a state at least as new as the one that answers it. A change needs no such check, because the
// leader and the state machine authorise it again.
func (c *core) checkNotRevoked(ctx context.Context) error {
	if identity := identityOf(ctx); identity.Node || !identity.authenticated() {
		return nil
	}
	_, err := c.Authenticator.Identify(ctx)
	switch {
	case errors.Is(err, ErrRevoked):
		c.Denied(false)
	case !errors.Is(err, ErrUnverifiable): // a token that has left this node's state may get that error too
		return nil
	}
	return credentialsRefusal(err)
}

func (c *core) deny(ctx context.Context, i Identity, method, why string) error {
	if i.RolesIncomplete {
		const unknown = "your groups cannot be fetched from the issuer, and your other roles do not allow this; try again later"
		return &problem{failure: NoQuorum, message: unknown}
	}
	c.denied(ctx, i, method, why)
	return &problem{failure: Denied, message: why}
}

// denied logs and counts a denied attempt. It also records that of a known caller in the audit.
func (c *core) denied(ctx context.Context, i Identity, method, why string) {
	c.callerLog.Write(ctx, slog.LevelWarn, i.quotaKey(), "call denied", "method", method, "identity", i.Name, "source", i.Source, "reason", why)
	c.Denied(i.authenticated())
	if i.authenticated() {
		c.denials.count(i, method, why)
	}
}

// permit checks a caller's role in one environment, or in the whole cluster if
// environment is empty or AllEnvironments.
func (c *core) permit(ctx context.Context, environment string, least Role) error {
	environment = cmp.Or(environment, AllEnvironments)
	identity := identityOf(ctx)
	if identity.RoleIn(environment) >= least {
		return nil
	}
	where := "in environment " + environment
	if environment == AllEnvironments {
		where = "in every environment"
	}
	method, _ := grpc.Method(ctx)
	return c.deny(ctx, identity, method, fmt.Sprintf("this needs the role %s %s", least, where))
}

// mayRead checks whether a caller may see one environment. If environment is
// empty, it returns which environments the caller may see in a list.
func (c *core) mayRead(ctx context.Context, environment string) (visible func(string) bool, err error) {
	visible = identityOf(ctx).sees
	if environment == "" {
		return visible, nil
	}
	return visible, c.permit(ctx, environment, Viewer)
}

// sees reports whether the identity may read an environment. The empty name stands for all of them.
func (i Identity) sees(environment string) bool {
	return (i.RoleIn(environment) >= Viewer && environment != "") || i.RoleIn(AllEnvironments) >= Viewer
}

// visibleOnly removes the items of environments that the caller may not see.
func visibleOnly[T any](list iter.Seq[T], environment func(T) string, visible func(string) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for item := range list {
			if visible(environment(item)) && !yield(item) {
				return
			}
		}
	}
}

func (c *core) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (response any, err error) {
	defer func() { addReasonTrailer(ctx, err) }()
	defer c.recovered(info.FullMethod, &err)
	before := c.Store.State()
	admitted, err := c.admit(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	if !methods[info.FullMethod].node { // nodes limit their calls themselves, because staging may take as long as the policy allows
		bounded, cancel := context.WithTimeout(admitted, c.Limits.Call)
		defer cancel()
		admitted = bounded
	}
	if methods[info.FullMethod].acts && identityOf(admitted).revocable() { // this node may have missed a revocation
		if _, err := c.read(admitted, pb.Consistency_CONSISTENCY_LINEARIZABLE); err != nil {
			return nil, err
		}
	}
	response, err = handle(admitted, request)
	if connection.ReadOnly(info.FullMethod) && c.Store.State() != before {
		if err := c.checkNotRevoked(admitted); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, err
	}
	return c.withoutOtherEnvironments(identityOf(admitted), response), nil
}

func (c *core) stream(service any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) (err error) {
	defer func() { addReasonTrailer(s.Context(), err) }()
	defer c.recovered(info.FullMethod, &err)
	before := c.Store.State()
	admitted, err := c.admit(s.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	if methods[info.FullMethod].watch {
		end, err := c.watches.begin(identityOf(admitted).quotaKey())
		if err != nil {
			return err
		}
		defer end()
	}
	filtered := &filteredStream{ServerStream: s, ctx: admitted, core: c, authorizedBy: before.Index()}
	// A restore replaces the tokens, and its caller must learn that it has succeeded.
	filtered.changes = info.FullMethod == pb.ClusterService_RestoreSnapshot_FullMethodName
	return handle(service, filtered)
}

// recovered turns a panic of a handler into an error of this one call.
func (c *core) recovered(method string, err *error) {
	if v := recover(); v != nil {
		c.Logger.Error("handler panicked", "method", method, "panic", v, "stack", string(debug.Stack()))
		*err = &problem{failure: Internal, message: "the server failed; its log messages say why"}
	}
}

// admittedStream is a stream whose context has the caller's identity. Handlers of streams get their context only from
// the stream.
type admittedStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s *admittedStream) Context() context.Context { return s.ctx }

// filteredStream sends only what its caller may see.
type filteredStream struct {
	admittedStream
	core *core
	// authorizedBy is the index of the newest state that has accepted the caller.
	authorizedBy uint64
	changes      bool
}

func (s *filteredStream) SendMsg(m any) error {
	if index := s.core.Store.State().Index(); index != s.authorizedBy && !s.changes {
		if err := s.core.checkNotRevoked(s.ctx); err != nil {
			return err
		}
		s.authorizedBy = index
	}
	return s.ServerStream.SendMsg(s.core.withoutOtherEnvironments(identityOf(s.ctx), m))
}
