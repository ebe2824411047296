package admin

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A backup is restored only if all of it has arrived, in as many parts as it has.
func TestBackupsThatAreCutOff(t *testing.T) {
	a := serve(t)
	file := bytes.Repeat([]byte("x"), fsm.MaxChunk+1)
	sum := sha256.Sum256(file)
	for reason, size := range map[string]int{"CUT_OFF": len(file) + 1, "BACKUP_DAMAGED": len(file)} {
		stream, err := a.clusters.RestoreSnapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		header := &pb.RestoreSnapshotHeader{Digest: hex.EncodeToString(sum[:]), Size: uint64(size), Reason: "a test"}
		if err := stream.Send(&pb.RestoreSnapshotRequest{Header: header, Data: file}); err != nil {
			t.Fatal(err)
		}
		_, err = stream.CloseAndRecv()
		wantCode(t, err, codes.InvalidArgument, reason)
	}
	stream, err := a.clusters.RestoreSnapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = stream.Send(&pb.RestoreSnapshotRequest{Data: file}) // the response says what is wrong
	_, err = stream.CloseAndRecv()
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Contains(got.fields, "size") {
		t.Errorf("wrong are %q", got.fields)
	}
}
