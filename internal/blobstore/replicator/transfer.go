package replicator

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/blobstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	messageBytes = 128 << 10
	// stallTimeout ends a download of which nothing arrives. One that makes progress has no deadline of its own.
	stallTimeout = 30 * time.Second
)

var errStalled = errors.New("nothing has arrived for " + stallTimeout.String())

// Send writes this node's copy of a file for another node. It ends early if the file is removed meanwhile.
func (r *Replicator) Send(w io.Writer, hash string, offset int64) error {
	err := r.blobs.Copy(meter{w, func(int) error {
		if r.Removed(hash) {
			return blobstore.ErrBanned
		}
		return nil
	}}, hash, offset)
	if errors.Is(err, fs.ErrNotExist) {
		r.noteDiskChanged()
	}
	return r.noteDamage(err)
}

// FetchBlob is Send over gRPC.
func (r *Replicator) FetchBlob(request *pb.FetchBlobRequest, out grpc.ServerStreamingServer[pb.FetchBlobResponse]) error {
	size := cmp.Or(r.size(request.GetSha256()), messageBytes)
	messages := bufio.NewWriterSize(streamWriter{out}, int(min(size, messageBytes)))
	err := r.Send(messages, request.GetSha256(), request.GetOffset())
	switch {
	case err == nil:
		return messages.Flush()
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, blobstore.ErrBanned), errors.Is(err, blobstore.ErrDamaged):
		return status.Error(codes.NotFound, err.Error())
	default:
		return status.Error(codes.Unavailable, err.Error())
	}
}

type streamWriter struct {
	to grpc.ServerStreamingServer[pb.FetchBlobResponse]
}

func (w streamWriter) Write(p []byte) (int, error) {
	return len(p), w.to.Send(&pb.FetchBlobResponse{Data: bytes.Clone(p)}) // a message must not change after it was sent
}

// Download calls FetchBlob at the other end of a connection, and writes what arrives.
func Download(ctx context.Context, w io.Writer, conn grpc.ClientConnInterface, hash string, offset int64) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stalled.Stop()
	stream, err := pb.NewBlobServiceClient(conn).FetchBlob(ctx, &pb.FetchBlobRequest{Sha256: hash, Offset: offset})
	for err == nil {
		var part *pb.FetchBlobResponse
		part, err = stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err == nil {
			stalled.Stop() // a slow writer is not the other node's fault
			_, err = w.Write(part.GetData())
			stalled.Reset(stallTimeout)
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}
