package replicator

import (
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
	"github.com/honua-io/honua-gitops/internal/blobstore/delta"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// stallTimeout ends a download of which nothing arrives. One that makes progress has no deadline of its own.
const stallTimeout = 30 * time.Second

var errStalled = errors.New("nothing has arrived for " + stallTimeout.String())

// encoding is the form in which a node asks for a file. The zero value is the plain file.
type encoding struct {
	compressed bool
	// base is the hash of a file from which this node can rebuild it, or "".
	base string
}

func (e encoding) request(hash string, offset int64) *pb.FetchBlobRequest {
	return &pb.FetchBlobRequest{Sha256: hash, Offset: offset, AcceptZstd: e.compressed, BaseSha256: e.base}
}

// mayHaveCaused reports whether a failed download may succeed with the plain file. A lost connection is no such case: the
// next attempt resumes, and still needs only what changed.
func (e encoding) mayHaveCaused(err error) bool {
	wrongResult := errors.Is(err, delta.ErrBase) || errors.Is(err, delta.ErrSegment) || errors.Is(err, blobstore.ErrDamaged)
	return wrongResult && e != encoding{}
}

// download writes a holder's copy of a file.
func (r *Replicator) download(ctx context.Context, w io.Writer, holder string, request *pb.FetchBlobRequest) error {
	decoder := r.codec.NewDecoder(r.blobs.File(request.GetBaseSha256()))
	return r.config.Cluster.Download(ctx, holder, request, func(response *pb.FetchBlobResponse) error {
		content, err := decoder.Decode(segmentOf(response))
		if err != nil {
			return err
		}
		_, err = w.Write(content)
		return err
	})
}

// Send passes this node's copy of a file to another node. It ends early if the file is removed meanwhile.
func (r *Replicator) Send(request *pb.FetchBlobRequest, send func(*pb.FetchBlobResponse) error) error {
	hash := request.GetSha256()
	options := delta.Options{Offset: request.GetOffset(), Compress: request.GetAcceptZstd()}
	if base := request.GetBaseSha256(); options.Compress && r.blobs.Has(base) {
		options.Base = io.NewSectionReader(r.blobs.File(base), 0, r.size(base))
	}
	encoder := r.codec.NewEncoder(options, func(s delta.Segment) error { return send(responseOf(s)) })
	err := r.blobs.Copy(meter{encoder, func(int) error {
		if r.Removed(hash) {
			return blobstore.ErrBanned
		}
		return nil
	}}, hash, request.GetOffset())
	if err == nil {
		return encoder.Flush()
	}
	if errors.Is(err, fs.ErrNotExist) {
		r.noteDiskChanged()
	}
	return r.noteDamage(err)
}

func responseOf(s delta.Segment) *pb.FetchBlobResponse {
	return &pb.FetchBlobResponse{
		Data:       bytes.Clone(s.Data), // a message must not change after it was sent
		Zstd:       s.Compressed,
		BaseOffset: s.Base.Offset,
		BaseLength: s.Base.Length,
		BaseCrc32C: s.Base.Checksum,
	}
}

func segmentOf(m *pb.FetchBlobResponse) delta.Segment {
	base := delta.Range{Offset: m.GetBaseOffset(), Length: m.GetBaseLength(), Checksum: m.GetBaseCrc32C()}
	return delta.Segment{Data: m.GetData(), Compressed: m.GetZstd(), Base: base}
}

// FetchBlob is Send over gRPC.
func (r *Replicator) FetchBlob(request *pb.FetchBlobRequest, out grpc.ServerStreamingServer[pb.FetchBlobResponse]) error {
	err := r.Send(request, out.Send)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, blobstore.ErrBanned), errors.Is(err, blobstore.ErrDamaged):
		return status.Error(codes.NotFound, err.Error())
	default:
		return status.Error(codes.Unavailable, err.Error())
	}
}

// Download calls FetchBlob at the other end of a connection, and passes each response to receive.
func Download(ctx context.Context, conn grpc.ClientConnInterface, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stalled.Stop()
	stream, err := pb.NewBlobServiceClient(conn).FetchBlob(ctx, request)
	for err == nil {
		var response *pb.FetchBlobResponse
		response, err = stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err == nil {
			stalled.Stop() // a slow writer is not the other node's fault
			err = receive(response)
			stalled.Reset(stallTimeout)
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}
