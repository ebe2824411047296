package replicator

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// download asks a server for a file over gRPC, as the releases up to 0.11 do.
func (l *lab) download(from pb.BlobServiceServer, hash string, offset int64) (string, error) {
	listener := bufconn.Listen(1 << 16)
	server := grpc.NewServer()
	pb.RegisterBlobServiceServer(server, from)
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	conn, err := grpc.NewClient("passthrough:///node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
	l.must(err)
	defer conn.Close()
	var got bytes.Buffer
	err = Download(l.t.Context(), conn, encoding{}.request(hash, offset), collect(&got))
	return got.String(), err
}

func TestDownloadContinuesAtAnOffset(t *testing.T) {
	inLab(t, func(l *lab) {
		l.full.Store(true) // so that only a has the file
		text := strings.Repeat("0123456789", 30_000)
		lease := l.nodes["a"].Blobs().Lease()
		defer lease.Release()
		hash, err := lease.Put(int64(len(text)), strings.NewReader(text))
		l.must(err)
		if got, err := l.download(l.nodes["a"], hash, 3); err != nil || got != text[3:] {
			t.Errorf("%d of %d bytes: %v", len(got), len(text)-3, err)
		}
		if _, err := l.download(l.nodes["b"], hash, 0); status.Code(err) != codes.NotFound {
			t.Errorf("from a node without it: %v", err)
		}
	})
}

// slowNode sends a byte after each of its pauses.
type slowNode struct {
	pb.UnimplementedBlobServiceServer
	pauses []time.Duration
}

func (s slowNode) FetchBlob(_ *pb.FetchBlobRequest, out grpc.ServerStreamingServer[pb.FetchBlobResponse]) (err error) {
	for _, pause := range s.pauses {
		if clock.Sleep(out.Context(), pause) {
			err = errors.Join(err, out.Send(&pb.FetchBlobResponse{Data: []byte("x")}))
		}
	}
	return err
}

func TestOnlyADownloadWithoutProgressEnds(t *testing.T) {
	const (
		slow    = stallTimeout - time.Second
		stalled = stallTimeout + time.Second
	)
	inLab(t, func(l *lab) {
		for want, pauses := range map[string][]time.Duration{"xxx": {slow, slow, slow}, "x": {slow, stalled}, "": {stalled}} {
			if got, err := l.download(slowNode{pauses: pauses}, "hash", 0); got != want || errors.Is(err, errStalled) != (want != "xxx") {
				t.Errorf("%v: %q, %v", pauses, got, err)
			}
		}
	})
}
