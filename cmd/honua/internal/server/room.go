package server

import (
	"context"
	"errors"
	"os"

	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// probeDiskKey in the gRPC metadata of GetNodeStatus makes the node report no free space unless it can create a file.
const probeDiskKey = "honua-probe-disk"

// probeBytes is the size of that file.
const probeBytes = 1 << 20

// freeBytesOf implements stopcheck.FreeBytes.
func (srv *Server) freeBytesOf(ctx context.Context, id string, evidence stopcheck.Evidence) (int64, error) {
	probe := evidence == stopcheck.Barrier
	if id == srv.cluster.NodeID() {
		if probe {
			return srv.probedFreeBytes(ctx)
		}
		return srv.freeBytes(), nil
	}
	conn, err := srv.cluster.Conn(id)
	if err != nil {
		return 0, err
	}
	if probe {
		ctx = metadata.AppendToOutgoingContext(ctx, probeDiskKey, "true")
	}
	status, err := pb.NewNodeServiceClient(conn).GetNodeStatus(ctx, &pb.GetNodeStatusRequest{})
	return status.GetFreeBytes(), err
}

func probeRequested(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, probeDiskKey)) > 0
}

// probedFreeBytes is like freeBytes, and also notices a quota, a read-only disk and a lack of inodes.
func (srv *Server) probedFreeBytes(ctx context.Context) (int64, error) {
	probe := srv.writeProbes.DoChan("", func() (any, error) { return nil, tryCreate(srv.config.Cluster.DataDirectory) })
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case result := <-probe:
		if result.Err != nil {
			return 0, nil //nolint:nilerr // that is the answer
		}
		return srv.freeBytes(), nil
	}
}

// tryCreate writes a file, and removes it. It does not sync, because the barrier has shown that this works.
func tryCreate(directory string) error {
	file, err := os.CreateTemp(directory, ".room.*.new")
	if err != nil {
		return err
	}
	_, err = file.Write(make([]byte, probeBytes))
	return errors.Join(err, file.Close(), os.Remove(file.Name()))
}
