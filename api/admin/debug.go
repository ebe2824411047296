package admin

import (
	"context"
	"iter"
	"slices"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/support"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Collect yields the files of a support bundle about this node, without
// secrets. A sample only has the files that change from moment to moment.
type Collect func(ctx context.Context, sample bool) iter.Seq[support.File]

// debugs is the DebugService.
type debugs struct {
	pb.UnimplementedDebugServiceServer
	*core
}

// debugPart is how much of a file one message carries, bytes.
const debugPart = 64 << 10

// CollectDebug sends the files about this node.
func (s *debugs) CollectDebug(r *pb.CollectDebugRequest, out grpc.ServerStreamingServer[pb.CollectDebugResponse]) error {
	ctx, cancel := context.WithTimeout(out.Context(), s.Limits.Call)
	defer cancel()
	if err := s.permit(ctx, "", Admin); err != nil {
		return err
	}
	if s.Debug == nil {
		return &problem{failure: Precondition, reason: codeNoDebug, message: "this node collects nothing"}
	}
	files := s.Debug
	if r.GetCpuProfile() != nil {
		length := r.GetCpuProfile().AsDuration()
		if length <= 0 || length > support.MaxCPUProfile {
			var c check
			c.add("cpu_profile", "must be positive, and is limited to %s", support.MaxCPUProfile)
			return c.err()
		}
		files = func(ctx context.Context, _ bool) iter.Seq[support.File] {
			return slices.Values([]support.File{support.CPU(ctx, length)})
		}
	}
	select {
	case s.collecting <- struct{}{}:
		defer func() { <-s.collecting }()
	default:
		return &problem{failure: Overloaded, message: "another collection is under way on this node: try again when it is over"}
	}
	node := s.Membership.Status().NodeID
	for file := range files(ctx, r.GetSample()) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := sendFile(out, node, file); err != nil {
			return err
		}
	}
	s.Logger.Info("debug information sent", "identity", identityOf(ctx).Name, "sample", r.GetSample())
	return nil
}

// sendFile sends one file in parts. An empty file has one part.
func sendFile(out grpc.ServerStreamingServer[pb.CollectDebugResponse], node string, file support.File) error {
	for rest := file.Content; ; {
		part := rest[:min(len(rest), debugPart)]
		rest = rest[len(part):]
		m := &pb.CollectDebugResponse{NodeId: node, Name: file.Name, Data: part}
		if len(rest) == 0 && file.Err != nil {
			m.Error = file.Err.Error()
		}
		if err := out.Send(m); err != nil || len(rest) == 0 {
			return err
		}
	}
}
