package admin

import (
	"context"
	"io"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// handlers are the methods of all services, without the checks that the server makes before it calls them.
type handlers map[string]func(ctx context.Context, request proto.Message) error

// RegisterService implements grpc.ServiceRegistrar.
func (h handlers) RegisterService(service *grpc.ServiceDesc, implementation any) {
	for _, m := range service.Methods {
		h["/"+service.ServiceName+"/"+m.MethodName] = func(ctx context.Context, request proto.Message) error {
			_, err := m.Handler(implementation, ctx, func(to any) error {
				proto.Merge(to.(proto.Message), request)
				return nil
			}, nil)
			return err
		}
	}
	for _, s := range service.Streams {
		h["/"+service.ServiceName+"/"+s.StreamName] = func(ctx context.Context, request proto.Message) error {
			return s.Handler(implementation, &oneRequest{ctx: ctx, request: request})
		}
	}
}

// oneRequest is a stream of a client that sends one message, and leaves after the first response.
type oneRequest struct {
	grpc.ServerStream
	ctx     context.Context
	request proto.Message
}

func (s *oneRequest) Context() context.Context { return s.ctx }
func (s *oneRequest) SendMsg(any) error        { return io.ErrClosedPipe }
func (s *oneRequest) RecvMsg(to any) error {
	if s.request == nil {
		return io.EOF
	}
	proto.Merge(to.(proto.Message), s.request)
	s.request = nil
	return nil
}

// A method checks the role itself, too: the server only knows whether the caller has it in some environment.
func TestMethodsCheckTheRoleThemselves(t *testing.T) {
	a := serve(t)
	all := handlers{}
	a.server.core.register(all)
	a.node.Notify(&pb.NotificationValue{Name: "x", Type: "webhook"})
	elsewhere := withIdentity(t.Context(), Identity{Name: "eve", Authentication: "token", Roles: map[string]Role{"development": Admin}})
	capture := a.node.FailCapture("production")
	for method, c := range cells(a.node.Create("production", "roads"), capture) {
		if code := status.Code(all[method](elsewhere, c.request)); (code == codes.PermissionDenied) == (c.scope == anywhere) {
			t.Errorf("%s for an admin of another environment: %s", method, code)
		}
	}
}

// No text of a request may be too long for the log.
func TestMethodsCheckEveryText(t *testing.T) {
	a := serve(t)
	all := handlers{}
	a.server.core.register(all)
	a.node.Notify(&pb.NotificationValue{Name: "x", Type: "webhook"})
	root := withIdentity(t.Context(), Identity{Name: "root", Authentication: authenticationNone, Roles: map[string]Role{AllEnvironments: Admin}})
	capture := a.node.FailCapture("production")
	for method, c := range cells(a.node.Create("production", "roads"), capture) {
		fields := c.request.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			field := fields.Get(i)
			if field.Kind() != protoreflect.StringKind || field.IsList() || field.ContainingOneof() != nil {
				continue
			}
			request := proto.Clone(c.request)
			request.ProtoReflect().Set(field, protoreflect.ValueOfString(strings.Repeat("x", maxText+1)))
			err := all[method](root, request)
			if code := status.Code(err); code != codes.InvalidArgument {
				t.Errorf("%s with a long %s: %v", method, field.Name(), err)
			}
		}
	}
}

// Whoever misspells an environment is told so, also where a change or a stream of changes was requested.
func TestMethodsOfUnknownEnvironments(t *testing.T) {
	a := serve(t)
	all := handlers{}
	a.server.core.register(all)
	root := withIdentity(t.Context(), Identity{Name: "root", Authentication: authenticationNone, Roles: map[string]Role{AllEnvironments: Admin}})
	for method, request := range map[string]proto.Message{
		pb.DeploymentService_RollbackDeployment_FullMethodName: &pb.RollbackDeploymentRequest{Environment: "prodution", Reason: "r"},
		pb.DeploymentService_WatchDeployments_FullMethodName:   &pb.WatchDeploymentsRequest{Environment: "prodution"},
		pb.EnvironmentService_GetEnvironment_FullMethodName:    &pb.GetEnvironmentRequest{Name: "prodution"},
		pb.EnvironmentService_WatchEnvironments_FullMethodName: &pb.WatchEnvironmentsRequest{Name: "prodution"},
		pb.EnvironmentService_SyncEnvironment_FullMethodName:   &pb.SyncEnvironmentRequest{Environment: "prodution"},
		pb.EnvironmentService_PauseEnvironment_FullMethodName:  &pb.PauseEnvironmentRequest{Environment: "prodution", Reason: "r"},
		pb.EnvironmentService_ResumeEnvironment_FullMethodName: &pb.ResumeEnvironmentRequest{Environment: "prodution"},
		pb.EnvironmentService_ImportEnvironment_FullMethodName: &pb.ImportEnvironmentRequest{Environment: "prodution", Source: "file"},
	} {
		err := all[method](root, request)
		if code := status.Code(err); code != codes.NotFound || !strings.Contains(err.Error(), "the nearest: production") {
			t.Errorf("%s: %v", method, err)
		}
	}
}
