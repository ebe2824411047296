package server

import (
	"context"
	"math"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// dataPeers gives the replicator access to the cluster.
type dataPeers struct{ cluster *cluster.Node }

func (p dataPeers) Download(ctx context.Context, node string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	conn, err := p.cluster.DataConn(node)
	if err != nil {
		return err
	}
	return replicator.Download(ctx, conn, request, receive)
}

func (p dataPeers) Propose(ctx context.Context, payload *pb.Payload) error {
	result, err := p.cluster.Propose(ctx, cluster.Command{Payload: payload, Awaited: true})
	if err != nil {
		return err
	}
	if _, err := p.cluster.Store().Wait(ctx, result.Index); err != nil {
		return err
	}
	return result.Err()
}

// roomForData returns how many more bytes of data files the disk takes, and still has room for Raft.
func (srv *Server) roomForData() int64 {
	disk, err := diskspace.Of(srv.config.Cluster.DataDirectory)
	if err != nil {
		return math.MaxInt64
	}
	return disk.Spare()
}
